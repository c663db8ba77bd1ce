import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { TagNumbers } from '../formats/tags/tag-numbers.ts';
import { SampleList } from '../sample-list.ts';
import { divideSamples } from './divide-samples.ts';
import { shownTags } from './shown-tags.ts';

/** Samples with these labels, in their order. */
function listed(labels: readonly (readonly string[])[]): SampleList {
  const numbers = new TagNumbers();
  const samples = labels.map((tags, i) => {
    const id = `${i}.png`;
    return numbers.tagged({ id, file: `/data/${id}`, label: JSON.stringify(tags) });
  });
  const list = new SampleList('/data', samples);
  list.regionNames = numbers.names;
  return list;
}

test('each set gets a sample of a rare label, where there are enough', () => {
  const labels = Array.from({ length: 200 }, (_, i) => [...(i % 2 ? ['run'] : []), ...(i % 60 === 7 ? ['fly'] : [])]);
  const samples = listed(labels);
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 } as const;
  const { sets } = divideSamples(samples, { split, labels: 'tags', of: { noun: 'picture', extensions: new Set() } });
  const ofFlying = new Set(sets.filter((_, i) => labels[i]?.includes('fly')));
  assert.deepEqual([...ofFlying].sort(), ['test', 'train', 'validation']);
  assert.deepEqual(shownTags(samples, sets, 'list.csv'), { classes: ['fly', 'run'], warnings: [] });
});

test('what a set lacks is said, and a list without any label is refused', () => {
  const sets: readonly SplitName[] = ['train', 'train', 'validation', 'test'];
  const { classes, warnings } = shownTags(listed([['run'], [], ['run'], ['run', 'fly']]), sets, 'list.csv');
  assert.deepEqual(classes, ['fly', 'run']);
  assert.deepEqual(warnings, [
    'no training sample has fly: the network cannot learn that',
    'no validation sample has fly: its threshold is that of all labels together',
  ]);
  assert.throws(() => shownTags(listed([[], []]), ['train', 'test'], 'list.csv'), {
    code: 'DataInvalid',
    message: /list\.csv has no sample with a label; expected some/,
  });
});

test('five of the labels that a set lacks are named', () => {
  const all = [...'abcdefg'];
  const { warnings } = shownTags(listed([all, all, []]), ['train', 'validation', 'test'], 'list.csv');
  assert.deepEqual(warnings, ['no test sample has a, b, c, d, e and 2 more: the test says nothing about that']);
  const five = shownTags(listed([all, all, ['f', 'g']]), ['train', 'validation', 'test'], 'list.csv');
  assert.deepEqual(five.warnings, ['no test sample has a, b, c, d, e: the test says nothing about that']);
});

test('labels that differ by their case alone are warned of', () => {
  const both = ['Run', 'run'];
  const { warnings } = shownTags(listed([both, both, both]), ['train', 'validation', 'test'], 'list.csv');
  assert.match(warnings.join(), /^"Run" and "run": classes that differ only in letter case/);
});
