import assert from 'node:assert/strict';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { classesIn } from '@thaw/common/labels/annotations.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import type { Modality } from '@thaw/tasks/modalities/modality.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { readTable } from '../../testing/read-table.ts';

interface Wanted {
  readonly of?: Modality;
  readonly columns?: ColumnNames;
  readonly name?: string;
}

/** The labels of each sample by id, and the warnings. */
async function read(context: TestContext, text: string, { of, columns, name = 'list.csv' }: Wanted = {}) {
  const folder = await folderWith(context, { [name]: text });
  const options = { labels: 'tags', of: of ?? (imageModality as unknown as Modality), columns } as const;
  const { samples, warnings, reading } = await readTable(path.join(folder, name), 'spec.data.source', options);
  const { annotationClasses: regionNames } = samples;
  const labels = Array.from(samples, ({ id, regions }) => {
    return [
      id,
      [...classesIn(regions as Uint8Array)]
        .map((label) => regionNames[label])
        .sort()
        .join(' '),
    ] as const;
  });
  return { labels: Object.fromEntries(labels), source: reading.labels ?? '', said: warnings.join('; ') };
}

const expected = { 'a.png': 'jump run', 'b.png': 'run', 'c.png': '' };

describe('multiple labels per sample are read from', () => {
  const forms: readonly (readonly [what: string, text: string, columns?: ColumnNames])[] = [
    ['a pipe-separated cell', 'path,label\na.png,run|jump\nb.png,run\nc.png,\n'],
    ['a cell with semicolons', 'path,label\na.png,run; jump\nb.png,run;\nc.png,\n'],
    ['a cell with commas', 'path,tags\na.png,"run, jump"\nb.png,run\nc.png,\n'],
    ['Python lists, as pandas writes them', `path,label\na.png,"['run', 'jump']"\nb.png,['run']\nc.png,[]\n`],
    ['Label Studio choices', 'image,label\na.png,"{""choices"":[""run"",""jump""]}"\nb.png,run\nc.png,\n'],
    ['a column for each label', 'path,run,jump\na.png,1,1\nb.png,1,0\nc.png,0,0\n'],
    ['columns marked with x', 'file;run;jump;photographer\na.png;x;x;Ada\nb.png;x;;Ada\nc.png;;;Bob\n'],
    ['columns that the job names', 'path,label,run,jump\na.png,1,yes,yes\nb.png,1,yes,no\nc.png,0,no,no\n', { labels: ['run', 'jump'] }], // biome-ignore format: a table
    ['several rows for a file', 'path,label\na.png,run\nb.png,run\na.png,jump\nc.png,\n'],
    [
      'a space-separated cell, if the job sets that separator',
      'path,label\na.png,run jump\nb.png,run\nc.png,\n',
      { separator: ' ' },
    ],
    ['JSON arrays', '{"path": "a.png", "label": ["run", "jump"]}\n{"path": "b.png", "label": ["run"]}\n{"path": "c.png", "label": []}\n'], // biome-ignore format: a table
    ['JSON booleans', '{"path": "a.png", "run": true, "jump": true}\n{"path": "b.png", "run": true, "jump": false}\n{"path": "c.png", "run": false, "jump": false}\n'], // biome-ignore format: a table
  ];
  for (const [what, text, columns] of forms) {
    it(what, async (context) => {
      const { labels } = await read(context, text, columns ? { columns } : {});
      assert.deepEqual(labels, expected);
    });
  }
});

it('rows with the same video and time range are merged into one multi-label sample', async (context) => {
  const rows = ['a.mp4,0,2,run', 'a.mp4,0,2,jump', 'a.mp4,2,4,run', 'a.mp4,0,4,sit', 'a.mp4,3,4,sit'];
  const { labels, said } = await read(context, ['path,start,end,label', ...rows].join('\n'), {
    of: clipModality as unknown as Modality,
  });
  assert.deepEqual(labels, { 'a.mp4 0-2': 'jump run', 'a.mp4 2-4': 'run', 'a.mp4 0-4': 'sit', 'a.mp4 3-4': 'sit' });
  assert.match(said, /merged .* 1 row /);
});

