import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { indexFiles } from '../../testing/index-files.ts';
import { csv, range } from '../../testing/media-files.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { isMinusOneUnlabeled } from './minus-one.ts';

for (const [what, counts, expected, column = 'label'] of [
  ['rare among class indices', { '-1': 2, 0: 50, 1: 50, 2: 50 }, true],
  ['common among class names', { '-1': 50, cat: 50, dog: 50 }, true],
  ['common among many indices', { '-1': 50, 0: 9, 1: 9, 2: 9, 3: 9, 4: 9 }, true],
  ['absent from the training set', { 0: 5, 1: 5 }, true, 'sentiment'],
  ['one of two classes', { '-1': 1, 1: 99 }, false],
  ['as common as 0 and 1', { '-1': 30, 0: 50, 1: 50 }, false],
  ['a rare sentiment', { '-1': 2, 0: 50, 1: 50 }, false, 'sentiment'],
  ['part of a rating scale', { '-2': 50, '-1': 1, 0: 50, 1: 50 }, false],
] as const) {
  test(`the label -1 ${expected ? 'means no label' : 'is a class'} if it is ${what}`, () => {
    const labels = Object.entries(counts).flatMap(([label, count]) => range(count).map(() => label));
    assert.equal(isMinusOneUnlabeled({ labels, column }, { ledger: new InputLedger() }), expected);
  });
}

test('the label -1 means "unlabeled", except in data for a model that has a class named -1', () => {
  const forModel = (...modelClasses: string[]) =>
    isMinusOneUnlabeled({ labels: ['-1', '0'], column: 'label' }, { ledger: new InputLedger(), modelClasses });
  assert.deepEqual([forModel('0', '1'), forModel('-1', '0')], [true, false]);
});

const labelOf = (i: number): number => (i === 7 ? -1 : i % 2);
const jsonl = (from: number, count: number) =>
  range(count)
    .map((i) => JSON.stringify({ text: `Text ${from + i}`, label: labelOf(i) }))
    .join('\n');
const members = range(60).flatMap((i) => [
  [`${i}.jpg`, `image ${i}`],
  [`${i}.cls`, `${labelOf(i)}`],
]);

for (const [format, task, files, skipped] of [
  [
    'CSV',
    'textClassification',
    {
      'a.csv': csv(
        'text,label',
        range(60).map((i) => [`Text ${i}`, labelOf(i)]),
      ),
    },
    1,
  ],
  // The small split alone would make -1 a class.
  ['JSONL splits', 'textClassification', { 'train.jsonl': jsonl(0, 60), 'test.jsonl': jsonl(60, 8) }, 2],
  ['tar shards', 'imageClassification', { 'a.tar': tarFile(Object.fromEntries(members)) }, 1],
] as const) {
  test(`samples with the label -1 are skipped and counted in ${format}`, async (context) => {
    const { manifest, reading } = await indexFiles(context, task, files);
    assert.deepEqual(manifest.classes, ['0', '1']);
    assert.deepEqual(reading.unused, [{ kind: 'row', name: 'unlabeled', count: skipped, status: 'reported' }]);
  });
}
