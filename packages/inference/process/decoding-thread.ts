// A thread of decoding-pool.ts.

import { parentPort, workerData } from 'node:worker_threads';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Sample } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { Numbered } from '@thaw/training/data/request-thread.ts';
import type { DecodingOptions, DecodingReply } from './decoding-pool.ts';
import { decodeViews, type LocalSample } from './read-sample-input.ts';

const { task, preprocessing: settings, framings } = workerData as DecodingOptions;
const opening = modalityOf(task).open({ settings, augment: [] });

parentPort?.on('message', async ({ id, ...sample }: Numbered<LocalSample>) => {
  const post = (reply: DecodingReply): void => parentPort?.postMessage({ id, ...reply });
  try {
    const reader = await opening;
    // A row may be a view of a whole batch's buffer, all of which a message would copy.
    const read = async (view: Sample) => ({ bytes: new Uint8Array(await reader.read(view, null)) });
    post({ views: await decodeViews({ opensFiles: reader.opensFiles, read }, sample, framings) });
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    post({ code, message });
  }
});
