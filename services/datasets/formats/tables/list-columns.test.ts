import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import { clips } from '@thaw/common/modalities/clips/clips.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { Listed } from '../../sample-list.ts';
import { readCsvList } from './csv-list.ts';

interface Wishes {
  readonly columns?: ColumnNames;
  readonly mayLackNamed?: boolean;
  /** Length of every file; by default none tells it. */
  readonly seconds?: number;
}

async function read(context: TestContext, text: string, { seconds, ...wishes }: Wishes = {}): Promise<Listed> {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'list.csv': text });
  const of: SampleFiles = { ...clips, secondsOf: async () => seconds ?? null };
  return readCsvList(path.join(folder, 'list.csv'), 'spec.data.source', { of, ...wishes });
}

const listed = ({ samples }: Listed): unknown[] => Array.from(samples, ({ id, label }) => [id, label]);
const stretches = ({ samples }: Listed): unknown[] => Array.from(samples, ({ stretch }) => stretch);

for (const header of [
  'Path,LABEL',
  'file,class',
  'File Name,Category',
  'video_path,target',
  'url,class_id',
  'clip,Class Name',
]) {
  test(`files and labels in ${header}`, async (context) => {
    const list = await read(context, `${header}\na.mp4,run\nb.mp4,jump\n`);
    assert.deepEqual(listed(list), [
      ['a.mp4', 'run'],
      ['b.mp4', 'jump'],
    ]);
    assert.deepEqual(list.warnings, []);
  });
}

test('of two columns that may be meant, the one that holds files is, and a name before a number', async (context) => {
  const list = await read(context, 'video,file,class_id,class\n17,a.mp4,3,run\n18,b.mp4,4,jump\n');
  assert.deepEqual(listed(list), [
    ['a.mp4', 'run'],
    ['b.mp4', 'jump'],
  ]);
});

test('two labels are refused with the field that chooses, which wins over any name', async (context) => {
  const text = 'file,class,category,label\na.mp4,run,sport,1\nb.mp4,jump,sport,2\n';
  const message =
    /found the columns "class" and "category", either of which may be the label; expected spec\.data\.columns\.label to name/;
  await assert.rejects(read(context, text.replace('category,label', 'category,x')), { code: 'DataInvalid', message });
  const named = await read(context, text, { columns: { label: 'class' } });
  assert.deepEqual(
    Array.from(named.samples, ({ label }) => label),
    ['run', 'jump'],
  );
  await assert.rejects(read(context, text, { columns: { label: 'klass' } }), {
    message: /expected a column "klass"; is "class"/,
  });
});

test('names from another list are used where they are there', async (context) => {
  const wishes = { columns: { path: 'clip', label: 'kind' }, mayLackNamed: true };
  const own = 'kind,class,clip\nrun,1,a.mp4\n';
  assert.deepEqual(listed(await read(context, own, wishes)), [['a.mp4', 'run']]);
  assert.deepEqual(listed(await read(context, 'path,label\na.mp4,run\n', wishes)), [['a.mp4', 'run']]);
  await assert.rejects(read(context, 'a,b\na.mp4,run\n', wishes), {
    code: 'DataInvalid',
    message: /found columns a, b/,
  });
});

for (const [start, end] of [
  ['start', 'end'],
  ['Start', 'stop'],
  ['start_time', 'end_time'],
  ['time_start', 'time_end'],
  ['Start (s)', 'End (s)'],
  ['t_start', 't_end'],
  ['begin', 'stop'],
  ['start_sec', 'end_seconds'],
]) {
  test(`stretches from ${start} to ${end}`, async (context) => {
    const list = await read(context, `path,label,${start},${end}\na.mp4,run,0,1.5\na.mp4,jump,0:01:02.5,\n`);
    assert.deepEqual(stretches(list), [{ start: 0, end: 1.5 }, { start: 62.5 }]);
    assert.deepEqual(
      Array.from(list.samples, ({ id, group }) => [id, group]),
      [
        ['a.mp4 0-1.5', 'a.mp4'],
        ['a.mp4 62.5-', 'a.mp4'],
      ],
    );
  });
}

test('files that were cut out at the listed times are taken whole', async (context) => {
  const text = 'path,label,time_start,time_end\na.mp4,run,20,30\nb.mp4,jump,3,13\n';
  assert.deepEqual(stretches(await read(context, text, { seconds: 60 })), [
    { start: 20, end: 30 },
    { start: 3, end: 13 },
  ]);
  for (const [seconds, why] of [
    [
      10,
      /samples are whole files, in spite of the times in "time_start" and "time_end", because .* cut already; data\.columns/,
    ],
    [undefined, /because no file tells its length; data\.columns: \{start: "time_start", end: "time_end"\}/],
  ] as const) {
    const { samples, warnings } = await read(context, text, seconds === undefined ? {} : { seconds });
    assert.deepEqual([samples.stretches, warnings.length], [undefined, 1]);
    assert.match(warnings[0] ?? '', why);
  }
  const named = await read(context, text, { columns: { start: 'time_start', end: 'time_end' }, seconds: 10 });
  assert.equal(named.samples.stretches?.length, 4);
});

for (const [what, text, message] of [
  [
    'times in pictures',
    'path,label,start_frame,end_frame\na.mp4,run,0,20\n',
    /"start_frame" and "end_frame" cannot be read/,
  ],
  [
    'minutes or hours',
    'path,label,start_time,end_time\na.mp4,run,0:10,0:20\n',
    /"start_time" \(with "0:10"\) and "end_time"/,
  ],
  [
    'a column of sets',
    'path,label,subset\na.mp4,run,train\n',
    /"subset" names sets .* data\.columns: \{split: "subset"\}/,
  ],
] as const) {
  test(`a warning names ${what}`, async (context) => {
    const { samples, warnings } = await read(context, text);
    assert.deepEqual([samples.stretches, warnings.length], [undefined, 1]);
    assert.match(warnings[0] ?? '', message);
  });
}

test('an empty start is refused by the name of its column', async (context) => {
  await assert.rejects(read(context, 'path,label,begin,end\na.mp4,run,,2\n'), {
    message: /list\.csv:2: column "begin" is empty; expected a value in every row/,
  });
});

test('a file that is there twice for times that cannot be read is refused with them', async (context) => {
  await assert.rejects(read(context, 'path,label,start_frame,end_frame\na.mp4,run,0,20\na.mp4,run,20,40\n'), {
    message: /list\.csv:3: the id "a\.mp4" is also on line 2; samples are whole files, because "start_frame" and/,
  });
});
