import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { ListedSample } from '../../sample-list.ts';
import type { TableReadOptions } from './list-rows.ts';
import { readSampleTable } from './sample-table.ts';

async function listed(
  context: TestContext,
  text: string,
  group?: string,
  of: SampleFiles = imageModality,
): Promise<{ folder: string; samples: ListedSample[] }> {
  const folder = await folderWith(context, { 'set.csv': text });
  const list = await readSampleTable(path.join(folder, 'set.csv'), 'spec.data.source', { of, group });
  return { folder, samples: [...list.samples] };
}

test('relative sample paths are resolved against the folder of the CSV file', async (context) => {
  const { folder, samples } = await listed(context, 'path,label\nimages/1.png,cat\n/data/2.png,dog\n');
  assert.deepEqual(samples, [
    { id: 'images/1.png', file: path.join(folder, 'images/1.png'), label: 'cat' },
    { id: '/data/2.png', file: '/data/2.png', label: 'dog' },
  ]);
});

test("a sample's id, split and group are read from the corresponding CSV columns", async (context) => {
  const { samples } = await listed(
    context,
    'split,patient,label,id,path,other\ntest,p1,cat,one,1.png,x\ntrain,p2,dog,two,2.png,\n',
    'patient',
  );
  assert.deepEqual(
    samples.map(({ id, label, group, set }) => [id, label, group, set]),
    [
      ['one', 'cat', 'p1', 'test'],
      ['two', 'dog', 'p2', 'train'],
    ],
  );
});

test('a CSV file with a BOM, CRLF, quoted values and blank lines is parsed correctly', async (context) => {
  const text = '\uFEFFpath,label\r\n"a, ""b"".png",cat\r\n\r\n  c.png , dog \r\n';
  assert.deepEqual(
    (await listed(context, text)).samples.map(({ id, label }) => [id, label]),
    [
      ['a, "b".png', 'cat'],
      ['c.png', 'dog'],
    ],
  );
});

test('comment rows at the end of a CSV file do not change how its columns are interpreted', async (context) => {
  const remarks = ',,,,,checked\n,,,,,twice\n';
  const sets = 'path,label,Split,a,b,note\n1.png,cat,train,,,\n2.png,dog,test,,,\n';
  const inSets = await listed(context, sets + remarks);
  assert.deepEqual(
    inSets.samples.map(({ set }) => set),
    ['train', 'test'],
  );
  // Times in the source video of a trimmed clip are not time ranges, unless a file is listed twice.
  const times = 'path,label,begin_time,end_time,a,note\n1.mp4,run,5,9,,\n2.mp4,jump,2,4,,\n';
  const cut = await listed(context, `${times},,3,4,,checked\n,,5,6,,twice\n`, undefined, clipModality);
  assert.deepEqual(
    cut.samples.map(({ timeRange }) => timeRange),
    [undefined, undefined],
  );
});

const refused: readonly (readonly [what: string, text: string, message: RegExp, group?: string])[] = [
  ['being empty', '', /set\.csv: .*is empty/],
  ['containing only whitespace', ' \r\n\n', /set\.csv: .*only whitespace/],
  ['having only a header', 'path,label\n', /^spec\.data\.source: .*set\.csv .*no row below/],
  ['a missing label column', 'path,lable\n1.png,cat\n', /columns path, lable; .*"label"; .*"lable"$/],
  ['a missing group column', 'path,label\n1.png,cat\n', /expected a column "patient"/, 'patient'],
  ['a duplicate column', 'path,label,path\n1.png,cat,2.png\n', /found the column "path" twice/],
  [
    'empty labels, which are all reported together',
    'path,label\n1.png,cat\n2.png,\n3.png,\n4.png,\n',
    /set\.csv:3: column "label" is empty; .*line 4, 5\)$/,
  ],
  ['an empty group', 'path,label,patient\n1.png,cat,\n', /set\.csv:2: column "patient" is empty/, 'patient'],
  ['an empty id', 'path,label,id\n1.png,cat,x\n2.png,cat,\n', /set\.csv:3: column "id" is empty/],
  [
    'a split column with empty cells',
    'path,label,split\n1.png,cat,train\n2.png,cat,\n',
    /set\.csv:3: column "split" is empty/,
  ],
  [
    'an unknown split',
    'path,label,split\n1.png,cat,soon\n',
    /set\.csv:2: split: found "soon"; expected train, validation, test/,
  ],
  [
    'one file with two labels',
    'path,label\n1.png,cat\n./1.png,dog\n',
    /set\.csv:2: ".*1\.png" is also on line 3, .*"dog"/,
  ],
  ['a short row', 'path,label\n1.png,cat\n2.png\n', /set\.csv:3: found 1 value; expected 2, /],
  [
    'an unclosed quote in the last row',
    'path,label\n1.png,cat\n"2, b.png,cat\n',
    /set\.csv:3: found 3 values; expected 2/,
  ],
  [
    'a group in two splits',
    'path,label,split,patient\n1.png,cat,train,p\n2.png,cat,test,p\n',
    /set\.csv:3: group "p" .*test .*train /,
    'patient',
  ],
];

