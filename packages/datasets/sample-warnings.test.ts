import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import type { SampleColumns } from '@thaw/common/data/manifest.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { inspectUnlessPassed, sampleWarnings } from './sample-warnings.ts';
import { assertMessages } from './testing/assert-messages.ts';

/** An image of each level in each split, or the bytes themselves. */
async function warningsOf(context: TestContext, given: readonly (number | Buffer)[]): Promise<string[]> {
  const root = await temporaryFolder(context);
  const paths = given.map((_, i) => `${i}.png`);
  const byteLengths: number[] = [];
  for (const [i, image] of given.entries()) {
    const background = { r: Number(image), g: Number(image), b: Number(image) };
    const made = (): Promise<Buffer> =>
      sharp({ create: { width: 4, height: 4, channels: 3, background } })
        .png()
        .toBuffer();
    const bytes = typeof image === 'number' ? await made() : image;
    await writeFiles(root, { [`${i}.png`]: bytes });
    byteLengths.push(bytes.length);
  }
  const train: SampleColumns = { ids: paths, paths, labels: paths.map(() => 0), byteLengths };
  const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
  return sampleWarnings(imageModality, { sets: { train, validation: none, test: none }, root });
}

test('the data sanity check accepts solid-color images that differ from each other', async (context) => {
  assert.deepEqual(await warningsOf(context, [0, 90, 200]), []);
});

test('the data sanity check warns if all the training images that it inspects are black', async (context) => {
  const [warning = '', ...others] = await warningsOf(context, Array(20).fill(0));
  assert.match(warning, /^all 8 .*train.* black/);
  assert.deepEqual(others, []);
});

test('the data sanity check warns about undecodable images and gives the reason', async (context) => {
  const warnings = await warningsOf(context, [10, 200, Buffer.from('a text')]);
  assertMessages(warnings, [/^1 of 3 .*train.*2\.png: .*unsupported image format$/]);
});

test('the data sanity check reads a few samples of each split and skips very large files', async () => {
  const columns = (byteLengths: number[]): SampleColumns => {
    const ids = byteLengths.map((_, i) => `${i}`);
    return { ids, paths: ids.map((id) => `${id}.png`), labels: ids.map(() => 0), byteLengths };
  };
  const sets = { train: columns(Array(12).fill(1)), validation: columns([2 ** 26 + 1, 2 ** 26]), test: columns([]) };
  const found = await sampleWarnings(
    { warnings: async (set, samples) => [[set, ...(await Promise.all(samples.map(({ read }) => read())))].join(' ')] },
    { sets, root: '/', remote: { read: async ({ path }) => Buffer.from(path) } },
  );
  assert.deepEqual(found, ['train 0.png 1.png 3.png 4.png 6.png 7.png 9.png 10.png', 'validation 1.png', 'test']);
});

test("the data sanity check reads only a clip's own bytes from a tar, not the whole archive", async () => {
  const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
  const train = {
    ids: ['a'],
    paths: ['0.tar'],
    labels: [0],
    byteLengths: [7],
    offsets: [512],
    timeRanges: [1500, 2000],
  };
  const found = await sampleWarnings(
    {
      warnings: (_, samples) =>
        Promise.all(
          samples.map(async ({ id, timeRange, read }) => `${id} ${timeRange?.start}-${timeRange?.end} ${await read()}`),
        ),
    },
    {
      sets: { train, validation: none, test: none },
      root: '/',
      remote: { read: async ({ path, offset, bytes }) => Buffer.from(`${path} ${offset}+${bytes}`) },
    },
  );
  assert.deepEqual(found, ['a 1.5-2 0.tar 512+7']);
});

test('the data sanity check downloads a sample once, however many checks read it', async (context) => {
  const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
  const train = { ids: ['a'], paths: ['a.png'], labels: [0], byteLengths: [1] };
  const read = context.mock.fn(async () => Buffer.from('a'));
  const found = await sampleWarnings(
    { warnings: (_, samples) => Promise.all([...samples, ...samples].map(async (one) => String(await one.read()))) },
    { sets: { train, validation: none, test: none }, root: '/', remote: { read } },
  );
  assert.deepEqual([found, read.mock.callCount()], [['a', 'a'], 1]);
});

test('a dataset that passed the sanity check is checked again only after the data or settings change', async (context) => {
  const seen = { cacheDirectory: await temporaryFolder(context), data: digestOf('data'), settings: { side: 8 } };
  const isLookedAt = async (changes: object, warnings: string[] = []): Promise<boolean> => {
    const stamp = context.mock.fn(async () => warnings);
    assert.deepEqual(await inspectUnlessPassed({ ...seen, ...changes }, stamp), warnings);
    return stamp.mock.callCount() === 1;
  };
  assert.ok(await isLookedAt({}, ['all are black']));
  assert.ok(await isLookedAt({ keepsDigests: false }), 'after a warning');
  assert.ok(await isLookedAt({}), 'after a command that writes nothing');
  assert.ok(!(await isLookedAt({})));
  assert.ok(await isLookedAt({ data: digestOf('other data') }));
  assert.ok(await isLookedAt({ settings: { side: 16 } }));
});
