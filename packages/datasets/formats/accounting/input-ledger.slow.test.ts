import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { type DatasetFiles, indexFiles } from '../../testing/index-files.ts';
import { recordFiles } from '../../testing/record-files.ts';
import { InputLedger } from './input-ledger.ts';
import { isMetadataField } from './metadata.ts';
import { unusedWarnings } from './unused-warnings.ts';

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);
const [count, runs] = [40, { seed: 78, numRuns: 4 }];
const unknownName = fc.stringMatching(/^zq[a-z]{1,6}$/);
const someRows = fc.uniqueArray(fc.nat(count - 1), { minLength: 1, maxLength: 8 });

/** A valid record of each task, and the field that no record can lack. */
const tasks: readonly (readonly [TaskName, required: string, (i: number) => Fields])[] = [
  ['textClassification', 'label', (i) => ({ text: `Text ${i}`, label: 'ab'[i % 2] })],
  ['textRegression', 'label', (i) => ({ text: `Text ${i}`, label: i })],
  ['tokenClassification', 'entities', (i) => ({ text: `Ada is ${i}`, entities: [[0, 3, 'PER']] })],
  [
    'questionAnswering',
    'context',
    (i) => ({ question: 'Who?', context: `Ada is ${i}`, answers: { text: ['Ada'], answer_start: [0] } }),
  ],
];

for (const [task, required, record] of tasks) {
  for (const [type, write] of Object.entries(recordFiles)) {
    const files = (change: (i: number) => object | false) => ({
      [`a.${type}`]: write(range(count).map((i) => ({ ...record(i), ...change(i) }))),
    });

    test(`${task} in ${type}: an unknown field causes a warning unless data.ignore lists it`, async (context) => {
      const clean = await indexFiles(
        context,
        task,
        files(() => false),
      );
      assert.deepEqual([clean.warnings, clean.reading.unused], [[], []]);
      const property = fc.asyncProperty(unknownName, someRows, async (name, rows) => {
        const changed = files((i) => rows.includes(i) && { [name]: 'sample value' });
        const { warnings } = await indexFiles(context, task, changed);
        assertMessages(warnings, [
          new RegExp(`"${name}" \\(${rows.length} values?, such as "sample value" in a\\.${type}:\\d+`),
        ]);
        assert.deepEqual((await indexFiles(context, task, changed, { ignore: [name] })).warnings, []);
      });
      await fc.assert(property, runs);
    });

    test(`${task} in ${type}: every record is either read or counted as skipped`, async (context) => {
      const property = fc.asyncProperty(someRows, async (rows) => {
        const broken = files((i) => rows.includes(i) && { [required]: undefined });
        const { counts, missing } = await indexFiles(context, task, broken, { maxBadSamples: 0.5 });
        assert.deepEqual([counts.reduce((sum, one) => sum + one), missing.length], [count - rows.length, rows.length]);
        await assert.rejects(indexFiles(context, task, broken, { maxBadSamples: 0.01 }), {
          code: 'DataInvalid',
          message: /maxBadSamples/,
        });
      });
      await fc.assert(property, { ...runs, examples: [[[0]]] });
    });
  }
}

const named = (name: (i: number) => string) => Object.fromEntries(range(count).map((i) => [name(i), `Text ${i}`]));
const folders: readonly (readonly [TaskName, DatasetFiles])[] = [
  ['imageClassification', named((i) => `${'ab'[i % 2]}/${i}.png`)],
  ['languageModeling', named((i) => `a/${i}.txt`)],
  [
    'imageTagging',
    {
      ...named((i) => `a/${i}.png`),
      'labels.csv': recordFiles.csv(range(count).map((i) => ({ path: `${i}.png`, label: i % 2 ? 'x|y' : 'x' }))),
    },
  ],
  ...tasks.map(([task, , record]) => [task, { 'a.jsonl': recordFiles.jsonl(range(count).map(record)) }] as const),
];

for (const [task, files] of folders) {
  test(`${task}: applying the suggested data.ignore patterns silences the warnings and keeps all samples`, async (context) => {
    const clean = await indexFiles(context, task, { ...files, LICENSE: '' });
    assert.deepEqual(clean.warnings, []);
    const file = fc
      .tuple(fc.constantFrom('', 'a/', 'a/b/'), unknownName, fc.constantFrom('', '.bin', '.xml'))
      .map((parts) => parts.join(''));
    const property = fc.asyncProperty(fc.uniqueArray(file, { minLength: 1 }), async (names) => {
      const all = { ...files, ...Object.fromEntries(names.map((name) => [name, ''])) };
      const { reading, warnings } = await indexFiles(context, task, all);
      assert.equal(
        reading.unused.reduce((sum, one) => sum + one.count, 0),
        names.length,
      );
      const ignore = JSON.parse(warnings.join().split('data.ignore: ')[1] ?? '');
      const again = await indexFiles(context, task, all, { ignore });
      assert.deepEqual([again.warnings, again.manifest.digest], [[], clean.manifest.digest]);
    });
    await fc.assert(property, runs);
  });
}

test('data.ignore excludes a folder or a column from the dataset', async (context) => {
  const { manifest, warnings } = await indexFiles(
    context,
    'imageClassification',
    named((i) => `${'abc'[i % 3]}/${i}.png`),
    { ignore: ['c/', 'nothing'] },
  );
  assert.deepEqual(manifest.classes, ['a', 'b']);
  assertMessages(warnings, [/"nothing" matches nothing/]);
  const table = {
    'a.csv': recordFiles.csv(range(count).map((i) => ({ text: `Text ${i}`, label: i % 2, split: 'train' }))),
  };
  assert.deepEqual((await indexFiles(context, 'textClassification', table, { ignore: ['split'] })).counts, [32, 4, 4]);
});

test('fields such as id and created_at are recognized as metadata', () => {
  for (const name of ['id', 'userId', 'created_at', 'Unnamed: 0', 'source'])
    assert.ok(isMetadataField(name, '7'), name);
  for (const name of ['label_id', 'input_ids', 'start_timestamp', 'weight', 'valid'])
    assert.ok(!isMetadataField(name, '7'), name);
  assert.ok(!isMetadataField('source', 'Es regnet seit drei Tagen ohne Pause.'));
});

test('the report of unused fields stays small even if a dataset has thousands of different field names', () => {
  const ledger = new InputLedger();
  for (const i of range(5000)) ledger.useFields({ [`field${i}`]: 1 }, { used: [] }, 'a:1');
  assert.deepEqual([ledger.entries.length, ledger.entries.at(-1)?.count], [1001, 4000]);
  assert.ok(JSON.stringify([ledger.reading, unusedWarnings(ledger)]).length < 4000);
});

test('an unused metadata field such as "source" is reported if it contains free text', () => {
  const ledger = new InputLedger();
  for (const source of ['web', '今天下了一整天的雨我们没有出门', 'web'])
    ledger.useFields({ source }, { used: [] }, 'a:1');
  assert.deepEqual(ledger.reading.unused, [{ kind: 'field', name: 'source', count: 3, status: 'reported' }]);
});
