// The process of one trial of a job's compilation check. It reads the job from the files that its trainer has downloaded.

import { readFile } from 'node:fs/promises';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { fetchJob } from '../train/stage/job-context.ts';
import type { TrialReply, TrialRequest } from './trial-process.ts';
import { tryJob } from './try-job.ts';

async function run({ welcome, files, cacheDirectory, block, mode }: TrialRequest): Promise<TrialReply> {
  const fetchFile = async (digest: string): Promise<string> => files.get(digest) as string;
  const blobs = { fetchFile, fetch: async (digest: string) => readFile(await fetchFile(digest)) };
  try {
    const context = await fetchJob(blobs, welcome, { cacheDirectory, log: { warn: () => undefined } });
    // A received array may start at any offset, but token IDs are read as 32-bit values.
    return { trial: await tryJob(context, mode, async () => ({ ...block, input: new Uint8Array(block.input) })) };
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    return { code, message };
  }
}

// A signal to the whole process group must not look like a crash. The trainer ends this process.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
process.on('disconnect', () => process.exit(0));
process.on('message', async (request: TrialRequest) => process.send?.(await run(request)));
