// Format-specific details of annotation tools and public datasets.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { labelStudio } from './label-studio.ts';
import { segmentDatabase } from './segment-database.ts';
import { loadSegments } from './testing/load-segments.ts';

const folder = await temporaryFolder({ after });
const videos = ['a.mp4', 'b.mp4', 'v_c.mp4'];
await writeFiles(folder, Object.fromEntries(videos.map((video) => [video, ''])));

async function taken(name: string, content: object | string) {
  await writeFiles(folder, { [name]: typeof content === 'string' ? content : JSON.stringify(content) });
  const of = { ...clipModality, secondsOf: async () => 100 };
  return loadSegments(path.join(folder, name), { of });
}

const range = (start: number, end: number, label = 'run') => {
  return { type: 'timelinelabels', value: { ranges: [{ start, end }], timelinelabels: [label] } };
};

test('Label Studio frame numbers are converted to seconds at a default of 24 fps, with a warning', async () => {
  const { lines, warnings, column } = await taken('export.json', [
    {
      id: 1,
      data: { video: 'https://host/x/a.mp4?token=1' },
      annotations: [{ result: [range(25, 48), range(4800, 4824)] }],
    },
    { id: 2, data: { video: '/data/local-files/?d=b.mp4' }, annotations: [{ result: [] }] },
    { id: 3, data: { video: 'c.mp4' }, annotations: [] },
  ]);
  assert.deepEqual(lines, ['a.mp4 run 1-2', 'b.mp4']);
  assert.match(warnings.join('\n'), / 24 fps.*\nnot used: 1 unannotated row/);
  assert.match(column.misplaced[0]?.id ?? '', /^export\.json:1 \(24 fps\)$/);
});

test('Label Studio video rectangles are not read as segments', async () => {
  const rectangle = { type: 'videorectangle', value: { sequence: [], framesCount: 9, duration: 1, labels: ['hand'] } };
  const copied = { type: 'timelinelabels', value: { ...rectangle.value, timelinelabels: ['hand'] } };
  const task = {
    id: 1,
    data: { video: 'a.mp4', fps: 10 },
    annotations: [{ result: [rectangle, copied, range(1, 10)] }],
  };
  assert.deepEqual((await taken('boxes.json', [task])).lines, ['a.mp4 run 0-1']);
  const quiet = { ...task, annotations: [{ result: [rectangle] }] };
  await assert.rejects(taken('none.json', [quiet]), /none\.json: found 1 Label Studio task /);
});

test('BORIS state events become action segments, while point events are skipped with a warning', async () => {
  const header = 'Observation id,Media file,Behavior,Behavior type,Start (s),Stop (s)';
  const rows = ['one,a.mp4,groom,STATE,1.800,8.125', 'one,a.mp4,blink,POINT,3.000,3.000'];
  const { lines, warnings } = await taken('events.csv', [header, ...rows].join('\n'));
  assert.deepEqual(lines, ['a.mp4 groom 1.8-8.125']);
  assertMessages(warnings, [/^not used: 1 POINT row .*only state events/]);
  assert.deepEqual((await taken('states.csv', [header, rows[0]].join('\n'))).warnings, []);
});

const entry = (subset: string, ...labels: string[]) => {
  return { subset, duration: 100, annotations: labels.map((label, i) => ({ label, segment: [i, i + 1] })) };
};

test("ActivityNet's unlabeled test set is skipped", async () => {
  const database = { a: entry('training', 'run'), c: entry('validation', 'run'), b: entry('testing') };
  const { lines, samples, warnings } = await taken('net.json', { database, version: 'VERSION 1.3' });
  assert.deepEqual(lines, ['a.mp4 run 0-1', 'v_c.mp4 run 0-1']);
  assert.deepEqual(
    samples.map(({ set }) => set),
    ['train', 'validation'],
  );
  assert.deepEqual(warnings, []);
});

test('THUMOS, which has no training subset, is trained on its validation subset, with a warning', async () => {
  const database = { a: entry('Validation', 'run', 'jump', 'Ambiguous'), b: entry('Test', 'run') };
  const { lines, samples, warnings } = await taken('thumos.json', { version: 'Thumos14-30fps', database });
  assert.deepEqual(lines, ['a.mp4 run 0-1', 'a.mp4 jump 1-2', 'a.mp4 ~run 2-3', 'a.mp4 ~jump 2-3', 'b.mp4 run 0-1']);
  assert.deepEqual(
    samples.map(({ set }) => set),
    ['train', 'test'],
  );
  assertMessages(warnings, [/no training set.*validation/]);
  await assert.rejects(taken('torn.json', '{"database": {'), /torn\.json: invalid JSON/);
  await assert.rejects(
    taken('odd.json', { database: { a: { annotations: [{ label: 1 }] } } }),
    /odd\.json\.database\.a\./,
  );
});

