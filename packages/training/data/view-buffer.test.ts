import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import type { SampleColumns } from '@thaw/common/data/manifest.ts';
import { readViews } from '@thaw/inference/process/read-sample-input.ts';
import type { SizedModels } from '@thaw/inference/process/sized-models.ts';
import { openClipReader } from '@thaw/tasks/modalities/clips/open-reader.ts';
import { DecodingShell } from '@thaw/tasks/modalities/ffmpeg/decoding-shell.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import type { RowReader } from '@thaw/tasks/modalities/modality.ts';
import { framingsOf } from '@thaw/tasks/modalities/test-views.ts';
import { writeVideo } from '../../../test/support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { framedRef, type SampleRef } from '../cache/level.ts';
import { createRowSource, type RowSource } from './row-source.ts';
import { bufferedBytesMax, siblingsOf, viewAgeMax, viewBuffer } from './view-buffer.ts';

const settings = {
  height: 8,
  width: 8,
  resize: 'crop',
  frames: 2,
  sampling: 'dense',
  segments: 3,
  framesPerSecond: 8,
  ...pixelPresets.unit,
} as const;
const clips = openClipReader({ settings, augment: [{ kind: 'moment' }] });
const blockSize = 2;
const framings = framingsOf({ clips: 2, crops: 3 });
const viewsOf = (index: number, length = 6): SampleRef[] =>
  Array.from({ length }, (_, view) => ({ set: 'train', index, view }));

/** Sample 0 is a video, and sample 1 is corrupt. */
async function aSource(context: TestContext, reader: RowReader = clips): Promise<RowSource> {
  const root = await temporaryFolder(context);
  const { length } = await readFile(await writeVideo(root, { name: 'a.mp4' }));
  await writeFiles(root, { 'bad.mp4': 'no video' });
  const columns: SampleColumns = {
    ids: ['a', 'bad'],
    paths: ['a.mp4', 'bad.mp4'],
    labels: [0, 0],
    byteLengths: [length, 8],
  };
  const manifest = { classes: ['a'], sets: { train: columns, validation: columns, test: columns }, digest: '' };
  return createRowSource({ manifest, root, reader, seed: 1, blockSize, onBad: () => undefined });
}

/** Returns functions that each load one block of `refs`. */
function blocksOf(source: RowSource, refs: readonly SampleRef[], isAnnounced = true) {
  return Array.from({ length: refs.length / blockSize }, (_, i) => {
    const end = (i + 1) * blockSize;
    return () => source.loadBlock(refs.slice(end - blockSize, end), isAnnounced ? refs.slice(end) : []);
  });
}

async function inTurn<T>(tasks: readonly (() => Promise<T>)[]): Promise<T[]> {
  const results: T[] = [];
  for (const task of tasks) results.push(await task());
  return results;
}

for (const [what, refs] of [
  ['augmented views', viewsOf(0)],
  ['test views', framings.map((framing) => framedRef({ set: 'test', index: 0, view: 0 }, framing))],
] as const) {
  test(`one ffmpeg run decodes all ${what} of a video, even if they are in different batches`, async (context) => {
    const source = await aSource(context);
    const { mock } = context.mock.method(DecodingShell.prototype, 'run');
    const separate = await inTurn(blocksOf(source, refs, false));
    assert.equal(mock.callCount(), 3);
    assert.notDeepEqual(separate[0], separate[2]);
    assert.deepEqual(await inTurn(blocksOf(source, refs)), separate);
    assert.equal(mock.callCount(), 4);
    assert.deepEqual(await Promise.all(blocksOf(source, refs).map((load) => load())), separate);
    assert.equal(mock.callCount(), 5);
  });
}

test('inference decodes all test-time views of a video in one ffmpeg run', async (context) => {
  const file = await writeVideo(await temporaryFolder(context), { name: 'a.mp4' });
  const read: SizedModels['read'] = async (sample) => ({ bytes: await clips.read(sample, null) });
  const models = { usual: { reader: clips }, read } as SizedModels;
  const { mock } = context.mock.method(DecodingShell.prototype, 'run');
  const batches: string[] = [];
  for await (const views of readViews(models, [file, `${file}.gone`], { framings, batchSize: 5 }))
    batches.push(views.map((view) => (typeof view === 'string' ? '-' : 'v')).join(''));
  assert.deepEqual([batches, mock.callCount()], [['vvvvv', 'v----', '--'], 1]);
});

test('every view of a corrupt video is marked as a bad sample', async (context) => {
  const blocks = await inTurn(blocksOf(await aSource(context), [...viewsOf(0, 1), ...viewsOf(1, 3)]));
  assert.deepEqual(
    blocks.flatMap(({ present }) => present),
    [true, false, false, false],
  );
});

test('a batch of video clips still loads after the prefetch of those clips has failed', async (context) => {
  const source = await aSource(context);
  const [first, ...others] = viewsOf(0, 3) as [SampleRef, ...SampleRef[]];
  const failing = source.loadBlock([first, { set: 'train', index: 7, view: 0 }], others);
  const following = source.loadBlock(others);
  await assert.rejects(failing);
  assert.deepEqual(await following, await source.loadBlock(others));
});

test('the video prefetch buffer has a size limit and evicts clips that are never requested', () => {
  const buffer = viewBuffer(bufferedBytesMax / 2);
  assert.deepEqual(
    buffer.reserve(viewsOf(0)).map(({ ref }) => ref),
    viewsOf(0, 2),
  );
  assert.deepEqual(buffer.reserve(viewsOf(1)), []);
  for (const ref of viewsOf(2, viewAgeMax)) assert.equal(buffer.take(ref), undefined);
  assert.equal(buffer.reserve(viewsOf(1)).length, 2);
});

test('augmented copies of a video are decoded together only if they share a sample and a time window', () => {
  const [ref, sibling] = viewsOf(3, 2) as [SampleRef, SampleRef];
  const window = { number: 1, timeRange: { start: 0, end: 1 } };
  assert.deepEqual(
    siblingsOf([ref], [{ ...sibling, set: 'test' }, { ...sibling, index: 4 }, { ...sibling, window }, sibling]),
    [sibling],
  );
});
