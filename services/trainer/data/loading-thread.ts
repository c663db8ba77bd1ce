// A trainer's data loader thread. It decodes samples while the compute thread is busy and cannot handle events.

import { parentPort, workerData } from 'node:worker_threads';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { detectChanges } from './detect-changes.ts';
import { createRowSource } from './row-source.ts';
import { localSamples } from './sample-reader.ts';
import type { FromLoader, LoaderOptions, LoadRequest } from './threaded-row-source.ts';

const {
  task,
  settings,
  augment,
  manifest: serializedManifest,
  cacheDirectory,
  ...options
} = workerData as LoaderOptions;
const post = (message: FromLoader, transfer: ArrayBuffer[] = []): void => parentPort?.postMessage(message, transfer);

const manifest = readManifest(serializedManifest);
const rows = modalityOf(task)
  .open({ settings, augment })
  .then((reader) =>
    createRowSource({
      ...{ ...options, manifest, reader, lengths: new DurationCache(cacheDirectory) },
      samples: detectChanges(localSamples({ manifest, root: options.root }), { manifest, root: options.root }),
      onBad: (bad) => post({ bad }),
    }),
  );

parentPort?.on('message', async ({ id, refs, following }: LoadRequest) => {
  try {
    const { input, present } = await (await rows).loadBlock(refs, following);
    post({ id, input, present }, [input.buffer as ArrayBuffer]);
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    post({ id, code, message });
  }
});