test('a video that the split column assigns to two splits is rejected with its line number', async () => {
  const rows = ['path,start,end,label,split', 'a.mp4,1,2,run,train', 'b.mp4,1,2,run,val', 'a.mp4,3,4,run,test'];
  await assert.rejects(taken('sets.csv', rows.join('\n')), /sets\.csv:4: a\.mp4 .*split "test".*"train"/);
});

test('a malformed segment table is rejected with the reason', async () => {
  for (const [name, content, message] of [
    ['l.csv', 'path,start,end,label,split\na.mp4,1,2,run,extra', /l\.csv:2: unknown split "extra"/],
    ['l.csv', 'path,start,end,label\n,1,2,run', /l\.csv has no row/],
    ['l.csv', 'path,label\na.mp4,run', /l\.csv: found the columns path, label; expected "start" and "end" in seconds/],
    [
      'l.jsonl',
      { path: 'a.mp4', start: 1, end: 2, label: [{}, {}] },
      /l\.jsonl:1: column "label" .* a list of 2 objects/,
    ],
  ] as const)
    await assert.rejects(taken(name, content), { code: 'DataInvalid', message });
});

test('a segment with a negative start time or an unparsable end time is skipped', async () => {
  const rows = ['a.mp4,-1,2,run', 'a.mp4,1,soon,run', ...Array(3).fill('a.mp4,0,2,run')];
  const { lines, column, warnings } = await taken('odd.csv', ['path,start,end,label', ...rows].join('\n'));
  assert.deepEqual(lines, ['a.mp4 run 0-2']);
  assertMessages(warnings, [/ 2 duplicate .*\(first at odd\.csv:5\)$/]);
  assertMessages(
    column.misplaced.map(({ id, reason }) => `${id} ${reason}`),
    [/^odd\.csv:3 .*time "soon"/, /^odd\.csv:2 starts at -1 s.*a\.mp4/],
  );
});

test("a video's actual duration takes precedence over the video_duration column of a segment table", async () => {
  const rows = ['a.mp4,1,2,run,30', 'b.mp4,1,2,run,40', 'v_c.mp4,1,2,run,', 'gone.mp4,1,2,run,50'];
  await writeFiles(folder, { 'lengths.csv': ['path,start,end,label,video_duration', ...rows].join('\n') });
  const lasting = (seconds: number) => {
    const secondsOf = async (file: string) => (file.endsWith('a.mp4') ? seconds : null);
    return loadSegments(path.join(folder, 'lengths.csv'), { of: { ...clipModality, secondsOf } });
  };
  const { samples, column } = await lasting(65_535);
  assert.deepEqual(
    samples.map(({ id, timeRange }) => `${id} ${timeRange?.end}`),
    ['a.mp4 65535', 'b.mp4 40'],
  );
  assert.deepEqual(
    column.lacking.map(({ id, column, line }) => [id, column, line]),
    [['v_c.mp4', 'video_duration', 4]],
  );
  assert.deepEqual([column.missing, [...(column.lists[0]?.lines ?? [])]], [['gone.mp4'], [2, 3]]);
  await assert.rejects(lasting(65_536), {
    code: 'DataInvalid',
    message: /a\.mp4 lasts 18:12:16; .* 18:12:15/,
  });
});

test('a segment table\'s split groups come from the configured column, or by default from "group"', async () => {
  const rows = ['path,start,end,label,group,team', 'a.mp4,1,2,run,g1,red', 'b.mp4,1,2,run,g2,blue'];
  const likely = await taken('groups.csv', rows.join('\n'));
  assert.deepEqual(
    [likely.column.groupColumn, ...likely.samples.map(({ likelyGroup }) => likelyGroup)],
    ['group', 'g1', 'g2'],
  );
  const of = { ...clipModality, secondsOf: async () => 100 };
  const { samples } = await loadSegments(path.join(folder, 'groups.csv'), { of, group: 'team' });
  assert.deepEqual(
    samples.map(({ group, likelyGroup }) => [group, likelyGroup]),
    [
      ['red', undefined],
      ['blue', undefined],
    ],
  );
});

