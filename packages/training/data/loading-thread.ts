// A trainer's data loader thread. It decodes samples while the compute thread is busy and cannot handle events.

import { parentPort, workerData } from 'node:worker_threads';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { FromLoader, LoaderOptions } from './loader-pool.ts';
import type { Numbered } from './request-thread.ts';
import { createRowSource, type RowRequest } from './row-source.ts';

const {
  task,
  settings,
  augment,
  copyRecipe,
  manifest: serializedManifest,
  cacheDirectory,
  ...options
} = workerData as LoaderOptions;
const post = (message: FromLoader, transfer: ArrayBuffer[] = []): void => parentPort?.postMessage(message, transfer);

const manifest = readManifest(serializedManifest);
const lengths = cacheDirectory === undefined ? undefined : new DurationCache(cacheDirectory);
const source = modalityOf(task)
  .open({ settings, augment, copyRecipe })
  .then((reader) => createRowSource({ ...options, manifest, reader, lengths, onBad: (bad) => post({ bad }) }));

parentPort?.on('message', async ({ id, ...request }: Numbered<RowRequest>) => {
  try {
    const block = await (await source).load(request);
    post({ id, ...block }, [block.input.buffer as ArrayBuffer]);
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    post({ id, code, message });
  }
});
