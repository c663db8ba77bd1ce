// A trainer's data loader thread. It decodes samples while the compute thread is busy and cannot handle events.

import { parentPort, workerData } from 'node:worker_threads';
import { KeptLengths } from '@thaw/common/data/kept-lengths.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { firstReads } from './first-reads.ts';
import { createRowSource } from './row-source.ts';
import type { FromLoader, LoaderOptions, LoadRequest } from './rows-beside.ts';
import { localSamples } from './sample-reader.ts';

const { task, settings, augment, manifest: written, cacheDirectory, ...options } = workerData as LoaderOptions;
const tell = (message: FromLoader, moved: ArrayBuffer[] = []): void => parentPort?.postMessage(message, moved);

const manifest = readManifest(written);
const rows = modalityOf(task)
  .open({ settings, augment })
  .then((reader) =>
    createRowSource({
      ...{ ...options, manifest, reader, lengths: new KeptLengths(cacheDirectory) },
      samples: firstReads(localSamples({ manifest, root: options.root }), { manifest, root: options.root }),
      onBad: (bad) => tell({ bad }),
    }),
  );

parentPort?.on('message', async ({ id, refs, following }: LoadRequest) => {
  try {
    const { input, present } = await (await rows).loadBlock(refs, following);
    tell({ id, input, present }, [input.buffer as ArrayBuffer]);
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    tell({ id, code, message });
  }
});
