import assert from 'node:assert/strict';
import { test } from 'node:test';
import { videoOfClip } from '@thaw/tasks/modalities/clips/clips.ts';
import { type ListedSample, SampleList } from '../sample-list.ts';
import { likelyGroups, regrouped } from './likely-groups.ts';

/** A sample list whose column "group" has these values. */
function inColumn(
  ...samples: readonly Pick<ListedSample, 'file' | 'likelyGroup' | 'timeRange' | 'group'>[]
): SampleList {
  const list = new SampleList(
    '/',
    samples.map((sample, i) => ({ id: String(i), label: 'a', ...sample })),
  );
  list.groupColumn = 'group';
  return list;
}

const groupsOf = (samples: SampleList): (string | undefined)[] | null => {
  const groups = likelyGroups(samples, {});
  return groups && Array.from(samples, (sample) => groups.of(sample));
};

test("a table's group column is ignored if no two files share a group", () => {
  assert.equal(likelyGroups(new SampleList('/', []), {}), null);
  assert.equal(groupsOf(inColumn({ file: '/1', likelyGroup: 'x' }, { file: '/2', likelyGroup: 'y' })), null);
  assert.equal(groupsOf(inColumn({ file: '/1', likelyGroup: 'x' }, { file: '/1', likelyGroup: 'x' })), null);
  const shared = inColumn({ file: '/1', likelyGroup: 'x' }, { file: '/2', likelyGroup: 'x' });
  assert.deepEqual(groupsOf(shared), ['x', 'x']);
  assert.equal(likelyGroups(shared, {})?.what, 'from the column "group"');
});

test('clips in a tar are grouped by the source video that their file names indicate', () => {
  const names = ['v_Run_g01_c01', 'v_Run_g01_c02', 'v_Run_g02_c01'];
  const clips = names.map((name) => ({ id: `0.tar/${name}.avi`, file: '/0.tar', label: 'a', offset: 0, bytes: 1 }));
  const samples = new SampleList('/', clips);
  const groups = likelyGroups(samples, { sourceOf: videoOfClip });
  assert.deepEqual(
    Array.from(samples, (sample) => groups?.of(sample)),
    ['v_Run_g01', 'v_Run_g01', 'v_Run_g02'],
  );
});

test('clips from one video file end up in one group, even if the table puts them in different groups', () => {
  const timeRange = { start: 0, end: 1 };
  const samples = inColumn(
    { file: '/1', likelyGroup: 'd', timeRange },
    { file: '/1', likelyGroup: 'c', timeRange },
    { file: '/2', likelyGroup: 'b', timeRange },
    { file: '/2', likelyGroup: 'a', timeRange },
    { file: '/3', likelyGroup: 'e', timeRange },
    { file: '/4', likelyGroup: 'c', timeRange },
    { file: '/4', likelyGroup: 'b', timeRange },
    { file: '/5', likelyGroup: 'd', timeRange },
  );
  assert.deepEqual(groupsOf(samples), ['a', 'a', 'a', 'a', 'e', 'a', 'a', 'a']);
});

test('clips are grouped by the source video in their file names', () => {
  const sourceOf = (file: string): string | null => /(v\d)_\d/.exec(file)?.[1] ?? null;
  const files = (...names: readonly string[]) =>
    new SampleList(
      '/',
      names.map((id) => ({ id, file: `/clips/${id}`, label: 'a' })),
    );
  const found = likelyGroups(files('own.mp4', 'v1_1.mp4', 'v1_2.mp4'), { sourceOf });
  assert.match(found?.what ?? '', /^of clips .*"v1_1\.mp4"/);
  assert.equal(found?.of({ id: '', file: '/v7_3.mp4', label: '' }), 'v7');
  assert.equal(likelyGroups(files('v1_1.mp4', 'v2_1.mp4'), { sourceOf }), null);
  assert.equal(likelyGroups(files('a.mp4', 'b.mp4'), { sourceOf }), null);
});

test("assigning new groups to a dataset's samples replaces all of the old groups", () => {
  const list = inColumn({ file: '/1', group: 'old' }, { file: '/2', group: 'old' });
  const other = regrouped(list, { what: '', hasOwnNames: true, of: ({ file }) => (file === '/1' ? 'new' : undefined) });
  assert.deepEqual(
    [...other].map((sample) => 'group' in sample && sample.group),
    ['new', false],
  );
  assert.deepEqual([other.length, other.at(2)], [2, undefined]);
});

test("samples with no value in the table's group column do not form a group of their own", () => {
  assert.equal(groupsOf(inColumn({ file: '/1' }, { file: '/2' })), null);
  const timeRange = { start: 0, end: 1 };
  const samples = inColumn(
    { file: '/1', likelyGroup: 'x', timeRange },
    { file: '/1', timeRange },
    { file: '/2', likelyGroup: 'x', timeRange },
    { file: '/3', group: 'own', timeRange },
    { file: '/3', group: 'own', timeRange },
  );
  assert.deepEqual(groupsOf(samples), ['x', 'x', 'x', 'own', 'own']);
});

test('clips are not grouped by source video if their file names do not indicate one', () => {
  const named = inColumn({ file: '/1', group: 'own' }, { file: '/2', group: 'own' });
  assert.equal(likelyGroups(named, { sourceOf: videoOfClip }), null);
});
