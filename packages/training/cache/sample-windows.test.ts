import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SampleColumns, timeRangeMilliseconds } from '@thaw/common/data/manifest.ts';
import { noFiller } from './cache-filler.ts';
import type { FeatureSource } from './feature-source.ts';
import { refKey, type SampleRef } from './level.ts';
import { windowsIn } from './sample-windows.ts';
import { featuresOfWindows } from './window-features.ts';

const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };
/** Two parts of one video, which overlap by half, and a short one. Windows last 2 seconds. */
const train: SampleColumns = {
  ids: ['a from 0', 'a from 4', 'b from 0'],
  paths: ['a.mp4', 'a.mp4', 'b.mp4'],
  labels: [0, 0, 0],
  byteLengths: [],
  timeRanges: [0, 8000, 4000, 12000, 0, 3100],
};
const windows = windowsIn({ sets: { train, validation: none, test: none } }, { seconds: 2, count: 4, settings: {} });
const sample = (index: number): SampleRef => ({ set: 'train', index, view: 0 });

test('overlapping segments of a video share cache entries for the overlapping part', () => {
  const [first, second, short] = [0, 1, 2].map((index) => windows.of(sample(index)));
  assert.deepEqual(first?.slice(2).map(refKey), second?.slice(0, 2).map(refKey));
  assert.deepEqual(second?.at(-1)?.window, { number: 5, timeRange: { start: 10, end: 12 } });
  // The last window counts, because half of it is there.
  assert.equal(short?.length, 2);
});

test('the features of a short video segment are zero-padded to a fixed length', async () => {
  const asked: string[] = [];
  const ofWindows: FeatureSource = {
    ...noFiller,
    fill: async (refs) => void asked.push(...refs.map(refKey)),
    prepare: async () => {},
    rows: (refs) => ({
      features: Float32Array.from(refs.flatMap(({ window, index }) => [100 * index + (window?.number ?? 0), 1])),
      present: refs.map(({ window }) => window?.number !== 1),
    }),
    isPresent: ({ window }) => window?.number !== 1,
  };
  const source = featuresOfWindows(ofWindows, windows);
  await source.fill([0, 1, 2].map(sample));
  assert.equal(asked.length, 8);
  assert.equal(new Set(asked).size, 8);
  const { features, present } = source.rows([sample(1), sample(2)], 3);
  assert.deepEqual([...features.subarray(0, 8)], [2, 1, 3, 1, 4, 1, 5, 1]);
  assert.deepEqual([...features.subarray(8, 16)], [200, 1, 201, 1, 0, 0, 0, 0]);
  assert.equal(features.length, 3 * 4 * 2);
  assert.deepEqual(present, [true, true]);
});

test("a video segment's features are cached in fixed-length time windows", async () => {
  const asked: string[] = [];
  const note = async (...lists: (readonly SampleRef[] | undefined)[]): Promise<void> => {
    asked.push(lists.map((refs) => refs?.map(({ window }) => window?.number).join('')).join(' then '));
  };
  const source = featuresOfWindows(
    {
      fill: (refs) => note(refs),
      share: note,
      prepare: (refs, upcoming) => note(refs, upcoming?.(4)),
    } as FeatureSource,
    windows,
  );
  await source.fill([sample(2)]);
  await source.share([sample(0), sample(1)], [sample(2)]);
  await source.prepare([sample(1)], () => [sample(2)]);
  assert.deepEqual(asked, ['01', '012345 then 01', '2345 then 01']);
});

const numbersOf = (refs: readonly SampleRef[]): string => refs.map(({ window }) => window?.number).join('');

function windowsOfParts(...parts: readonly { start: number; end?: number }[]) {
  const columns = { ...none, paths: parts.map(() => 'a.mp4'), timeRanges: parts.flatMap(timeRangeMilliseconds) };
  const manifest = { sets: { train: columns, validation: none, test: none }, digest: '' };
  return { manifest, found: windowsIn(manifest, { seconds: 2, count: 4, settings: {} }) };
}

test('a video segment that is longer than the maximum length is truncated at the end', () => {
  const { found } = windowsOfParts({ start: 3, end: 7 }, { start: 2.9, end: 3 }, { start: 4 }, { start: 0, end: 20 });
  assert.deepEqual(
    [0, 1, 2, 3].map((index) => numbersOf(found.of(sample(index)))),
    ['23', '1', '2345', '0123'],
  );
});
