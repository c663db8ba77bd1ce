import assert from 'node:assert/strict';
import { test } from 'node:test';
import { splitsOfFiles } from './split-names.ts';

for (const [names, expected] of [
  ['train.csv eval.csv', 'train validation'],
  ['train.csv val.csv eval.csv', 'train validation test'],
  ['data.csv holdout.csv', 'train test'],
  ['train.csv test.csv all.csv', 'train test -'],
  ['training_data_train.csv training_data_dev.csv', 'train validation'],
  ['eng.train eng.testa eng.testb', 'train validation test'],
  ['train/0.csv test/0.csv', 'train test'],
  ['general.csv unit_testing.csv web_dev.csv', '- - -'],
  ['train.csv more.csv', '- -'],
  ['contest.csv latest.csv', '- -'],
] as const) {
  test(`the files ${names} are assigned to the splits ${expected}`, () => {
    const splits = splitsOfFiles(names.split(' '));
    assert.equal(
      names.replace(/\S+/g, (name) => splits?.get(name) ?? '-'),
      expected,
    );
  });
}
