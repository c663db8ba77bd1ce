import assert from 'node:assert/strict';
import path from 'node:path';
import { before, it, type TestContext } from 'node:test';
import { splitNames, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { smallVideo } from '../../../test/support/fixtures/small-video.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { dataSpecOf } from '../data-spec.ts';
import { indexDataset } from '../index-dataset.ts';
import { range } from '../testing/media-files.ts';
import { guessJob } from './guess-job.ts';

let base: Buffer;
before(async () => {
  const endings: (() => Promise<void>)[] = [];
  const folder = await temporaryFolder({ after: (ending) => void endings.push(ending) });
  base = await smallVideo(folder, { name: 'video.mp4', seconds: 20, rate: '5', size: '32x32' });
  for (const ending of endings) await ending();
});

/** A video of 20 seconds that is no duplicate of another name's. */
const video = (name: string) => Buffer.concat([base, Buffer.from(`\0\0\0\x68free${name.padEnd(96)}`)]);
const videos = (names: string[]) => Object.fromEntries(names.map((name) => [name, video(name)]));
const takes = () => videos(range(12).map((i) => `videos/take${i}.mp4`));
const table = (header: string, rowsOf: (i: number) => string[]) =>
  [header, ...range(12).flatMap(rowsOf), ''].join('\n');

async function dataset(context: TestContext, files: Record<string, string | Buffer>) {
  const folder = path.join(await temporaryFolder(context), 'set');
  await writeFiles(folder, files);
  return folder;
}

function index(task: string, source: string, data: object = {}) {
  const job = JSON.stringify({ task, model: 'hf:a/b', data: { source: `file:${source}`, ...data } });
  return indexDataset(dataSpecOf(parseJobFile(job, 'job').job.spec), {
    baseDirectory: '/',
    cacheDirectory: `${source.replace(/\/set\b.*/, '')}/cache`,
  });
}

/** Indexes the job that `thaw init` writes. */
async function guessed(source: string, task?: 'actionDetection' | 'videoClassification') {
  const job = await guessJob(source, task);
  return { ...job, ...(await index(job.task, source, { columns: job.columns })) };
}

const names = {
  'relative paths': (i: number) => `videos/take${i}.mp4`,
  'Windows paths': (i: number) => `D:\\study\\videos\\take${i}.mp4`,
  'names without an extension': (i: number) => `take${i}`,
  'names in upper case': (i: number) => `TAKE${i}.MP4`,
  'Label Studio uploads': (i: number) => `/data/upload/3/0a1b2c3d-take${i}.mp4`,
  URLs: (i: number) => `https://example.com/videos/take${i}.mp4`,
};
const times = ['1,5;4,25', '0:01.5;0:04.25', '00:00:01,500;00:00:04,250', '1.5s;4.25s'];

for (const [i, [kind, nameOf]] of Object.entries(names).entries()) {
  const first = times[i % times.length];
  it(`a video table may contain ${kind} and time ranges such as ${first}`, async (context) => {
    const list = table('video;label;start_time;end_time', (i) => [
      `${nameOf(i)};wave;${first}`,
      `${nameOf(i)};clap;6;9`,
    ]);
    const source = path.join(await dataset(context, { ...takes(), 'list.csv': list }), 'list.csv');
    const { train } = (await guessed(source, 'videoClassification')).manifest.sets;
    const ranges = new Set(Array.from(train.ids, (_, at) => JSON.stringify(timeRangeOf(train, at))));
    assert.deepEqual([...ranges].sort(), ['{"start":1.5,"end":4.25}', '{"start":6,"end":9}']);
    assert.equal((await guessed(source, 'actionDetection')).found, '12 videos with 24 action segments');
  });
}

it('a video table with frame numbers instead of seconds gets the advice to divide by the frame rate', async (context) => {
  const several = table('video,label,t_start,t_end', (i) =>
    range(3).map((s) => `take${i},c${s},${s * 150 + 1},${s * 150 + 99}`),
  );
  const folder = await dataset(context, { ...takes(), 'list.csv': several });
  for (const task of ['videoClassification', 'actionDetection'] as const)
    await assert.rejects(
      guessJob(folder, task),
      /24 of 36 segments start .* look like frames: divide by the frame rate/,
    );
  for (const columns of ['start,end', 't_start,t_end', 'start_frame,end_frame']) {
    const single = table(`video,label,${columns}`, (i) => [`take${i},c${i % 2},1,${400 + i}`]);
    const { warnings } = await guessJob(await dataset(context, { ...takes(), 'list.csv': single }));
    assert.match(warnings.join(), /frame.* by the frame rate/, columns);
  }
});

const actions = (name: string) => [`${name},wave,1,4`, `${name},clap,6,9`];
const header = 'video,label,start,end';
const layouts = {
  'annotations next to the videos': { 'annotations/list.csv': table(header, (i) => actions(`take${i}.mp4`)) },
  'custom id and label column names': {
    'list.csv': table('video_id,verb,start_timestamp,stop_timestamp', (i) => actions(`take${i}`)),
  },
  'one table per split': {
    'train.csv': table(header, (i) => (i < 9 ? actions(`take${i}`) : [])),
    'test.csv': table(header, (i) => (i < 9 ? [] : actions(`take${i}`))),
  },
};

for (const [name, files] of Object.entries(layouts)) {
  it(`action detection is suggested and works for a video folder with ${name}`, async (context) => {
    const folder = await dataset(context, { ...takes(), ...files });
    assert.ok((await guessJob(folder)).alternatives?.actionDetection);
    const { found, manifest } = await guessed(folder, 'actionDetection');
    assert.deepEqual([found, manifest.classes.length], ['12 videos with 24 action segments', 2]);
    if ('test.csv' in files) assert.equal(manifest.sets.test.ids.length, 3);
  });
}

it('ActivityNet JSON is recognized even without its usual top-level "database" key', async (context) => {
  const annotations = [{ segment: [1, 4], label: 'wave' }];
  const labels = Object.fromEntries(range(12).map((i) => [`take${i}`, { duration_second: 20, annotations }]));
  const folder = await dataset(context, { ...takes(), 'labels.json': JSON.stringify(labels) });
  for (const source of [folder, path.join(folder, 'labels.json')]) {
    const { task, found, warnings } = await guessed(source);
    assert.deepEqual([task, found], ['actionDetection', '12 videos with 12 action segments']);
    assert.doesNotMatch(warnings.join(), /duration_second/);
  }
});

it('regression on videos is rejected as unsupported', async (context) => {
  const list = table('FileName,EF', (i) => [`take${i},${20 + i}.5`]);
  const folder = await dataset(context, { ...takes(), 'list.csv': list });
  const unsupported = /Thaw does not support regression on videos/;
  assert.match((await guessJob(folder)).warnings.join(), unsupported);
  await assert.rejects(index('regression', folder, { columns: { label: 'EF' } }), unsupported);
  await writeFiles(folder, {
    'list.csv': table('FileName,EF,label', (i) => [`take${i},${20 + i}.5,${i < 6 ? 'low' : 'high'}`]),
  });
  await assert.rejects(index('imageClassification', folder), /found videos, .* use task: videoClassification/);
  assert.equal((await guessed(folder)).found, '12 clips in 2 classes');
});

const inFolders = (folders: string[]) =>
  videos(folders.flatMap((folder, f) => range(4).map((i) => `${folder}/v${f}${i}.mp4`)));

it('task inference does not assume that numbered folders such as P01 and P02 are classes', async (context) => {
  const parts = ['Anomaly-Videos-Part-1/Abuse', 'Anomaly-Videos-Part-2/Arson', 'Testing_Normal_Videos'];
  for (const folders of [parts, ['nturgbd_rgb_s001', 'nturgbd_rgb_s002'], ['P01', 'P02'], ['00000', '00001']]) {
    const files = inFolders(folders);
    const folder = await dataset(context, files);
    await assert.rejects(guessJob(folder), /look like numbered parts.* use --task videoClassification.* write a table/);
    const { manifest, warnings } = await guessed(folder, 'videoClassification');
    assert.equal(manifest.classes.length, folders.length);
    if (folders === parts) assert.match(warnings.join(), /used as classes, but look like numbered parts/);
    await writeFiles(folder, {
      'labels.csv': ['path,label', ...Object.keys(files).map((file, i) => `${file},c${i % 2}`)].join('\n'),
    });
    assert.deepEqual([...(await guessed(folder)).manifest.classes], ['c0', 'c1']);
  }
});

it('task inference treats video folders named 0 and 1, or class_1 and class_2, as classes', async (context) => {
  for (const folders of [
    ['0', '1'],
    ['class_1', 'class_2'],
    ['gesture01', 'gesture02'],
    ['walk', 'type2'],
  ])
    assert.equal((await guessJob(await dataset(context, inFolders(folders)))).found, '8 clips in 2 classes');
});

/** Two tars with 7 clips of each of 12 videos. */
function shards(keyOf: (v: number, c: number) => string, fieldsOf: (v: number) => object) {
  const members = (clips: number[]) =>
    range(12).flatMap((v) =>
      clips.flatMap((c) => [
        [`${keyOf(v, c)}.mp4`, video(keyOf(v, c))],
        [`${keyOf(v, c)}.json`, JSON.stringify({ label: `c${v % 2}`, ...fieldsOf(v) })],
      ]),
    );
  return {
    '0.tar': tarFile(Object.fromEntries(members([0, 1, 2]))),
    '1.tar': tarFile(Object.fromEntries(members([3, 4, 5, 6]))),
  };
}

it('clips in tar shards that come from the same video stay in one split', async (context) => {
  const plain = (v: number, c: number) => String(100 + 7 * v + c);
  for (const [files, group] of [
    [
      shards(
        (v, c) => `000000${10 + v}_0000${c}`,
        () => ({}),
      ),
      undefined,
    ],
    [shards(plain, (v) => ({ url: `https://example.com/${v}` })), undefined],
    [shards(plain, (v) => ({ farm: v })), 'farm'],
    [shards(plain, (v) => ({ farm: v })), 'json.farm'],
  ] as const) {
    const { manifest, warnings } = await index('videoClassification', await dataset(context, files), {
      split: { group },
    });
    const counts = splitNames.map((set) => manifest.sets[set].ids.length);
    assert.ok(
      counts.every((count) => count > 0 && count % 7 === 0),
      String(counts),
    );
    assert.doesNotMatch(warnings.join(), /url|farm/);
  }
  const folder = await dataset(
    context,
    shards(plain, () => ({})),
  );
  await assert.rejects(
    index('videoClassification', folder, { split: { group: 'farm' } }),
    /no \.json file .* has the field "farm"/,
  );
});

it('a URL field that is unique to each video clip does not affect the train/test split', async (context) => {
  let count = 0;
  const key = (v: number, c: number) => String(100 + 7 * v + c);
  const testIds = async (fieldsOf: () => object) => [
    ...(await index('videoClassification', await dataset(context, shards(key, fieldsOf)))).manifest.sets.test.ids,
  ];
  assert.deepEqual(await testIds(() => ({ url: `https://example.com/${count++}` })), await testIds(() => ({})));
});
