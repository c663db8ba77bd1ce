// A trainer's data loader thread. It decodes samples while the compute thread is busy and cannot handle events.

import { parentPort, workerData } from 'node:worker_threads';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import type { SamplePosition } from '@thaw/common/data/sample-file.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { detectChanges } from './detect-changes.ts';
import type { Numbered } from './request-thread.ts';
import { createRowSource } from './row-source.ts';
import { localSamples, type SampleReader } from './sample-reader.ts';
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
const local = detectChanges(localSamples({ manifest, root: options.root }), { manifest, root: options.root });
const downloaded = new WeakMap<SamplePosition, Uint8Array>();
const samples: SampleReader = {
  expect: local.expect,
  read: async (ref) => downloaded.get(ref) ?? local.read(ref),
  fileOf: async (ref) => (downloaded.has(ref) ? null : local.fileOf(ref)),
};
const lengths = cacheDirectory === undefined ? undefined : new DurationCache(cacheDirectory);
const source = modalityOf(task)
  .open({ settings, augment })
  .then((reader) => createRowSource({ ...options, manifest, reader, lengths, samples, onBad: (bad) => post({ bad }) }));

parentPort?.on('message', async ({ id, refs, rows, content }: Numbered<LoadRequest>) => {
  try {
    if (content && refs[0]) downloaded.set(refs[0], content);
    const { input, present } = await (await source).loadBlock(refs, [], rows);
    post({ id, input, present }, [input.buffer as ArrayBuffer]);
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    post({ id, code, message });
  }
});
