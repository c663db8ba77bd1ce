import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PieceList } from '@thaw/common/data/columns.ts';
import { type SampleColumns, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { chunksIn, chunkVideos, windowCounts } from './chunk-videos.ts';

const windowing = { seconds: 2, count: 4, settings: {} };

/** Videos with their durations and action segments, in seconds. */
function videosOf(
  ...videos: readonly {
    seconds: number;
    moments: readonly (readonly [start: number, end: number, isIgnored?: boolean])[];
  }[]
): SampleColumns {
  const regions = new PieceList();
  for (const { seconds, moments } of videos) {
    const boxes = moments.map(([start, end, isIgnored = false]) => ({
      label: 1,
      isIgnored,
      edges: [start, 0, end, 1] as const,
    }));
    regions.push(packAnnotations({ kind: 'boxes', width: Math.ceil(seconds), height: 1, boxes }));
  }
  const names = videos.map((_, i) => `${i}.mp4`);
  const timeRanges = videos.flatMap(({ seconds }) => [0, 1000 * seconds]);
  return {
    ids: names,
    paths: names,
    labels: names.map(() => 0),
    byteLengths: [],
    regions: regions.packed(),
    timeRanges,
  };
}

function partsOf(columns: SampleColumns) {
  return [...columns.ids].map((id, row) => {
    const regions = unpackAnnotations(columns.regions?.at(row) as Uint8Array);
    const boxes = regions.kind === 'boxes' ? regions.boxes : [];
    const reported = boxes.map(({ isIgnored, edges: [start, , end] }) => [
      start,
      end,
      ...(isIgnored ? ['ignored'] : []),
    ]);
    return [id, timeRangeOf(columns, row), reported];
  });
}

const videos = videosOf({ seconds: 15, moments: [[1, 3], [7, 9]] }, { seconds: 5, moments: [] }); // biome-ignore format: one video after the other

test('training videos are cut into chunks that overlap by half', () => {
  assert.deepEqual(partsOf(chunksIn(videos, 'train', windowing)), [
    ['0.mp4 from 00:00:00', { start: 0, end: 8 }, [[0.5, 1.5], [3.5, 4.5]]],
    ['0.mp4 from 00:00:04', { start: 4, end: 12 }, [[1.5, 2.5]]],
    ['0.mp4 from 00:00:08', { start: 8, end: 16 }, [[-0.5, 0.5]]],
    ['1.mp4 from 00:00:00', { start: 0, end: 6 }, [[3, 4, 'ignored']]],
  ]); // biome-ignore format: a part in a line
});

test('evaluation videos are cut into chunks that do not overlap', () => {
  assert.deepEqual(partsOf(chunksIn(videos, 'test', windowing)), [
    ['0.mp4 from 00:00:00', { start: 0, end: 8 }, [[0.5, 1.5], [3.5, 4.5, 'ignored']]],
    ['0.mp4 from 00:00:08', { start: 8, end: 16 }, [[-0.5, 0.5, 'ignored']]],
    ['1.mp4 from 00:00:00', { start: 0, end: 6 }, [[3, 4, 'ignored']]],
  ]); // biome-ignore format: a part in a line
});

test('the reported size of a video split does not count the overlap between chunks twice', () => {
  const sets = { train: videos, validation: videosOf({ seconds: 15, moments: [] }), test: videosOf() };
  const counts = windowCounts(chunkVideos({ classes: [], sets, digest: '' }, windowing), windowing);
  assert.deepEqual(counts, { train: 8 + 3, validation: 8, test: 0, ofSample: 4, seconds: 2 });
});

test('a video chunk is identified by its video and its start time', () => {
  const two = videosOf({ seconds: 3, moments: [] }, { seconds: 7400, moments: [] });
  const known = { ...two, ids: ['b', 'a'], byteLengths: [5, 7], contents: ['x', 'y'], stamps: ['v', 'w'] };
  const {
    ids,
    paths,
    byteLengths,
    contents = [],
    stamps = [],
  } = chunksIn(known, 'test', { ...windowing, seconds: 1, count: 3725 });
  assert.deepEqual([...ids], ['a from 00:00:00', 'a from 01:02:05', 'b from 00:00:00']);
  assert.deepEqual(
    [paths, byteLengths, contents, stamps].map((column) => [...column].join()),
    ['1.mp4,1.mp4,0.mp4', '7,7,5', 'y,y,x', 'w,w,v'],
  );
});

test('an action that ends exactly at a chunk boundary does not appear in the next chunk', () => {
  const video = videosOf({ seconds: 7.5, moments: [[0, 4.5], [4.5, 6], [6, 7.5, true]] }); // biome-ignore format: one video
  assert.deepEqual(partsOf(chunksIn(video, 'test', { ...windowing, seconds: 1.5, count: 3 })), [
    ['0.mp4 from 00:00:00', { start: 0, end: 4.5 }, [[0, 3]]],
    ['0.mp4 from 00:00:04', { start: 4.5, end: 7.5 }, [[0, 1], [1, 2, 'ignored'], [2, 3, 'ignored']]],
  ]); // biome-ignore format: a part in a line
});

test('the last chunk of a training video is aligned with the end of the video', () => {
  const two = videosOf({ seconds: 10, moments: [] }, { seconds: 0.5, moments: [] });
  const { ids, byteLengths } = chunksIn(two, 'train', { ...windowing, count: 3 });
  assert.deepEqual(
    [[...ids], byteLengths],
    [['0.mp4 from 00:00:00', '0.mp4 from 00:00:04', '1.mp4 from 00:00:00'], []],
  );
});

test('the dataset digest changes if the videos or the video chunking settings change', () => {
  const sets = { train: videosOf({ seconds: 2, moments: [] }), validation: videosOf(), test: videosOf() };
  const cut = (digest: string, changes = {}) =>
    chunkVideos({ classes: [], sets, digest }, { ...windowing, ...changes });
  const all = [cut('a'), cut('a'), cut('b'), cut('a', { seconds: 3 }), cut('a', { count: 5 })];
  assert.equal(new Set(all.map(({ digest }) => digest)).size, 4);
  const odd = { ...windowing, seconds: 16 / 15 };
  assert.equal(windowCounts(cut('a', odd), odd).train, 2);
});
