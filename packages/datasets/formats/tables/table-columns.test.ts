import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { SampleListing } from '../../sample-list.ts';
import { readTable } from '../../testing/read-table.ts';

interface Options {
  readonly columns?: ColumnNames;
  readonly mayLackNamed?: boolean;
  /** Duration of every file; unknown by default. */
  readonly seconds?: number;
}

async function read(context: TestContext, text: string, { seconds, ...wishes }: Options = {}): Promise<SampleListing> {
  const folder = await folderWith(context, { 'list.csv': text });
  const of: SampleFiles = { ...clipModality, secondsOf: async () => seconds ?? null };
  return readTable(path.join(folder, 'list.csv'), 'spec.data.source', { of, ...wishes });
}

const listed = ({ samples }: SampleListing): unknown[] => Array.from(samples, ({ id, label }) => [id, label]);
const timeRanges = ({ samples }: SampleListing): unknown[] => Array.from(samples, ({ timeRange }) => timeRange);

for (const header of [
  'Path,LABEL',
  'file,class',
  'File Name,Category',
  'video_path,target',
  'url,class_id',
  'clip,Class Name',
]) {
  test(`the file and label columns are detected in the header ${header}`, async (context) => {
    const list = await read(context, `${header}\na.mp4,run\nb.mp4,jump\n`);
    assert.deepEqual(listed(list), [
      ['a.mp4', 'run'],
      ['b.mp4', 'jump'],
    ]);
    assert.deepEqual(list.warnings, []);
  });
}

test('columns of file names and class names are preferred over columns of numeric ids', async (context) => {
  const list = await read(context, 'video,file,class_id,class\n17,a.mp4,3,run\n18,b.mp4,4,jump\n');
  assert.deepEqual(listed(list), [
    ['a.mp4', 'run'],
    ['b.mp4', 'jump'],
  ]);
});

test('two label columns are rejected, unless the job chooses one', async (context) => {
  const text = 'file,class,category,label\na.mp4,run,sport,1\nb.mp4,jump,sport,2\n';
  const message = /"class" and "category".*spec\.data\.columns\.label/;
  await assert.rejects(read(context, text.replace('category,label', 'category,x')), { code: 'DataInvalid', message });
  const named = await read(context, text, { columns: { label: 'class' } });
  assert.deepEqual(
    Array.from(named.samples, ({ label }) => label),
    ['run', 'jump'],
  );
  await assert.rejects(read(context, text, { columns: { label: 'klass' } }), {
    message: /column "klass"; .*"class"/,
  });
});

test('columns named path and label can serve as a fallback if a table lacks the configured columns', async (context) => {
  const options = { columns: { path: 'clip', label: 'kind' }, mayLackNamed: true };
  const own = 'kind,class,clip\nrun,1,a.mp4\n';
  assert.deepEqual(listed(await read(context, own, options)), [['a.mp4', 'run']]);
  assert.deepEqual(listed(await read(context, 'path,label\na.mp4,run\n', options)), [['a.mp4', 'run']]);
  await assert.rejects(read(context, 'a,b\na.mp4,run\n', options), {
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
  test(`time ranges are read from the columns ${start} and ${end}`, async (context) => {
    const list = await read(context, `path,label,${start},${end}\na.mp4,run,0,1.5\na.mp4,jump,0:01:02.5,\n`);
    assert.deepEqual(timeRanges(list), [{ start: 0, end: 1.5 }, { start: 62.5 }]);
    assert.deepEqual(
      Array.from(list.samples, ({ id, group }) => [id, group]),
      [
        ['a.mp4 0-1.5', 'a.mp4'],
        ['a.mp4 62.5-', 'a.mp4'],
      ],
    );
  });
}

test("a table's time ranges are ignored with a warning if the videos are already trimmed to them", async (context) => {
  const text = 'path,label,time_start,time_end\na.mp4,run,20,30\nb.mp4,jump,3,13\n';
  assert.deepEqual(timeRanges(await read(context, text, { seconds: 60 })), [
    { start: 20, end: 30 },
    { start: 3, end: 13 },
  ]);
  for (const [seconds, why] of [
    [10, /whole files.*"time_start" and "time_end".*trimmed.*data\.columns/],
    [undefined, /duration; .*data\.columns: \{start: "time_start", end: "time_end"\}/],
  ] as const) {
    const { samples, warnings } = await read(context, text, seconds === undefined ? {} : { seconds });
    assert.deepEqual([samples.timeRanges, warnings.length], [undefined, 1]);
    assert.match(warnings[0] ?? '', why);
  }
  const named = await read(context, text, { columns: { start: 'time_start', end: 'time_end' }, seconds: 10 });
  assert.equal(named.samples.timeRanges?.length, 4);
});

for (const [what, text, message] of [
  [
    'times in frames',
    'path,label,start_frame,end_frame\na.mp4,run,0,20\n',
    /"start_frame" and "end_frame" cannot be read/,
  ],
  [
    'timecodes',
    'path,label,start_time,end_time\na.mp4,run,0:00:10:05,0:00:20:00\n',
    /"start_time" \(with "0:00:10:05"\) and "end_time".* timecode ends in a frame number/,
  ],
  ['a split column', 'path,label,subset\na.mp4,run,train\n', /"subset".* data\.columns: \{split: "subset"\}/],
] as const) {
  test(`a warning names the unused columns of a table with ${what}`, async (context) => {
    const { samples, warnings } = await read(context, text);
    assert.deepEqual([samples.timeRanges, warnings.length], [undefined, 1]);
    assert.match(warnings[0] ?? '', message);
  });
}

test('a row with an empty start time is rejected, naming the start time column', async (context) => {
  await assert.rejects(read(context, 'path,label,begin,end\na.mp4,run,,2\n'), {
    message: /list\.csv:2: column "begin" is empty/,
  });
});

test('the error for a video listed twice points out that its start_frame column is not used', async (context) => {
  await assert.rejects(read(context, 'path,label,start_frame,end_frame\na.mp4,run,0,20\na.mp4,run,20,40\n'), {
    message: /list\.csv:3: .*"a\.mp4" .*line 2, .*whole files.*"start_frame"/,
  });
});