it('a text can get several labels from 0/1 columns or from one row per label', async (context) => {
  const of = textModality as unknown as Modality;
  const flags = await read(context, 'id,text,toxic,insult\n1,you fool,1,1\n2,well done,0,0\n', { of });
  assert.deepEqual(flags.labels, { 1: 'insult toxic', 2: '' });
  assert.match(flags.source, /columns toxic, insult$/);
  const rows = await read(context, 'id,text,label\n1,so good,joy\n1,so good,love\n2,so good,joy\n', { of });
  assert.deepEqual(rows.labels, { 1: 'joy love', 2: 'joy' });
});

it('unannotated Label Studio tasks are skipped, but tasks annotated with no label are kept', async (context) => {
  const task = (image: string, annotations: readonly object[]) => ({ data: { image }, annotations });
  const answer = (...choices: readonly string[]) => [{ from_name: 'does', type: 'choices', value: { choices } }];
  const tasks = [
    task('a.png', [{ result: answer('run', 'jump') }]),
    task('b.png', [{ result: answer('run') }]),
    task('c.png', [{ result: [] }]),
    task('d.png', []),
  ];
  const { labels, said } = await read(context, JSON.stringify(tasks), { name: 'list.json' });
  assert.deepEqual(labels, expected);
  assert.match(said, /1 unlabeled row/);
  assert.match(said, /using 1 row without a label/);
});

describe('a multi-label table is rejected with the error location for', () => {
  const lists: readonly (readonly [what: string, text: string, message: RegExp, columns?: ColumnNames])[] = [
    ['two label separators', 'path,label\na.png,"run, fast|jump"\n', /list\.csv, column "label": found "\|" as in "run, fast\|jump" and ","/],
    ['an uncertain label', 'path,run,jump\na.png,1,1\nb.png,-1,0\n', /list\.csv:3: found "-1" .*"run"/],
    ['a file in two splits', 'path,label,split\na.png,run,train\na.png,jump,test\n', /list\.csv:3: found "test" .*"train" in line 2/],
    ['a spreadsheet error', 'path,label\na.png,run|#N/A\n', /list\.csv:2: .*"#N\/A", a spreadsheet error/],
    ['an object in place of labels', '{"path": "a.png", "label": {"a": "b"}}\n', /list\.csv:1: found an object with a; expected a list of labels/],
    ['a missing label column', 'path,run\na.png,1\n', /columns path, run; .*"fly" .*data\.columns\.labels/, { labels: ['fly'] }],
  ]; // biome-ignore format: a table
  for (const [what, text, message, columns] of lists) {
    it(what, (context) =>
      assert.rejects(read(context, text, columns ? { columns } : {}), { code: 'DataInvalid', message }),
    );
  }
});

it('spaces separate multiple labels only if the labels are numbers', async (context) => {
  assert.deepEqual((await read(context, 'path,label\na.png,3 12\nb.png,3\n')).labels, {
    'a.png': '12 3',
    'b.png': '3',
  });
  const { said } = await read(context, 'path,label\na.png,run fast\nb.png,3\n');
  assert.match(said, /than one label; .*\{separator: " "\}$/);
  assert.match((await read(context, 'path,label\na.png,run\n')).said, /^no sample .*than one label$/);
});

it('a multi-label cell may be a Python list with escaped quotes, or JSON such as {"choices": [...]}', async (context) => {
  assert.deepEqual((await read(context, `path,label\na.png,"['it\\'s', 'b']"\n`)).labels, { 'a.png': "b it's" });
  const choices = '{"path": "a.png", "label": {"choices": ["run", 7]}}';
  assert.deepEqual((await read(context, choices)).labels, { 'a.png': '7 run' });
});

it('rows that list the same file are merged into one multi-label sample, with a notice', async (context) => {
  const again = await read(context, 'path,label\na.png,run\na.png,jump\na.png,fly\n');
  assert.deepEqual(again.labels, { 'a.png': 'fly jump run' });
  assert.match(again.said, /^merged .* 2 rows [^;]*$/);
  const { source } = await read(context, 'path,a,b,c,d,e,f,g\na.png,1,1,1,1,1,1,1\n');
  assert.match(source, /columns a, b, c, d, e and 2 more$/);
});