for (const [what, text, message, group] of refused) {
  test(`a table is rejected for ${what}`, async (context) => {
    await assert.rejects(listed(context, text, group), { code: 'DataInvalid', message });
  });
}

test('a listed file name may omit its extension if exactly one file matches', async (context) => {
  const folder = await temporaryFolder(context);
  const files = { 'in/a.png': 'a', 'in/a.txt': 'notes', 'in/b.png': 'b', 'in/b.jpg': 'b', 'in/c.1.png': 'c' };
  await writeFiles(folder, { ...files, 'set.csv': 'path,label\nin/a,cat\nin/b,dog\nin/c.1,cat\n' });
  const { samples } = await readSampleTable(path.join(folder, 'set.csv'), 'spec.data.source', {
    of: imageModality,
    mayMiss: true,
  });
  assert.deepEqual(
    Array.from(samples, ({ id, file }) => [id, path.relative(folder, file)]),
    [
      ['in/a', 'in/a.png'],
      ['in/c.1', 'in/c.1.png'],
    ],
  );
  assert.deepEqual(samples.missing, ['in/b']);
});

test('a CSV that is missing is rejected', async (context) => {
  const folder = await temporaryFolder(context);
  await assert.rejects(readSampleTable(path.join(folder, 'no.csv'), 'spec.data.source', { of: imageModality }), {
    code: 'SourceNotFound',
    message: /^spec\.data\.source: .*no\.csv cannot be read$/,
  });
});

test('reading 100,000 rows takes at most a few seconds of CPU time', async (context) => {
  const rows = Array.from({ length: 100_000 }, (_, i) => `images/${i}.png,class${i % 100}`);
  const before = process.cpuUsage();
  const { samples } = await listed(context, `path,label\n${rows.join('\n')}\n`);
  assert.equal(samples.length, 100_000);
  const { user, system } = process.cpuUsage(before);
  assert.ok(user + system < 10e6, `${(user + system) / 1e6} s`);
});

test('each time range in a video table becomes a sample, and samples of one video form one split group', async (context) => {
  const text = 'path,start,end,label\na b.mp4,0,2.5,run\na b.mp4,2.5,4,jump\nc.mp4,1,2,run\n';
  const { samples } = await listed(context, text, undefined, clipModality);
  assert.deepEqual(
    samples.map(({ id, group, timeRange }) => [id, group, timeRange]),
    [
      ['a b.mp4 0-2.5', 'a b.mp4', { start: 0, end: 2.5 }],
      ['a b.mp4 2.5-4', 'a b.mp4', { start: 2.5, end: 4 }],
      ['c.mp4 1-2', 'c.mp4', { start: 1, end: 2 }],
    ],
  );
  const { samples: ofImages } = await listed(context, 'path,label,start,end\na.png,cat,monday,friday\n');
  assert.equal(ofImages[0]?.timeRange, undefined);
});

for (const [what, text, message] of [
  [
    'a start column without an end column',
    'path,label,start\na.mp4,run,1\n',
    /found a column "start" without "end"; expected both, or none/,
  ],
  [
    'a reversed time range',
    'path,label,start,end\na.mp4,run,3,1\n',
    /:2: invalid time range from "3" to "1"; expected seconds/,
  ],
  [
    'a time of day',
    'path,label,start,end\na.mp4,run,1:01 PM,1:02 PM\n',
    /:2: invalid time range from "1:01 PM" to "1:02 PM"/,
  ],
  [
    'a time range listed with two labels',
    'path,label,start,end\na.mp4,run,1,2\na.mp4,jump,1,2\n',
    /:2: "a.mp4 1-2" is also on line 3, .*"jump"/,
  ],
] as const) {
  test(`a video table is rejected for ${what}`, async (context) => {
    await assert.rejects(listed(context, text, undefined, clipModality), { code: 'DataInvalid', message });
  });
}

