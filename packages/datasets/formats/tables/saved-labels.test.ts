// Labels as spreadsheets, pandas and databases save them: errors and missing values become neither classes nor numbers.

import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { anySample } from '@thaw/tasks/tasks.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { type IndexedDataset, indexDataset } from '../../index-dataset.ts';
import type { DataSpec } from '../../list-samples.ts';

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;

type Indexing = Pick<Partial<DataSpec>, 'labels' | 'source'>;

async function index(
  context: TestContext,
  files: Readonly<Record<string, string>>,
  spec: Indexing = {},
): Promise<IndexedDataset> {
  const folder = await folderWith(context, files);
  const directories = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  const found = await indexDataset({ source: 'file:list.csv', split, of: anySample, ...spec }, directories);
  // With so few samples, some splits lack classes, which causes further warnings.
  return { ...found, warnings: found.warnings.filter((warning) => !warning.includes(' sample has ')) };
}

/** Every label three times, the first one on lines 2 to 4. */
function listed(labels: readonly string[], separator = ','): Record<string, string> {
  const rows = labels.flatMap((label) => [label, label, label]).map((label, i) => [`${i}.png`, label] as const);
  const text = [['path', 'label'], ...rows].map((row) => row.join(separator)).join('\n');
  return { ...Object.fromEntries(rows.map(([file]) => [file, file])), 'list.csv': text };
}

const errors = [
  ...['#N/A', '#REF!', '#VALUE!', '#NAME?', '#DIV/0!', '#NUM!', '#NULL!', '#SPILL!', '#CALC!', '#ERROR!', '#N/A N/A'],
  ...[
    '#NV',
    '#BEZUG!',
    '#WERT!',
    '#ÜBERLAUF!',
    '#N/D',
    '#¡REF!',
    '#¿NOMBRE?',
    '#VALEUR!',
    '#NOM?',
    '#RIF!',
    '#VALORE!',
  ],
  ...['#Н/Д', '#ЗНАЧ!', 'Err:502', '####', '<NA>', 'NaT', '\\N'],
];

test('a spreadsheet error such as #REF! in the label column is rejected with its line number', async (context) => {
  for (const error of errors) {
    await assert.rejects(
      index(context, listed(['cat', error, 'dog'])),
      ({ code, message }: Error & { code: string }) => {
        assert.equal(code, 'DataInvalid');
        return message.includes(`list.csv:5: found the label "${error}", `) && message.endsWith('or delete the row');
      },
    );
  }
});

/** Drops the warnings about classes that the tiny splits lack. */
const ofLabels = (warnings: readonly string[]): string[] => warnings.filter((one) => !/^no \w+ sample has/.test(one));

test('a label such as None or NaN is kept as a class, with a warning', async (context) => {
  for (const gap of ['nan', 'NaN', 'None', 'null', 'NULL', 'NA', 'N/A']) {
    const { manifest, warnings } = await index(context, listed(['cat', 'dog', gap]));
    assert.ok(manifest.classes.includes(gap));
    assert.match(
      warnings.join('\n'),
      new RegExp(`^"${gap}" \\(.*list\\.csv:8\\): treated as a class, .* delete the row$`, 'm'),
    );
  }
  const { warnings } = await index(context, listed(['cat', 'none', 'nat', '#1', '#cats', 'C#', 'Nanna', 'wow!']));
  assert.deepEqual(ofLabels(warnings), []);
});

test('a folder named like a missing value, such as #REF! or None, is read as a class with a warning', async (context) => {
  const names = ['#REF!', 'None', 'cat'];
  const files = names.flatMap((name) => [0, 1, 2].map((i) => [`set/${name}/${i}.png`, name + i]));
  const { manifest, warnings } = await index(context, Object.fromEntries(files), { source: 'file:set' });
  assert.deepEqual(manifest.classes, names);
  assert.match(warnings.join('\n'), /^"#REF!" \(.*0\.png\), "None" \(.*0\.png\): treated as a class/m);
});

test('the labels "1" and "1.0" are refused as two spellings of one class', async (context) => {
  await assert.rejects(index(context, listed(['1', '1.0', '2'])), { code: 'DataInvalid', message: /"1" and "1\.0"/ });
  assert.deepEqual(ofLabels((await index(context, listed(['a', 'A', 'b', '1', '01']))).warnings), []);
});

test('regression labels with thousands separators give the same dataset as plain numbers', async (context) => {
  const labels = 'numbers';
  const typed = ['90', '450', '720', '990', '1080', '2460'];
  const plain = await index(context, listed(typed), { labels });
  const dotted = listed(
    typed.map((label) => label.replace(/^(\d)(?=\d{3}$)/, '$1.')),
    ';',
  );
  assert.deepEqual((await index(context, dotted, { labels })).manifest, plain.manifest);
  const typo = await index(context, listed([...Array.from({ length: 12 }, (_, i) => String(i)), '1e9']), { labels });
  assert.match(typo.warnings.join(), /^1e9 \(.*list\.csv:38\): outlier/);
});
