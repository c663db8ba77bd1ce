// Column detection from headers, and the errors if no column matches.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { goldenFile } from '../../../../test/support/golden.ts';
import type { TableColumns } from './column-names.ts';
import { type ColumnOptions, findColumns } from './table-columns.ts';

const golden = goldenFile(import.meta.url);

/** `table`: a header and rows, with a line end between them and a bar between their values. */
function columnsOf(table: string, options: Partial<ColumnOptions> = {}): TableColumns {
  const [header = [], ...rows] = table.split('\n').map((line) => line.split('|'));
  const list = { header, rows: rows.map((values, i) => ({ values, line: i + 2 })) };
  return findColumns(list, { file: 'a.csv', field: 'spec.data.source', of: clipModality, ...options });
}

const ofTexts = { of: textModality };
const unlabeled = { of: textModality, hasLabels: false };
const sentences = 'It is raining today|The sun has gone';

const taken: readonly (readonly [
  what: string,
  table: string,
  wishes: Partial<ColumnOptions>,
  found: Partial<TableColumns>,
])[] = [
  ['grouping by "path" uses the file column', 'label|file', { group: 'path' }, { group: 1 }],
  ['a named split column is used', 'path|label|split|Part', { named: { split: 'PART' } }, { split: 3 }],
  ['a "Split" with other values is not a split column', 'path|label|Split\na|b|1', {}, { split: undefined }],
  ['a numeric fold column causes no warning', 'path|label|fold\na|b|1', {}, { warnings: [] }],
  [
    'split names in a table that is not split cause no warning',
    'path|label|subset\na|b|test',
    { field: 'DATA' },
    { warnings: [] },
  ],
  [
    'unlabeled texts are not read as a pair',
    `question|sentence\n${sentences}`,
    unlabeled,
    { path: 1, textPair: undefined, warnings: [] },
  ],
  [
    'a named column of files wins over texts',
    'text|text_pair|name|label',
    { ...ofTexts, named: { path: 'name' } },
    { path: 2, hasInlineSamples: false },
  ],
  [
    'a column with files wins over a title',
    'file|title|label\na.txt|Rain|b',
    ofTexts,
    { path: 0, hasInlineSamples: false },
  ],
  [
    'a start column in seconds wins over one with clock times',
    'path|label|start_time|begin|stop\na|b|0:10|1|2',
    {},
    { timeRange: { start: 3, end: 4, isCertain: false } },
  ],
  [
    'the end column next to a "start" column is used whatever its values',
    'path|label|start|stop\na|b|1|x',
    {},
    { timeRange: { start: 2, end: 3, isCertain: true } },
  ],
  ['an "ID" column next to path and label is not used as the sample id', 'path|label|ID', {}, { id: undefined }],
  ['an "ID" column is the sample id if the label column has another name', 'path|class|ID', {}, { id: 2 }],
  ['a class column wins over a score column as the label', 'path|score|rating|class', {}, { label: 3 }],
  [
    'other split columns next to a "split" cause no warning',
    'path|label|split|subset\na|b|test|test',
    {},
    { split: 2, warnings: [] },
  ],
  [
    'text columns next to a file column cause no warning',
    `path|label|note|remark\na|b|${sentences}`,
    {},
    { warnings: [] },
  ],
  [
    'text columns in a video table are not a text pair',
    'path|label|question|answer',
    {},
    { path: 0, textPair: undefined },
  ],
  [
    'a file column wins over a text pair',
    'file|question|answer|label\na.txt|b|c|d',
    ofTexts,
    { path: 0, textPair: undefined },
  ],
  ['a "text" column wins over a text pair', 'question|answer|text|label', ofTexts, { path: 2, textPair: undefined }],
  [
    'a "text" column wins over a file column',
    'file|text|label\na.txt|b|c',
    ofTexts,
    { path: 1, hasInlineSamples: true },
  ],
  [
    'the text column that the job names wins over a "text" column',
    'text|mine|label',
    { ...ofTexts, named: { text: 'mine' } },
    { path: 1 },
  ],
  [
    'the text column that the job names replaces the first text of a pair',
    'premise|hypothesis|mine|label',
    { ...ofTexts, named: { text: 'mine', textPair: 'hypothesis' } },
    { path: 2, textPair: 1 },
  ],
  [
    'a text pair causes no warning when the table is read without a job',
    'premise|hypothesis|label',
    { ...ofTexts, field: 'DATA' },
    { textPair: 1, warnings: [] },
  ],
  [
    'the time columns that the job names win over those with common names',
    'path|label|to|from|begin|stop',
    { named: { start: 'from', end: 'to' } },
    { timeRange: { start: 3, end: 2, isCertain: true } },
  ],
];

