// Several annotators per sample, in each reader that accepts their annotations.

import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { listSamplesAt } from '../../list-samples.ts';
import { csv } from '../../testing/media-files.ts';
import { agreedRecords, agreedResults, agreedValues } from './agreed-results.ts';

const annotation = (type: string, ...values: readonly object[]) => ({
  result: values.map((value) => ({ from_name: 'answer', type, value })),
});
const chose = (...choices: readonly string[]) => annotation('choices', { choices });
const marked = (...labels: readonly string[]) =>
  annotation('labels', ...labels.map((label) => ({ start: 0, end: 3, text: 'Ada', labels: [label] })));
const timed = (end: number) => annotation('timelinelabels', { ranges: [{ start: 1, end }], timelinelabels: ['run'] });

for (const [what, annotations, expected] of [
  ['the majority', [chose('a'), chose('b'), chose('b')], chose('b')],
  ['the ground truth', [chose('a'), chose('a'), { ...chose('b'), ground_truth: true }], chose('b')],
  ['the only submitted annotation', [{ ...chose('a'), was_cancelled: true }, chose('b')], chose('b')],
  ['the most frequent class', [chose('a'), chose('b'), chose('c'), chose('b')], chose('b')],
  ['the majority for each label', [chose('a', 'b'), chose('a', 'c'), chose('b')], chose('a', 'b')],
  ['the majority for each entity', [marked('ORG'), marked('PER', 'LOC'), marked('PER')], marked('PER')],
  ['the most frequent timeline', [timed(5), timed(9), timed(9)], timed(9)],
  ['the median', [9, 1, 2].map((number) => annotation('number', { number })), annotation('number', { number: 2 })],
  ['no label for two different classes', [chose('a'), chose('b')], undefined],
  ['no label for three different timelines', [timed(5), timed(6), timed(7)], undefined],
] as const) {
  test(`a Label Studio task gets ${what}`, () => {
    const results = agreedResults({ annotations }, () => true) ?? assert.fail('unannotated');
    assert.deepEqual(
      agreedValues(results),
      expected?.result.map(({ value }) => value),
    );
  });
}

test('a JSON-MIN export yields the most frequent record of each task', () => {
  const records = [
    [1, 'a'],
    [1, 'b'],
    [1, 'b'],
    [2, 'a'],
    [2, 'b'],
  ].map(([id, label], line) => ({
    line,
    object: { id, annotation_id: line, label: [{ labels: [label] }] },
  }));
  const ties: number[] = [];
  assert.deepEqual([agreedRecords(records, ({ line }) => ties.push(line)), ties], [[records[1]], [3]]);
});

const tasksOf = (...tasks: readonly (readonly object[])[]): string =>
  JSON.stringify(tasks.map((annotations, id) => ({ id, data: { text: `Ada wrote ${id}` }, annotations })));
const votes = ['one,a,1', 'one,b,2', 'one,b,3', 'two,a,1', 'two,b,2'].map((line) => [line]);

async function read(context: TestContext, labels: LabelKind, name: string, text: string) {
  const file = path.join(await folderWith(context, { [name]: text }), name);
  const { column } = await listSamplesAt(file, 'DATA', { of: textModality, labels, mayMiss: true });
  return [column.length, column.hasAnnotations ? column.annotationClasses : column.labels, column.lacking.length];
}

for (const [labels, name, text] of [
  ['classes', 'tasks.json', tasksOf([chose('a'), chose('b'), chose('b')], [chose('a'), chose('b')])],
  ['tags', 'tasks.json', tasksOf([chose('a'), chose('b'), chose('b')], [chose('a'), chose('b')])],
  ['entities', 'tasks.json', tasksOf([marked('a'), marked('b'), marked('b')], [marked('a'), marked('b')])],
  ['classes', 'rows.csv', csv('text,label,annotator', votes)],
  ['tags', 'rows.csv', csv('text,label,annotator', votes)],
] as const) {
  test(`the ${labels} in ${name} are those of the majority, and a tie is a bad sample`, async (context) => {
    assert.deepEqual(await read(context, labels, name, text), [1, ['b'], 1]);
  });
}