for (const [what, text] of [
  ['a path and a label in each line', 'a b.mp4 run\n\nsub/c,d.mp4 jump\n'],
  ['comma-separated lines without a header', 'a b.mp4,run\nsub/c,d.mp4, jump'],
  ['JSON lines', '{"label": "run", "path": "a b.mp4", "fps": 25}\n{"path": "sub/c,d.mp4", "label": "jump"}\n'],
  [
    'a JSON array of objects',
    '[\n{"path": "a b.mp4", "label": "run", "parts": [{"at": 1}, "]}"]},\n{"path": "sub/c,d.mp4", "label": "jump"}]\n',
  ],
  [
    'multi-line JSON objects',
    '{\n  "path": "a b.mp4",\n  "label": "run"\n}\n{\n  "path": "sub/c,d.mp4", "label": "jump"}\n',
  ],
] as const) {
  test(`a video table is read from ${what}`, async (context) => {
    const { samples } = await listed(context, text, undefined, clipModality);
    assert.deepEqual(
      samples.map(({ id, label }) => [id, label]),
      [
        ['a b.mp4', 'run'],
        ['sub/c,d.mp4', 'jump'],
      ],
    );
  });
}

test('a video list is rejected if a line has no label or contains invalid JSON', async (context) => {
  await assert.rejects(listed(context, 'a.mp4 1\nb.mp4\n', undefined, clipModality), {
    message: /set\.csv:2: found "b\.mp4"; .*label$/,
  });
  await assert.rejects(listed(context, '{"path": "a.mp4", "label": 1}\n{"path"\n', undefined, clipModality), {
    message: /set\.csv:2: found \{"path", .*not a sample \(.*\)/,
  });
});

for (const [what, text, message] of [
  ['a truncated array', '[\n{"path": "a.mp4", "label": 1},\n{"path": "b.mp4"', /set\.csv:3: .*truncated/],
  [
    'an array of strings',
    '["a.mp4", "b.mp4"]',
    /set\.csv:1: found "a\.mp4", .*not a sample; expected an array of objects/,
  ],
  ['an empty array', '[]', /set\.csv: found an empty array; expected an array of objects/],
  [
    'an object instead of an array',
    '{"a": {"label": "run"},\n "b": {"label": "jump"}}',
    /found \{"a": .*…, .*not a sample; expected an array of objects/,
  ],
  [
    'an array of objects without paths',
    '[{"id": "1", "label": "cutting a fish"}]',
    /found columns id, label; expected a column "path"/,
  ],
] as const) {
  test(`JSON input is rejected: ${what}`, async (context) => {
    await assert.rejects(listed(context, text, undefined, clipModality), { code: 'DataInvalid', message });
  });
}

test('if table rows share an ID, their file paths are used as the sample IDs', async (context) => {
  const named = async (text: string, of: SampleFiles) =>
    (await listed(context, text, undefined, of)).samples.map(({ id, likelyGroup }) => `${id} of ${likelyGroup}`);
  assert.deepEqual(await named('id,path,label\n7,in/a.png,cat\n7,b.png,dog\n', imageModality), [
    'in/a.png of 7',
    'b.png of 7',
  ]);
  assert.deepEqual(await named('id,path,label,start,end\n7,a.mp4,run,0,2\n7,a.mp4,run,2,\n', clipModality), [
    'a.mp4 0-2 of 7',
    'a.mp4 2- of 7',
  ]);
});

test('duplicate IDs in a table do not prevent the reporting of missing files and unlabeled rows', async (context) => {
  const folder = await temporaryFolder(context);
  const list = 'id,path,label\n7,a.png,cat\n7,b.png,dog\n8,gone.png,cat\n9,c.png,\n';
  await writeFiles(folder, { 'a.png': '', 'b.png': '', 'set.csv': list });
  const { samples } = await readSampleTable(path.join(folder, 'set.csv'), 'data', { of: imageModality, mayMiss: true });
  assert.deepEqual(
    [samples.groupColumn, samples.missing, samples.lacking],
    ['id', ['8'], [{ id: '9', column: 'label', line: 5 }]],
  );
});

test('a table without any labeled row is rejected', async (context) => {
  await assert.rejects(listed(context, '{"path": "a.png", "label": []}'), /set\.csv .*no row with a label$/);
  const names = Array.from({ length: 23 }, (_, i) => `c${i}`).join(',');
  await assert.rejects(
    listed(context, `${names}\n${names}x\n`),
    /found columns c0, .*, c19 and 3 more; expected a column "path"/,
  );
});

test('a table with an end column but no start column is rejected', async (context) => {
  await assert.rejects(
    listed(context, 'path,label,end\na.mp4,run,1\n', undefined, clipModality),
    /found a column "end" without "start"/,
  );
  await assert.rejects(
    listed(context, '[\n{"path": "a.png", "label": 1},\n\n7]'),
    /set\.csv:4: found 7, .*not a sample;/,
  );
});

/** Reads a table next to these other files. */
async function readBeside(
  context: TestContext,
  files: Readonly<Record<string, string | Buffer>>,
  options: Partial<TableReadOptions> = {},
  field = 'spec.data.source',
) {
  const folder = await folderWith(context, files);
  return readSampleTable(path.join(folder, 'set.csv'), field, { of: imageModality, ...options });
}

test('a table with no usable rows still gets a report of its missing files and empty cells', async (context) => {
  const { samples } = await readBeside(context, { 'set.csv': 'path,label\ngone.png,cat\n,dog\n' }, { mayMiss: true });
  assert.deepEqual([samples.missing, samples.lacking], [['gone.png'], [{ id: 'set.csv:3', column: 'path', line: 3 }]]);
});

test('a Windows-style path in a table is resolved to its file', async (context) => {
  const { samples } = await readBeside(context, { 'set.csv': 'id,path,label\n7,in\\a.png,cat\n', 'in/A.png': '' });
  assert.deepEqual(
    Array.from(samples, ({ id, file }) => [id, file.split(path.sep).slice(-2)]),
    [['7', ['in', 'A.png']]],
  );
});

test('the error for an array in the label column suggests a multi-label task', async (context) => {
  for (const [fields, message] of [
    [{ label: ['a', 'b'] }, /one value; .*imageTagging/],
    [{ label: { a: 1 } }, /"label" contains an object with a; expected one value$/],
    [{ path: ['a.png', 'b.png'] }, /"path" contains a list of 2 values .*; expected one value$/],
  ] as const)
    await assert.rejects(listed(context, JSON.stringify({ path: 'a.png', label: 'a', ...fields })), { message });
});

test('the table reader checks the durations of local videos, but not of remote videos', async (context) => {
  const list = 'path,label,time_start,time_end\na.mp4,run,1,2\n';
  const asked: string[] = [];
  const of = { ...clipModality, secondsOf: async (file: unknown) => asked.push(path.basename(String(file))) };
  await readBeside(context, { 'set.csv': list, 'A.MP4': '' }, { of });
  await readBeside(context, {}, { of, remote: { bytes: Buffer.from(list), root: 'there' } });
  assert.deepEqual(asked, ['A.MP4']);
});

test("a patient column is automatically used for grouped splitting in a job's main dataset", async (context) => {
  const files = {
    'set.csv': ['path,label,patient', ...Array.from({ length: 12 }, (_, i) => `${i}.png,${i % 2},${i >> 2}`)].join(
      '\n',
    ),
  };
  const groupIn = async (field: string) => (await readBeside(context, files, {}, field)).samples.groupColumn;
  assert.deepEqual([await groupIn('spec.data.source'), await groupIn('DATA')], ['patient', undefined]);
  assert.equal((await readBeside(context, files, { group: 'path' })).samples.groupColumn, undefined);
  await assert.rejects(readBeside(context, { 'set.csv': Buffer.from('path,label\né.png,cat', 'latin1') }, {}, 'DATA'), {
    message: /set\.csv: .*in Excel.* as UTF-8$/,
  });
});

test('a note above a table is not a header, even if it contains the word "label"', async (context) => {
  const { samples } = await readBeside(
    context,
    { 'set.csv': 'Pets\nlabel,what it is\ntext|label\nHi|ham' },
    { of: textModality },
  );
  assert.deepEqual(
    Array.from(samples, ({ id, label }) => [id, label]),
    [['set.csv:4', 'ham']],
  );
});

test('table rows between two stray quotation marks stay separate', async (context) => {
  const files = { 'set.csv': 'text\tlabel\n"Go\tham\naway"\tspam' };
  assert.deepEqual((await readBeside(context, files, { of: textModality })).samples.labels, ['ham', 'spam']);
});

test('an unsupported space-separated video list is rejected with a description of the format found', async (context) => {
  for (const [line, message] of [
    [' a.mp4 1 3 ', /found "a\.mp4 1 3", a path with 2 labels;/],
    [' run/a 60 0 ', /found "run\/a 60 0", .*folder of frames; .* a\.mp4 run/],
    ['a.mp4 1 run', /found columns a\.mp4 1 run; expected a column "path"/],
  ] as const)
    await assert.rejects(listed(context, line, undefined, clipModality), { message });
});