test('ActivityNet subsets are not used as splits if any video has an unknown subset', async () => {
  const { samples } = await taken('some.json', { database: { a: entry('training', 'run'), b: entry('extra', 'run') } });
  assert.deepEqual(
    samples.map(({ set }) => set),
    [undefined, undefined],
  );
});

test('a table is rejected if most action segments start after the video ends', async () => {
  const startingAt = (...starts: readonly number[]) =>
    taken('late.csv', ['path,start,end,label', ...starts.map((start) => `a.mp4,${start},${start + 1},run`)].join('\n'));
  assert.deepEqual((await startingAt(1, 200.5)).lines, ['a.mp4 run 1-2']);
  await assert.rejects(startingAt(1, 200.5, 300), /2 of 3 segments .*each file$/);
});

test("the error for segment times beyond the video's end suggests frames or milliseconds as their unit", async () => {
  for (const [start, end, remedy] of [
    [6000, 6200, 'like frames'],
    [6000, 6201, 'like milliseconds'],
    [6000.5, 6200, 'each file$'],
    [6000, 6199.5, 'each file$'],
  ] as const) {
    const rows = ['path,start,end,label', 'a.mp4,101,102,run', `b.mp4,${start},${end},run`, 'b.mp4,200,300,run'];
    await assert.rejects(taken('unit.csv', rows.join('\n')), {
      message: new RegExp(`/unit.csv: 2 of 3 .*unit.csv:3 .* ${start}, .*b.mp4 lasts 100 s.*${remedy}`),
    });
  }
});

test('a segment may end slightly after its video, but must start within the video', async () => {
  const rows = ['a.mp4,99,101.1,run', 'a.mp4,98,101.2,run', 'a.mp4,100,100.5,run', 'a.mp4,7,7,run'];
  const { lines, column } = await taken('ends.csv', ['path,start,end,label', ...rows].join('\n'));
  assert.deepEqual(lines, ['a.mp4 run 99-100']);
  assertMessages(
    column.misplaced.map(({ id, reason }) => `${id} ${reason}`),
    [
      /^ends\.csv:3 .* 98 to 101\.2 s.*a\.mp4 .* 100 s$/,
      /^ends\.csv:4 .* 100 to 100\.5 s.*a\.mp4 .* 100 s$/,
      /^ends\.csv:5 ends at 7 s.* 7 s$/,
    ],
  );
});

test('a table row with only a path describes a video without actions', async () => {
  const row = (path: string, start = '', end = '', label = '') => ({ path, start, end, label });
  const rows = [row(' a.mp4 ', ' 0:01 ', '2', 'run '), row(''), row('b.mp4', ' '), row('a.mp4', '', '2')];
  const { lines, column } = await taken('rows.json', rows);
  assert.deepEqual(lines, ['a.mp4 run 1-2', 'b.mp4']);
  assert.deepEqual(column.misplaced, [{ id: 'rows.json:1.4', reason: 'has no "label"' }]);
});

test("a video's duration can be read from a table column or from ActivityNet JSON", async () => {
  const names = ['Video length', 'Media duration (s)', 'media_length', 'fileDuration'];
  const lists = names.map((name) => `path,start,end,label,${name}\na.mp4,1,2,run,2.25\nb.mp4,1,2,run,0`);
  const database = { a: { ...entry('', 'run'), duration: 2.25 }, b: {} };
  for (const list of [...lists, JSON.stringify({ database })]) {
    const name = lists.includes(list) ? 'length.csv' : 'length.json';
    await writeFiles(folder, { [name]: list });
    const of = { ...clipModality, secondsOf: async () => null };
    const { samples, column } = await loadSegments(path.join(folder, name), { of });
    const lengths = samples.map(({ timeRange, regions }) => [
      timeRange?.end,
      unpackAnnotations(regions as Uint8Array).width,
    ]);
    assert.deepEqual([lengths, column.lacking.map(({ id }) => id)], [[[2.25, 3]], ['b.mp4']], list);
  }
});

test('a video that is assigned to two groups or two splits is rejected', async () => {
  await writeFiles(folder, { 'teams.csv': 'path,start,end,label,team\na.mp4,1,2,run,red\na.mp4,3,4,run,blue' });
  await assert.rejects(
    loadSegments(path.join(folder, 'teams.csv'), { group: 'team' }),
    /teams\.csv:3: a\.mp4 .*group "blue".*"red"/,
  );
  await assert.rejects(
    taken('twice.json', { database: { a: entry('training', 'run'), 'a.mp4': entry('testing', 'run') } }),
    /twice\.json: a\.mp4 .*split "test".*"train"/,
  );
});

