import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { it } from 'node:test';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { type ListedSample, SampleList } from '../sample-list.ts';
import { assignSplits } from './assign-splits.ts';
import { selectionFolds } from './selection-folds.ts';

const spec = {
  split: { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 },
  of: modalityOf('imageClassification'),
} as const;
const all = { folds: 5, samplesMax: 1000 };

/** 200 samples, of which every twentieth is of a rare class. */
function listOf(more: (index: number) => Partial<ListedSample> = () => ({})): SampleList {
  const list = new SampleList('/data');
  for (let index = 0; index < 200; index++) {
    const label = index % 20 === 0 ? 'rare' : 'usual';
    list.push({ id: String(index), file: `/data/${index}.png`, label, ...more(index) });
  }
  return list;
}

function foldsOfGroups(foldOf: ReadonlyMap<string, number>, size: number): number {
  return new Set([...foldOf].map(([id, fold]) => `${Math.floor(Number(id) / size)} ${fold}`)).size;
}

it('model selection cross-validates on all training and validation samples', () => {
  const list = listOf();
  const { sets } = assignSplits(list, spec);
  const { foldOf, available, groups } = selectionFolds(list, spec, all);
  assert.deepEqual(
    sets.map((_, index) => foldOf.has(String(index))),
    sets.map((set) => set !== 'test'),
  );
  assert.deepEqual([available, groups, new Set(foldOf.values()).size], [180, null, 5]);
});

it('model selection leaves out and counts the samples that a candidate was trained on', () => {
  const wasSeen = Array.from({ length: 200 }, (_, index) => index < 100);
  const { foldOf, available, seen } = selectionFolds(listOf(), spec, { ...all, wasSeen });
  assert.deepEqual([available + seen, Math.min(...[...foldOf.keys()].map(Number)) >= 100], [180, true]);
});

it('model selection does not use the samples of a predefined test set', () => {
  const list = listOf((index) => ({ set: index < 50 ? 'test' : index < 70 ? 'validation' : 'train' }));
  const ids = [...selectionFolds(list, spec, all).foldOf.keys()].map(Number);
  assert.deepEqual([ids.length, Math.min(...ids)], [150, 50]);
});

it('model selection never divides a group of related samples between folds', () => {
  const groupOf = (index: number): string => `patient ${Math.floor(index / 4)}`;
  const suggested = listOf((index) => ({ likelyGroup: groupOf(index) }));
  suggested.groupColumn = 'patient';
  for (const list of [listOf((index) => ({ group: groupOf(index) })), suggested]) {
    const { foldOf, groups } = selectionFolds(list, spec, all);
    assert.equal(groups, foldOf.size / 4);
    assert.equal(foldsOfGroups(foldOf, 4), groups);
  }
});

it('a larger subsample for model selection contains all samples of a smaller one', () => {
  const taken = (samplesMax: number) => [...selectionFolds(listOf(), spec, { folds: 5, samplesMax }).foldOf.keys()];
  const [few, more] = [taken(10), taken(100)];
  const rareIn = (ids: readonly string[]): number => ids.filter((id) => Number(id) % 20 === 0).length;
  assert.deepEqual([few.length, rareIn(few), more.length, rareIn(more)], [10, 2, 100, 5]);
  assert.ok(few.every((id) => more.includes(id)));
});

it('model selection is rejected if there are too few groups or samples for its folds', () => {
  const list = listOf((index) => ({ group: String(index % 5) }));
  assert.throws(() => selectionFolds(list, spec, all), /--folds: .*4 groups for 5 folds/);
  const few = { folds: 2, samplesMax: 3 };
  assert.throws(() => selectionFolds(listOf(), spec, few), /--samples: found 3 for 2 classes; expected at least 4/);
});

it('model selection folds do not stratify regression targets', () => {
  const list = listOf((index) => ({ label: String(index) }));
  assert.equal(selectionFolds(list, { ...spec, labels: 'numbers' }, { folds: 2, samplesMax: 10 }).foldOf.size, 10);
});

it('model selection subsamples a dataset deterministically, by the hash of each sample ID', () => {
  const [list, numbers] = [listOf(), { ...spec, labels: 'numbers' } as const];
  const taken = (samplesMax: number) => [...selectionFolds(list, numbers, { folds: 2, samplesMax }).foldOf.keys()];
  const hashed = taken(200).map((id) => `${createHash('sha256').update(`taken ${id}`).digest('hex')} ${id}`);
  assert.deepEqual(
    taken(6),
    hashed
      .sort()
      .slice(0, 6)
      .map((line) => line.split(' ')[1]),
  );
});

it('model selection can subsample a dataset down to just a few samples', () => {
  assert.equal(selectionFolds(listOf(), spec, { folds: 2, samplesMax: 4 }).foldOf.size, 4);
  const three = listOf((index) => ({ set: index < 2 ? 'train' : index < 3 ? 'validation' : 'test' }));
  assert.deepEqual([...selectionFolds(three, spec, { folds: 2, samplesMax: 3 }).foldOf.keys()], ['0', '1', '2']);
});
