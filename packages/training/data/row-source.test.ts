import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import type { Augmentation } from '@thaw/tasks/modalities/images/augmentation/augmentation.ts';
import { openImageReader } from '@thaw/tasks/modalities/images/open-reader.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { createRowSource, type RowSource, type UnreadableSample } from './row-source.ts';

const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
const blockSize = 8;
const imageBytes = 2 * 2 * 3;
const geometry: ImageSettings = {
  height: 2,
  width: 2,
  resize: 'squash',
  channelOrder: 'rgb',
  scale: 1,
  mean: [0, 0, 0],
  std: [1, 1, 1],
};

/** Solid-color images: sample i is i * 20 everywhere; 'bad' is a text file. */
async function aSource(
  context: TestContext,
  names: readonly string[],
  { settings = geometry, augment = [] }: { settings?: ImageSettings; augment?: readonly Augmentation[] } = {},
): Promise<{ source: RowSource; bad: UnreadableSample[]; tellings: number[]; root: string }> {
  const root = await temporaryFolder(context);
  const byteLengths: number[] = [];
  for (const [i, name] of names.entries()) {
    const level = i * 20;
    const background = { r: level, g: level, b: level };
    const png = await sharp({ create: { width: 2, height: 2, channels: 3, background } })
      .png()
      .toBuffer();
    const bytes = name.startsWith('bad') ? Buffer.from('no picture') : png;
    byteLengths.push(bytes.length);
    await writeFiles(root, { [name]: bytes });
  }
  const columns = {
    ids: names.map((name) => `id of ${name}`),
    paths: names,
    labels: names.map(() => 0),
    byteLengths,
  };
  const manifest: DataManifest = {
    classes: ['a'],
    sets: { train: columns, validation: columns, test: none },
    digest: 'd',
  };
  const bad: UnreadableSample[] = [];
  const tellings: number[] = [];
  const source = createRowSource({
    manifest,
    root,
    reader: openImageReader({ settings, augment }),
    seed: 1,
    blockSize,
    onBad(samples) {
      bad.push(...samples);
      tellings.push(samples.length);
    },
  });
  return { source, bad, tellings, root };
}

const refsTo = (indices: readonly number[], set: 'train' | 'validation' = 'train', view = 0) =>
  indices.map((index) => ({ set, index, view }));
const levelsOf = (input: Uint8Array): number[] =>
  Array.from({ length: blockSize }, (_, row) => input[row * imageBytes] as number);

test('samples are returned in the requested order, regardless of decoding order', async (context) => {
  const { source } = await aSource(context, ['0.png', '1.png', '2.png', '3.png', '4.png', '5.png']);
  const { input, present } = await source.loadBlock(refsTo([5, 1, 3, 0, 4, 2, 1]));
  assert.deepEqual(levelsOf(input), [100, 20, 60, 0, 80, 40, 20, 0]);
  assert.equal(input.length, blockSize * imageBytes);
  assert.deepEqual(present, Array(7).fill(true));
});

test('an undecodable sample is reported once and becomes a masked row of zeros in the batch', async (context) => {
  const { source, bad } = await aSource(context, ['0.png', 'bad.png', '2.png']);
  for (const view of [0, 1]) {
    const { input, present } = await source.loadBlock(refsTo([2, 1, 0], 'train', view));
    assert.deepEqual(present, [true, false, true]);
    assert.deepEqual(levelsOf(input).slice(0, 3), [40, 0, 0]);
  }
  assert.deepEqual(
    bad.map(({ set, id }) => [set, id]),
    [['train', 'id of bad.png']],
  );
  assert.match(bad[0]?.reason ?? '', /unsupported image format/);
  await source.loadBlock(refsTo([1], 'validation'));
  assert.deepEqual(
    bad.map(({ set }) => set),
    ['train', 'validation'],
  );
});

test("a batch's undecodable samples are reported in one message, without duplicates", async (context) => {
  const { source, bad, tellings } = await aSource(context, ['bad0.png', '1.png', 'bad2.png', 'bad3.png']);
  await source.loadBlock(refsTo([2, 1, 0, 2]));
  await source.loadBlock(refsTo([1, 2]));
  await source.loadBlock(refsTo([0, 3, 2]));
  assert.deepEqual(
    bad.map(({ id }) => id),
    ['id of bad2.png', 'id of bad0.png', 'id of bad3.png'],
  );
  assert.deepEqual(tellings, [2, 1]);
});

test('a file whose size differs from the manifest is reported as changed during the run', async (context) => {
  const { source, bad, root } = await aSource(context, ['0.png', '1.png']);
  await writeFiles(root, { '1.png': 'no picture any more' });
  await assert.rejects(source.loadBlock(refsTo([0, 1])), {
    code: 'DataInvalid',
    message: /1\.png: .*19 bytes.* \d+.*changed/,
  });
  assert.deepEqual(bad, []);
});

test("a decoder error unrelated to the file's content is retried, then reported with the file name", async (context) => {
  const { source, bad } = await aSource(context, ['0.png'], { settings: { ...geometry, height: 2.5 } });
  await assert.rejects(source.loadBlock(refsTo([0])), {
    code: 'Internal',
    message: /0\.png .*decoded.*3 attempts.*: Expected .* for height/,
  });
  assert.deepEqual(bad, []);
});

