// What tools and published sets write beside the moments themselves.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { clips } from '@thaw/common/modalities/clips/clips.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { takeMoments } from './testing/take-moments.ts';

const folder = await temporaryFolder({ after });
const videos = ['a.mp4', 'b.mp4', 'v_c.mp4'];
await writeFiles(folder, Object.fromEntries(videos.map((video) => [video, ''])));

async function taken(name: string, content: object | string) {
  await writeFiles(folder, { [name]: typeof content === 'string' ? content : JSON.stringify(content) });
  const of = { ...clips, secondsOf: async () => 100 };
  return takeMoments(path.join(folder, name), { of });
}

const range = (start: number, end: number, label = 'run') => {
  return { type: 'timelinelabels', value: { ranges: [{ start, end }], timelinelabels: [label] } };
};

test('frames of Label Studio are 24 a second where no task says another rate, and the user is told', async () => {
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
  assert.match(
    warnings.join('\n'),
    /^1 task without an annotation yet, left out\nframes of Label Studio .* 24 a second/,
  );
  assert.match(column.misplaced[0]?.id ?? '', /^export\.json:1 \(24 frames a second\)$/);
});

test('rectangles and texts of Label Studio are no moments', async () => {
  const rectangle = { type: 'videorectangle', value: { sequence: [], framesCount: 9, duration: 1, labels: ['hand'] } };
  const copied = { type: 'timelinelabels', value: { ...rectangle.value, timelinelabels: ['hand'] } };
  const task = {
    id: 1,
    data: { video: 'a.mp4', fps: 10 },
    annotations: [{ result: [rectangle, copied, range(1, 10)] }],
  };
  assert.deepEqual((await taken('boxes.json', [task])).lines, ['a.mp4 run 0-1']);
  const quiet = { ...task, annotations: [{ result: [rectangle] }] };
  await assert.rejects(taken('none.json', [quiet]), /none\.json: found 1 task of Label Studio without a moment/);
});

test('states of BORIS are moments, and its point events are left out with a warning', async () => {
  const header = 'Observation id,Media file,Behavior,Behavior type,Start (s),Stop (s)';
  const rows = ['one,a.mp4,groom,STATE,1.800,8.125', 'one,a.mp4,blink,POINT,3.000,3.000'];
  const { lines, warnings } = await taken('events.csv', [header, ...rows].join('\n'));
  assert.deepEqual(lines, ['a.mp4 groom 1.8-8.125']);
  assert.deepEqual(warnings, ['1 point event of BORIS left out: only states have a start and an end']);
});

const entry = (subset: string, ...labels: string[]) => {
  return { subset, duration: 100, annotations: labels.map((label, i) => ({ label, segment: [i, i + 1] })) };
};

test('of ActivityNet, the test set with its secret labels is left out', async () => {
  const database = { a: entry('training', 'run'), c: entry('validation', 'run'), b: entry('testing') };
  const { lines, samples, warnings } = await taken('net.json', { database, version: 'VERSION 1.3' });
  assert.deepEqual(lines, ['a.mp4 run 0-1', 'v_c.mp4 run 0-1']);
  assert.deepEqual(
    samples.map(({ set }) => set),
    ['train', 'validation'],
  );
  assert.deepEqual(warnings, ['1 video left out: the test set has no labelled moment']);
});

test('of THUMOS, the validation set is trained on, and what is ambiguous counts for no class', async () => {
  const database = { a: entry('Validation', 'run', 'jump', 'Ambiguous'), b: entry('Test', 'run') };
  const { lines, samples, warnings } = await taken('thumos.json', { version: 'Thumos14-30fps', database });
  assert.deepEqual(lines, ['a.mp4 run 0-1', 'a.mp4 jump 1-2', 'a.mp4 ~run 2-3', 'a.mp4 ~jump 2-3', 'b.mp4 run 0-1']);
  assert.deepEqual(
    samples.map(({ set }) => set),
    ['train', 'test'],
  );
  assert.deepEqual(warnings, ['there is no train set: the validation set is trained on']);
  await assert.rejects(taken('torn.json', '{"database": {'), /torn\.json: found no JSON/);
  await assert.rejects(
    taken('odd.json', { database: { a: { annotations: [{ label: 1 }] } } }),
    /odd\.json\.database\.a\./,
  );
});

test('a video that a column names in two sets is refused with its line', async () => {
  const rows = ['path,start,end,label,split', 'a.mp4,1,2,run,train', 'b.mp4,1,2,run,val', 'a.mp4,3,4,run,test'];
  await assert.rejects(
    taken('sets.csv', rows.join('\n')),
    /sets\.csv:4: found a\.mp4 in the set "test", and before in "train"/,
  );
});

