import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { TagIndices } from '../formats/tags/tag-indices.ts';
import { SampleList } from '../sample-list.ts';
import { assertMessages } from '../testing/assert-messages.ts';
import { indexFiles } from '../testing/index-files.ts';
import { assignSplits } from './assign-splits.ts';
import { collectTags } from './collect-tags.ts';

/** Samples with these labels, in their order. */
function listed(labels: readonly (readonly string[])[]): SampleList {
  const numbers = new TagIndices();
  const samples = labels.map((tags, i) => {
    const id = `${i}.png`;
    return numbers.tagged({ id, file: `/data/${id}`, label: JSON.stringify(tags) });
  });
  const list = new SampleList('/data', samples);
  list.annotationClasses = numbers.names;
  return list;
}

test('a rare label in a multi-label dataset appears in all three splits if it has enough samples', () => {
  const labels = Array.from({ length: 200 }, (_, i) => [...(i % 2 ? ['run'] : []), ...(i % 60 === 7 ? ['fly'] : [])]);
  const samples = listed(labels);
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 } as const;
  const { sets } = assignSplits(samples, { split, labels: 'tags', of: { noun: 'picture', extensions: new Set() } });
  const ofFlying = new Set(sets.filter((_, i) => labels[i]?.includes('fly')));
  assert.deepEqual([...ofFlying].sort(), ['test', 'train', 'validation']);
  assert.deepEqual(collectTags(samples, sets, 'list.csv'), { classes: ['fly', 'run'], warnings: [] });
});

test('a label that is absent from the training or validation set causes a warning', () => {
  const sets: readonly SplitName[] = ['train', 'train', 'validation', 'test'];
  const { classes, warnings } = collectTags(listed([['run'], [], ['run'], ['run', 'fly']]), sets, 'list.csv');
  assert.deepEqual(classes, ['fly', 'run']);
  assertMessages(warnings, [
    /^no training sample has fly: .*cannot learn/,
    /^no validation sample has fly: .*threshold/,
  ]);
  assert.throws(() => collectTags(listed([[], []]), ['train', 'test'], 'list.csv'), {
    code: 'DataInvalid',
    message: /list\.csv has no sample/,
  });
});

test('the warning about labels that are absent from a split lists at most five of them', () => {
  const all = [...'abcdefg'];
  const { warnings } = collectTags(listed([all, all, []]), ['train', 'validation', 'test'], 'list.csv');
  assertMessages(warnings, [/^no test sample has a, b, c, d, e and 2 more: /]);
  const five = collectTags(listed([all, all, ['f', 'g']]), ['train', 'validation', 'test'], 'list.csv');
  assertMessages(five.warnings, [/^no test sample has a, b, c, d, e: /]);
});

test('labels that differ only in letter case are refused', async (context) => {
  const rows = Array.from({ length: 20 }, (_, i) => `text ${i},Run|run`);
  const indexed = indexFiles(context, 'textTagging', { 'all.csv': ['text,label', ...rows].join('\n') });
  await assert.rejects(indexed, { code: 'DataInvalid', message: /"Run" and "run"/ });
});