test('a missing file fails the trainer after retries instead of counting as a bad sample', async (context) => {
  const { source, bad, root } = await aSource(context, ['0.png', '1.png']);
  await rm(path.join(root, '1.png'));
  await assert.rejects(source.loadBlock(refsTo([0, 1])), {
    code: 'SourceNotFound',
    message: /1\.png cannot be read \(3 attempts\): ENOENT/,
  });
  assert.deepEqual(bad, []);
});

test('a missing file that reappears during the retries is read', async (context) => {
  const { source, root } = await aSource(context, ['0.png', '1.png']);
  const png = await readFile(path.join(root, '1.png'));
  await rm(path.join(root, '1.png'));
  const loading = source.loadBlock(refsTo([1]));
  await writeFiles(root, { '1.png': png });
  assert.equal(levelsOf((await loading).input)[0], 20);
});

test('only the training set is augmented', async (context) => {
  const augment = [{ kind: 'brightness', amount: 0.5 }] as const;
  const { source } = await aSource(context, ['0.png', '1.png', '2.png'], { augment });
  const plain = (await source.loadBlock(refsTo([1, 2], 'validation'))).input;
  assert.deepEqual(levelsOf(plain).slice(0, 2), [20, 40]);
  const [first, second] = [0, 1].map((view) => source.loadBlock(refsTo([2], 'train', view)));
  const levels = [await first, await second].map((block) => levelsOf(block?.input ?? new Uint8Array())[0]);
  assert.ok(levels[0] !== levels[1] && levels[0] !== 40, `${levels}`);
});

/** A source whose rows contain the sample's start time. */
function aSourceOfStarts(columns: Partial<SampleColumns>) {
  const names = ['a', 'b', 'c'];
  const train = { ids: names, paths: names, labels: [0, 0, 0], byteLengths: [1, 1, 1], ...columns };
  return createRowSource({
    manifest: { classes: ['a'], sets: { train, validation: none, test: none }, digest: 'd' },
    samples: {
      read: async () => new Uint8Array(),
      fileOf: () => assert.fail('it opens no files'),
    },
    reader: { key: '', rowBytes: 1, read: async ({ timeRange }) => Uint8Array.of(timeRange?.start ?? 0) },
    root: 'data',
    seed: 1,
    blockSize: 2,
    onBad() {},
  });
}

test('a sample file of 2 GiB is skipped as unreadable, but a file one byte smaller is read', async () => {
  const { loadBlock } = aSourceOfStarts({ byteLengths: [2 ** 31 - 1, 2 ** 31, 1] });
  const { present } = await loadBlock(refsTo([1, 0]), refsTo([2, 1]));
  assert.deepEqual(present, [false, true]);
});

test("a time window within a video clip is decoded from the window's start time, not the clip's", async () => {
  const { loadBlock } = aSourceOfStarts({ timeRanges: [0, 1000, 3000, 9000, 0, 1000] });
  const whole = { set: 'train', index: 1, view: 0 } as const;
  const { input } = await loadBlock([whole, { ...whole, window: { number: 2, timeRange: { start: 4, end: 6 } } }]);
  assert.deepEqual([...input], [3, 4]);
});

test("a decoder that opens files itself gets the file's path instead of its bytes", async () => {
  const train = { ids: ['id'], paths: ['a.mp4'], labels: [0], byteLengths: [2 ** 31], contents: ['content'] };
  const given: unknown[] = [];
  const lengths: Pick<DurationCache, 'of'> = {
    of: (content, ask) => (content === 'content' ? ask() : assert.fail(content)),
  };
  const { loadBlock } = createRowSource({
    manifest: { classes: ['a'], sets: { train, validation: none, test: none }, digest: 'd' },
    samples: { read: () => assert.fail('its bytes are not read'), fileOf: async () => '/data/a.mp4' },
    reader: {
      key: '',
      rowBytes: 1,
      opensFiles: true,
      secondsOf: async () => 90,
      async read(sample, stream) {
        given.push(sample, stream?.uniform());
        return Uint8Array.of(1);
      },
    },
    lengths: lengths as DurationCache,
    root: '/data',
    seed: 5,
    blockSize: 1,
    onBad() {},
  });
  const framing = { crop: 2 };
  await loadBlock([{ set: 'train', index: 0, view: 3, framing }]);
  const sample = { bytes: '/data/a.mp4', timeRange: undefined, fileSeconds: 90, framing };
  assert.deepEqual(given, [sample, viewStream(5, 3, 'id').uniform()]);
});

test('a local sample without a checksum is rejected if it changes after its first read', async (context) => {
  const root = await temporaryFolder(context);
  const train = { ids: ['a'], paths: ['a'], labels: [0], byteLengths: [1], stamps: ['5'.repeat(32)] };
  const manifest = { classes: ['a'], sets: { train, validation: none, test: none }, digest: 'd' };
  const reader = { key: '', rowBytes: 1, read: async () => Uint8Array.of(1) };
  const { loadBlock } = createRowSource({ manifest, root, reader, seed: 1, blockSize: 2, onBad() {} });
  await writeFile(path.join(root, 'a'), 'a');
  await loadBlock(refsTo([0, 0]));
  await writeFile(path.join(root, 'a'), 'A');
  await assert.rejects(loadBlock(refsTo([0])), { code: 'DataInvalid' });
});