test('BORIS times measured over consecutive videos are converted to times within each video', async () => {
  const header = 'Source,Media duration (s),Time offset (s),Media file name,Behavior,Behavior type,Start (s),Stop (s)';
  const observation = 'player #1:/in/a.mp4;/in/b.mp4;/in/v_c.mp4|player #2:d.mp4,10.5;20;30|7,2';
  const events = ['a.mp4,run,STATE,3,4', 'b.mp4,run,STATE,13.5,15', 'v_c.mp4,run,STATE,33,34'];
  const rows = [...events, 'b.mp4,run,STATE,14,', 'a.mp4,blink,POINT,3,3'].map((event) => `${observation},${event}`);
  const ofSecond = 'player #1:b.mp4;v_c.mp4|player #2:a.mp4,10;20|30,0,a.mp4,sit,STATE,5,6';
  const { lines, column } = await taken('players.csv', [header, ...rows, ofSecond].join('\n'));
  assert.deepEqual(lines, ['a.mp4 run 1-2', 'a.mp4 sit 5-6', 'b.mp4 run 1-2.5', 'v_c.mp4 run 0.5-1.5']);
  assert.deepEqual(column.misplaced, [{ id: 'players.csv:5', reason: 'has no "end"' }]);
});

test('a plain segment table is not mistaken for a BORIS or Label Studio export with similar column names', async () => {
  const table = 'path,label,Behavior,Behavior type,Start (s),Stop (s)\na.mp4,run,blink,POINT,1,2';
  assert.deepEqual((await taken('own.csv', table)).lines, ['a.mp4 run 1-2']);
  const times = 'video,label,Start (s),Stop (s)\na.mp4,run,1,2';
  assert.deepEqual((await taken('times.csv', times)).lines, ['a.mp4 run 1-2']);
  const object = { path: 'a.mp4', start: 1, end: 2, labels: 'run' };
  assert.deepEqual((await taken('own.jsonl', object)).lines, ['a.mp4 run 1-2']);
});

const taskOf = (data: object, ...result: readonly unknown[]) => ({ data, annotations: [{ result }] });
const sound = { value: { start: 3, end: 4, labels: ['call'] } };

test('the Label Studio frame rate warning appears only if frame ranges are given without a frame rate', async () => {
  for (const name of ['fps', 'frameRate', 'framerate', 'frame_rate']) {
    const tasks = [taskOf({ [name]: 10, video: 'a.mp4' }, range(11, 25)), taskOf({ video: 'b.mp4' }, sound)];
    const { lines, warnings } = await taken('rate.json', tasks);
    assert.deepEqual([lines, warnings], [['a.mp4 run 1-2.5', 'b.mp4 call 3-4'], []], name);
  }
  const { lines, warnings } = await taken('rate.json', [taskOf({ fps: 0, video: 'a.mp4' }, sound, range(25, 48))]);
  assert.deepEqual([lines, warnings.length], [['a.mp4 call 3-4', 'a.mp4 run 1-2'], 1]);
});

test('Label Studio results that are not video segments are skipped', async () => {
  const values = [
    null,
    { start: '1', end: 2, labels: ['text'] },
    { start: 1, end: null, labels: ['text'] },
    { start: 1, end: 2, labels: 'text' },
    { ranges: [null], timelinelabels: ['text'] },
    { start: 1, end: 2, labels: [7, 'run'] },
    { start: 6, end: 5, labels: ['run'] },
  ];
  const { lines, column } = await taken('odd.json', [
    { data: { video: 'b.mp4' }, annotations: [null, {}] },
    taskOf({ video: 'a.mp4' }, null, ...values.map((value) => ({ value }))),
  ]);
  assert.deepEqual(lines, ['b.mp4', 'a.mp4 run 1-2']);
  assertMessages(
    column.misplaced.map(({ id, reason }) => `${id} ${reason}`),
    [/^odd\.json:1\.2 ends at 5 s.* 6 s$/],
  );
});

test('a Label Studio export without segments is rejected, stating its number of tasks', async () => {
  const tasks = [taskOf({ video: 'a.mp4' }), taskOf({ video: 'b.mp4' }), { data: { video: 'c.mp4' }, annotations: [] }];
  await assert.rejects(taken('quiet.json', tasks), /quiet\.json: found 3 Label Studio tasks /);
});

