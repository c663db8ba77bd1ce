import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { durationFolder } from '@thaw/common/data/duration-cache.ts';
import type { DataManifest, SampleColumns } from '@thaw/common/data/manifest.ts';
import { contentOf, sampleBytesMax } from '@thaw/common/data/sample-file.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import sharp from 'sharp';
import { smallVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { refs } from '../cache/testing/two-boundaries.ts';
import type { FetchSample } from '../link/sample-fetcher.ts';
import { openedDownloads } from '../testing/opened-downloads.ts';
import { randomPixels, smallPreprocessing, smallSide } from '../testing/small-model.ts';
import { loaderPool, threadOf } from './loader-pool.ts';
import { createRowSource, type UnreadableSample } from './row-source.ts';

const raw = { width: smallSide, height: smallSide, channels: 3 } as const;
const kinds = {
  images: {
    task: 'imageClassification',
    settings: smallPreprocessing,
    augment: [{ kind: 'brightness', amount: 0.5 }],
    write: (_root: string, name: string) => sharp(randomPixels(name), { raw }).png().toBuffer(),
  },
  videos: {
    task: 'videoClassification',
    settings: { ...smallPreprocessing, frames: 4, framesPerSecond: 5 },
    augment: [],
    write: (root: string, name: string) => smallVideo(root, { name: `${name}.mp4`, rate: `1${name}` }),
  },
} as const;
const blocks = [refs(0, 1, 2, 3), refs(4, 1), refs(), refs(3, 3, 3, 3)];

/** Five samples, of which the second cannot be decoded. */
async function aDataset(context: TestContext, kind: keyof typeof kinds) {
  const { write, ...job } = kinds[kind];
  const root = await temporaryFolder(context);
  const ids = ['0', '1', '2', '3', '4'];
  const files = await Promise.all(ids.map((id) => (id === '1' ? Buffer.from('corrupt') : write(root, id))));
  await writeFiles(root, Object.fromEntries(files.entries()));
  const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
  const byteLengths = files.map(({ length }) => length);
  const train = { ids, paths: ids, labels: ids.map(() => 0), byteLengths, contents: files.map(contentOf) };
  const manifest: DataManifest = { classes: ['a'], sets: { train, validation: none, test: none }, digest: 'd' };
  const reader = await modalityOf(job.task).open(job);
  const bad: string[] = [];
  const onBad = (found: readonly UnreadableSample[]) => void bad.push(...found.map(({ id }) => id));
  const options = { ...job, manifest, root, seed: 1, blockSize: 4, rowBytes: reader.rowBytes, threads: 2, onBad };
  const downloads: number[] = [];
  const fetch: FetchSample = async ({ row, write }) => {
    downloads.push(row);
    await write(files[row] as Buffer);
  };
  const remote = async (budget: { readonly scratchBytes?: number } = {}) => {
    const folder = path.join(root, 'host');
    const { requestDownloads } = await openedDownloads({ manifest, folder, fetch, task: job.task, ...budget });
    return { root: folder, requestDownloads };
  };
  return { options, remote, bad, downloads, byteLengths, plain: createRowSource({ ...options, reader, onBad() {} }) };
}

for (const kind of ['images', 'videos'] as const) {
  for (const isRemote of [false, true]) {
    test(`batches of ${isRemote ? 'downloaded' : 'local'} ${kind} loaded concurrently match a single-threaded load`, async (context) => {
      const { options, remote, bad, downloads, plain } = await aDataset(context, kind);
      const pool = loaderPool({ ...options, ...(isRemote && (await remote())) });
      const loaded = await Promise.all(blocks.map((block) => pool.loadBlock(block)));
      assert.deepEqual(loaded, await Promise.all(blocks.map((block) => plain.loadBlock(block))));
      assert.deepEqual(bad, ['1']);
      assert.deepEqual(downloads.sort(), isRemote ? [0, 1, 2, 3, 4] : []);
    });
  }
}

test('the data loader keeps loading samples while the calling thread is blocked', async (context) => {
  const { options } = await aDataset(context, 'videos');
  const loading = loaderPool({ ...options, cacheDirectory: options.root }).loadBlock(refs(0));
  const wasProbed = () => existsSync(path.join(options.root, durationFolder));
  const never = new Int32Array(new SharedArrayBuffer(4));
  for (let polls = 0; polls < 30_000 && !wasProbed(); polls++) Atomics.wait(never, 0, 0, 10);
  assert.ok(wasProbed());
  await loading;
});

test('a file that changed during the run fails only the batch that contains it', async (context) => {
  const { options } = await aDataset(context, 'images');
  await writeFiles(options.root, { 0: 'changed' });
  const { loadBlock } = loaderPool(options);
  const [failing, other] = [loadBlock(refs(0, 2)), loadBlock(refs(2, 3))];
  await assert.rejects(failing, { code: 'DataInvalid' });
  assert.deepEqual((await other).present, [true, true]);
});

test('the 2 GiB download limit applies to images but not to videos', async (context) => {
  for (const [kind, expected] of [
    ['videos', [[true], [0]]],
    ['images', [[false], []]],
  ] as const) {
    const { options, remote, byteLengths, downloads } = await aDataset(context, kind);
    byteLengths[0] = sampleBytesMax + 1;
    const { present } = await loaderPool({ ...options, ...(await remote()) }).loadBlock(refs(0));
    assert.deepEqual([present, downloads], expected);
  }
});

test('concurrent batches download each file once, even with disk space for only one file', async (context) => {
  const { options, remote, downloads, plain } = await aDataset(context, 'videos');
  const pool = loaderPool({ ...options, ...(await remote({ scratchBytes: 1 })) });
  const loaded = await Promise.all(blocks.map((block) => pool.loadBlock(block)));
  assert.deepEqual(loaded, await Promise.all(blocks.map((block) => plain.loadBlock(block))));
  assert.deepEqual(downloads.sort(), [0, 1, 2, 3, 4]);
});

test('a crashed loader thread fails the pending batch and all later batches', async (context) => {
  const { options } = await aDataset(context, 'images');
  const { loadBlock } = loaderPool({ ...options, task: 'no task' as never });
  const reason = await loadBlock(refs(0)).catch((thrown: Error) => thrown);
  assert.ok(reason instanceof Error);
  await assert.rejects(loadBlock(refs(0)), reason);
});

test('samples are spread over all loader threads even if their indices are evenly spaced', () => {
  for (const stride of [1, 2, 8, 16]) {
    const samples = refs(...Array.from({ length: 64 }, (_, i) => stride * i));
    assert.equal(new Set(samples.map((ref) => threadOf(ref, 8))).size, 8);
  }
});