for (const [what, table, options, found] of taken) {
  test(what, () => {
    const columns = columnsOf(table, options);
    assert.deepEqual(columns, { ...columns, ...found });
  });
}

test('a start column without an end column causes a warning', () => {
  assert.match(columnsOf('path|label|begin\na|b|1').warnings.join(), /whole files.*"begin"/);
});

test('path, label, text and group columns are recognized by the names that common datasets use', () => {
  const known = {
    path: 'files filepath filepaths relative_path rel_path image images img image_file image_name image_path img_path picture photo video videos video_file video_name clip_name clip_path link uri',
    label:
      'labels label_name classes class_label tag action activity label_id label_index class_index category_id target_id y sentiment intent topic emotion genre language stars rating is_duplicate score similarity',
    text: 'texts content contents body sentence sentences review review_text document article message comment tweet utterance question title headline description',
    group: 'group groups group_id group_name',
  };
  for (const name of known.path.split(' ')) assert.equal(columnsOf(`label|${name}`).path, 1, name);
  for (const name of known.label.split(' ')) assert.equal(columnsOf(`path|${name}`).label, 1, name);
  for (const name of known.text.split(' ')) assert.equal(columnsOf(`label|${name}`, ofTexts).path, 1, name);
  for (const name of known.group.split(' ')) assert.equal(columnsOf(`path|label|${name}`).likelyGroup, 2, name);
  const pairs =
    'text_a|text_b text1|text2 sentence_a|sentence_b question1|question2 question|answer query|passage query|document claim|evidence';
  for (const pair of pairs.split(' ')) assert.equal(columnsOf(`${pair}|label`, ofTexts).textPair, 1, pair);
});

test('a missing or ambiguous column is rejected with a specific remedy', () => {
  const [twenty, long] = [Array.from({ length: 20 }, (_, i) => `c${i}`), 'x'.repeat(60)];
  for (const [title, table, options] of [
    ['a name with a comma', 'path|a,b', {}],
    ['the longest name', `label|${long}`, ofTexts],
    ['a name that is too long', `${long}x`, {}],
    ['a file name', 'A.MP4', {}],
    ['no header', 'a.mp4|run', {}],
    ['twenty columns', twenty.join('|'), {}],
    ['a typo', 'path|lable', {}],
    ['outside a job', 'path', { field: 'DATA' }],
    ['a name from another table', 'path', { named: { label: 'kind' }, mayLackNamed: true }],
    ['no group column', 'path|label', { group: 'owner' }],
    ['two label columns', 'path|class|tag', { field: 'DATA' }],
    ['two group columns', 'path|label|groups|group_id', {}],
  ] as const)
    assert.throws(
      () => columnsOf(table, options),
      ({ code, message }: NodeJS.ErrnoException) => {
        golden(title, message);
        return code === 'DataInvalid';
      },
    );
});

test('time columns are recognized by the names that common datasets use', () => {
  const times =
    'start_timestamp|end_timestamp begin_time|stop_time segment_start|segment_end clip_start|clip_end begin|stop_timestamp';
  for (const pair of times.split(' '))
    assert.deepEqual(columnsOf(`path|label|${pair}`).timeRange, { start: 2, end: 3, isCertain: false }, pair);
  const warned = (name: string, value: string): string => columnsOf(`path|label|${name}\na|b|${value}`).warnings.join();
  for (const name of ['start_ms', 'begin_frame', 'end_time_msec', 'stop_milliseconds'])
    assert.match(warned(name, '1'), /time ranges/, name);
});
