// The process of one trial of a job's compilation check. It reads the job from the files that its trainer has downloaded.

import { readFile } from 'node:fs/promises';
import { constants } from 'node:os';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { observeEngine } from '@thaw/engine/create-engine.ts';
import { loadWithKoffi } from '@thaw/engine/tensorflow/library.ts';
import { reportActivity } from '@thaw/engine/watchdog/report-activity.ts';
import { fetchJob, withWeights } from '@thaw/training/stage/job-context.ts';
import { activityDescriptor, type TrialReply, type TrialRequest } from './trial-process.ts';
import { tryJob } from './try-job.ts';

async function run({ welcome, files, cacheDirectory, block, mode }: TrialRequest): Promise<TrialReply> {
  const fetchFile = async (digest: string): Promise<string> => files.get(digest) as string;
  const blobs = { fetchFile, fetch: async (digest: string) => readFile(await fetchFile(digest)) };
  try {
    const log = { warn: () => undefined };
    const context = await withWeights(await fetchJob(blobs, welcome), { link: blobs, welcome, cacheDirectory, log });
    // A received array may start at any offset, but token IDs are read as 32-bit values.
    return { trial: await tryJob(context, mode, async () => ({ ...block, input: new Uint8Array(block.input) })) };
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    return { code, message };
  }
}

/** PR_SET_PDEATHSIG. A computation blocks the event loop, and must not hold the GPU after the trainer was killed. */
const setParentDeathSignal = 1;
loadWithKoffi('libc.so.6')('int prctl(int option, long signal)')(setParentDeathSignal, constants.signals.SIGKILL);
// A signal to the whole process group must not look like a crash. The trainer ends this process.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
observeEngine(reportActivity(activityDescriptor));
process.on('disconnect', () => process.exit(0));
process.on('message', async (request: TrialRequest) => process.send?.(await run(request)));