test('a row that cannot be understood, and a list without videos or times, are refused', async () => {
  for (const [name, content, message] of [
    [
      'l.csv',
      'path,start,end,label,split\na.mp4,1,2,run,dev',
      /l\.csv:2: found the set "dev"; expected train, validation or test$/,
    ],
    ['l.csv', 'path,start,end,label\n,1,2,run', /l\.csv holds no row with a video$/],
    ['l.csv', 'path,label\na.mp4,run', /l\.csv: found the columns path, label; expected "start" and "end" in seconds/],
    [
      'l.jsonl',
      { path: 'a.mp4', start: 1, end: 2, label: [...'abcd'] },
      /l\.jsonl:1: found that column "label" holds a list of 4 values \("a", "b", "c", …\); expected one value/,
    ],
  ] as const)
    await assert.rejects(taken(name, content), { code: 'DataInvalid', message });
});

test('a moment before its video, or without a time at its end, is left out, and repeated ones are counted', async () => {
  const rows = ['a.mp4,-1,2,run', 'a.mp4,1,soon,run', ...Array(3).fill('a.mp4,0,2,run')];
  const { lines, column, warnings } = await taken('odd.csv', ['path,start,end,label', ...rows].join('\n'));
  assert.deepEqual(
    [lines, warnings],
    [['a.mp4 run 0-2'], ['2 moments listed twice and taken once (first at odd.csv:5)']],
  );
  assert.deepEqual(column.misplaced, [
    { id: 'odd.csv:3', reason: 'has the time "soon", which is neither 62.5 nor 0:01:02.5' },
    { id: 'odd.csv:2', reason: 'starts at -1 s, before a.mp4 does' },
  ]);
});

test('a column tells the length of a video only where its file does not', async () => {
  const rows = ['a.mp4,1,2,run,30', 'b.mp4,1,2,run,40', 'v_c.mp4,1,2,run,', 'gone.mp4,1,2,run,50'];
  await writeFiles(folder, { 'lengths.csv': ['path,start,end,label,video_duration', ...rows].join('\n') });
  const lasting = (seconds: number) => {
    const secondsOf = async (file: string) => (file.endsWith('a.mp4') ? seconds : null);
    return takeMoments(path.join(folder, 'lengths.csv'), { of: { ...clips, secondsOf } });
  };
  const { samples, column } = await lasting(65_535);
  assert.deepEqual(
    samples.map(({ id, stretch }) => `${id} ${stretch?.end}`),
    ['a.mp4 65535', 'b.mp4 40'],
  );
  assert.deepEqual(
    column.lacking.map(({ id, column, line }) => [id, column, line]),
    [['v_c.mp4', 'video_duration', 4]],
  );
  assert.deepEqual([column.missing, [...(column.lists[0]?.lines ?? [])]], [['gone.mp4'], [2, 3]]);
  await assert.rejects(lasting(65_536), {
    code: 'DataInvalid',
    message: /a\.mp4 lasts .*; expected at most .*: divide the video$/,
  });
});

test('videos have the groups of the column that the job names, or likely ones of a column called group', async () => {
  const rows = ['path,start,end,label,group,team', 'a.mp4,1,2,run,g1,red', 'b.mp4,1,2,run,g2,blue'];
  const likely = await taken('groups.csv', rows.join('\n'));
  assert.deepEqual(
    [likely.column.groupColumn, ...likely.samples.map(({ likelyGroup }) => likelyGroup)],
    ['group', 'g1', 'g2'],
  );
  const of = { ...clips, secondsOf: async () => 100 };
  const { samples } = await takeMoments(path.join(folder, 'groups.csv'), { of, group: 'team' });
  assert.deepEqual(
    samples.map(({ group, likelyGroup }) => [group, likelyGroup]),
    [
      ['red', undefined],
      ['blue', undefined],
    ],
  );
});

test('a database in which some videos have no set has no sets', async () => {
  const { samples } = await taken('some.json', { database: { a: entry('training', 'run'), b: entry('extra', 'run') } });
  assert.deepEqual(
    samples.map(({ set }) => set),
    [undefined, undefined],
  );
});

test('times are refused where more than half of the moments begin behind the end of their video', async () => {
  const startingAt = (...starts: readonly number[]) =>
    taken('late.csv', ['path,start,end,label', ...starts.map((start) => `a.mp4,${start},${start + 1},run`)].join('\n'));
  assert.deepEqual((await startingAt(1, 200.5)).lines, ['a.mp4 run 1-2']);
  await assert.rejects(
    startingAt(1, 200.5, 300),
    /found 2 of 3 moments .*; expected seconds from the start of each file$/,
  );
});
