import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ListedSample, SampleList, timeRangesOf } from './sample-list.ts';

const samples: ListedSample[] = [
  { id: 'b/1.png', file: '/data/b/1.png', label: 'b', set: 'test' },
  { id: '7', file: '/elsewhere/7.png', label: 'é', group: 'patient 1' },
  { id: 'a/1.png', file: '/data/a/1.png', label: 'e\u0301', group: 'patient 1 ' },
];

test('a SampleList returns its samples unchanged and in insertion order', () => {
  const list = new SampleList('/data', samples);
  assert.deepEqual([...list], samples);
  assert.deepEqual(
    [...list.files],
    samples.map(({ file }) => file),
  );
  assert.deepEqual([...list.ids.order()], [1, 2, 0]);
  assert.deepEqual([...new SampleList('/', samples)], samples);
});

test('labels or group names that differ only in Unicode normalization are merged', () => {
  const list = new SampleList('/data', samples);
  list.mergeEquivalentNames();
  assert.deepEqual(list.labels, ['b', 'é']);
  assert.deepEqual(
    Array.from(list, ({ group }) => group),
    [undefined, 'patient 1', 'patient 1'],
  );
});

test('a SampleList merges equivalent Unicode spellings of a group name or object class', () => {
  const list = new SampleList(
    '/data',
    samples.map((sample) => ({ ...sample, likelyGroup: sample.label })),
  );
  list.annotationClasses = ['é', 'e\u0301'];
  list.mergeEquivalentNames();
  assert.deepEqual(
    [Array.from(list, ({ likelyGroup }) => likelyGroup), list.annotationClasses],
    [
      ['b', 'é', 'é'],
      ['é', 'é'],
    ],
  );
});

test('a SampleList reports the table file and line where a label first occurs', () => {
  const lines = (...numbers: readonly number[]) => numbers;
  const list = new SampleList('/data', samples);
  assert.equal(list.locationOf('é'), '/elsewhere/7.png');
  assert.equal(list.locationOf('no label'), '/data/');
  list.lists.push({ file: 'a.csv', lines: lines(2), separator: ';' });
  list.lists.push({ file: 'b.csv', lines: lines(2, 5), separator: ';' });
  assert.deepEqual(
    ['b', 'é', 'e\u0301'].map((label) => list.locationOf(label)),
    ['a.csv:2', 'b.csv:2', 'b.csv:5'],
  );
  assert.equal(list.separator, ';');
  list.lists.push({ file: 'c.csv', lines: lines(), separator: ',' });
  assert.equal(list.separator, undefined);
});

test('a SampleList rounds the start and end times of clips to milliseconds', () => {
  const piece = { id: 'a', file: '/data/a.mp4', label: 'x' };
  const list = new SampleList('/data', [
    { ...piece, timeRange: { start: 0.0014, end: 2.5 }, offset: 0, bytes: 9 },
    { ...piece, id: 'b', timeRange: { start: 2.9996 }, offset: 70 },
  ]);
  assert.deepEqual(list.at(0), {
    ...piece,
    file: '/data/a.mp4',
    timeRange: { start: 0.001, end: 2.5 },
    offset: 0,
    bytes: 9,
  });
  assert.deepEqual([list.at(1)?.timeRange, list.at(1)?.offset, list.at(2)], [{ start: 3 }, 70, undefined]);
});

test('the time ranges of clips are serialized as a flat array of milliseconds', () => {
  const timeRanges = samples.map((sample, i) => ({ ...sample, timeRange: { start: i, end: i + 0.5 } }));
  assert.deepEqual(timeRangesOf(timeRanges), { timeRanges: [0, 500, 1000, 1500, 2000, 2500] });
  assert.deepEqual(timeRangesOf(samples), {});
});