test('Label Studio and ActivityNet video annotations are recognized by their JSON structure', () => {
  const values = [range(1, 2).value, { ranges: [] }, { timelinelabels: ['run'] }];
  assert.deepEqual(
    values.map((value) => labelStudio.begins?.(taskOf({}, sound, { value }))),
    [true, false, false],
  );
  assert.deepEqual(
    [{}, null, 'pets'].map((database) => segmentDatabase.begins?.({ database })),
    [true, false, false],
  );
});

test('two actions with the same start and end time are read as two segments', async () => {
  const { lines, column } = await taken('both.csv', 'path,start,end,label\na.mp4,1,2,run\na.mp4,1,2,call\na.mp4,3,,');
  assert.deepEqual(lines, ['a.mp4 run 1-2', 'a.mp4 call 1-2']);
  assert.deepEqual(column.misplaced, [{ id: 'both.csv:4', reason: 'has no "label"' }]);
});

test('ActivityNet validation videos without annotations are skipped with a warning', async () => {
  const { warnings, column } = await taken('two.json', {
    database: { a: entry('training', 'run'), b: entry('validation') },
  });
  assertMessages(warnings, [/^not used: 1 unlabeled validation row .*\["unlabeled validation"\]$/]);
  assert.deepEqual(column.lists, []);
});

test('start and end times in the metadata of a Label Studio task are not read as an action segment', async () => {
  const task = { video: 'a.mp4', meta: { start: 1, end: 2, labels: ['note'] }, tricks: [null, sound.value] };
  assert.deepEqual((await taken('min.json', [task])).lines, ['a.mp4 call 3-4']);
});

test('a label cell with several actions yields one segment per action', async () => {
  const table = (cell: string) => `path,start,end,label\nb.mp4,1,2,run\nb.mp4,3,4,call\na.mp4,5,6,"${cell}"`;
  assert.deepEqual((await taken('two.csv', table('run, fast'))).lines.slice(2), ['a.mp4 run, fast 5-6']);
  assertMessages((await taken('two.csv', table('run + call'))).warnings, [/^"run \+ call" counts as a class/]);
  for (const cell of ["['run', 'call']", 'run, call', 'run;call', 'run|call'])
    assert.deepEqual((await taken('two.csv', table(cell))).lines.slice(2), ['a.mp4 run 5-6', 'a.mp4 call 5-6']);
});

test('the error for segment times that are 60 times too large suggests a mix-up of hours and minutes', async () => {
  await assert.rejects(taken('hours.csv', 'path,start,end,label\na.mp4,00:50:00,01:10:00,run'), /hours and minutes/);
  await assert.rejects(taken('hours.csv', 'path,start,end,label\na.mp4,00:50:01,01:10:00,run'), /each file$/);
});

test('a BORIS state event that spans several videos yields a segment in each', async () => {
  const header = 'Source,Media duration (s),Media file name,Behavior,Behavior type,Start (s),Stop (s)';
  const { lines } = await taken(
    'long.csv',
    `${header}\nplayer #1:a.mp4;b.mp4;v_c.mp4,100;100;100,a.mp4,sit,STATE,90,205`,
  );
  assert.deepEqual(lines, ['a.mp4 sit 90-100', 'b.mp4 sit 0-100', 'v_c.mp4 sit 0-5']);
});

test('a BORIS 7 export is rejected if the Total length column differs from the sum of video durations', async () => {
  const header = 'Observation id,Total length,Media file,Behavior,Behavior type,Start (s),Stop (s)';
  const events = ['b.mp4,sit,STATE,110,120', 'a.mp4,sit,STATE,1,2'];
  const lasting = (total: number, rows = events) =>
    taken('old.csv', [header, ...rows.map((row) => `x,${total},${row}`)].join('\n'));
  assert.deepEqual((await lasting(200)).lines, ['b.mp4 sit 10-20', 'a.mp4 sit 1-2']);
  await assert.rejects(lasting(300), /Total length of 300 s, .* 200 s/);
  assertMessages((await lasting(200, events.slice(1))).warnings, [/assuming that a\.mp4 is the first/]);
});

test('a BORIS tabular events export is rejected, naming the supported export type', async () => {
  const text = 'Observation id,x\n\nTime,Media file path,Behavior,Status\n1,a.mp4,sit,START';
  await assert.rejects(taken('tabular.csv', text), /Aggregated events/);
});
