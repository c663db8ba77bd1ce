import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import { contentOf } from '@thaw/common/data/sample-file.ts';
import type { ClipSettings } from '@thaw/common/modalities/clips/settings.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { smallVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { createRowSource, type UnreadableSample } from './row-source.ts';
import { threadedRowSource } from './threaded-row-source.ts';

const settings: ClipSettings = {
  ...{ height: 8, width: 12, resize: 'squash', frames: 4, framesPerSecond: 5 },
  ...{ channelOrder: 'rgb', scale: 1, mean: [0, 0, 0], std: [1, 1, 1] },
};
const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
const refs = [0, 1, 2].map((index) => ({ set: 'train', index, view: 0 }) as const);

/** Two videos and an invalid file. */
async function aSet(context: TestContext) {
  const root = await temporaryFolder(context);
  const files = [
    await smallVideo(root, { name: '0.mp4' }),
    Buffer.from('no video'),
    await smallVideo(root, { name: '2.mp4', rate: '10' }),
  ];
  const names = files.map((_, i) => `${i}.mp4`);
  for (const [i, bytes] of files.entries()) await writeFile(path.join(root, names[i] as string), bytes);
  const train = { ids: names, paths: names, labels: [0, 0, 0], byteLengths: files.map(({ length }) => length) };
  const sets = { train: { ...train, contents: files.map(contentOf) }, validation: none, test: none };
  const manifest: DataManifest = { classes: ['a'], sets, digest: 'd' };
  const bad: UnreadableSample[] = [];
  const reading = { manifest, root, seed: 1, blockSize: 4, onBad: (found: readonly UnreadableSample[]) => void bad.push(...found) }; // biome-ignore format: one object
  return { root, reading, bad };
}

test('a thread reads the same rows, names the same bad samples, and notices that a file has changed', async (context) => {
  const { root, reading, bad } = await aSet(context);
  const besides = { task: 'videoClassification', settings, augment: [], cacheDirectory: root } as const;
  const beside = threadedRowSource({ ...reading, ...besides });
  const block = await beside.loadBlock(refs);
  const found = bad.splice(0);
  const reader = await modalityOf('videoClassification').open({ settings, augment: [] });
  const expected = await createRowSource({ ...reading, reader }).loadBlock(refs);
  assert.deepEqual(block.present, [true, false, true]);
  assert.deepEqual({ input: block.input, present: block.present }, expected);
  assert.deepEqual(found, bad);
  await writeFile(path.join(root, '0.mp4'), 'another one');
  await assert.rejects(beside.loadBlock(refs), { code: 'DataInvalid', message: /changed/ });
});

test('a thread that fails ends the block that waits for it, and every later one, with its reason', async (context) => {
  const root = await temporaryFolder(context);
  const manifest: DataManifest = { classes: ['a'], sets: { train: none, validation: none, test: none }, digest: 'd' };
  const reading = { manifest, root, cacheDirectory: root, seed: 1, blockSize: 4, settings, augment: [], onBad() {} };
  const { loadBlock } = threadedRowSource({ ...reading, task: 'no task' as never });
  const reason = await loadBlock([]).catch((thrown: Error) => thrown);
  assert.ok(reason instanceof Error);
  await assert.rejects(loadBlock([]), reason);
});
