import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cp, mkdir, readdir, rmdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { writeMovingDigits } from '../../bench/data/moving-digits.ts';
import { reportIn, trainedBy } from '../support/determinism.ts';
import { writeClipModelWithPatch } from '../support/fixtures/clip-models.ts';
import { ffmpeg } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { ownCache } from '../support/own-cache.ts';
import { runThaw, thawOutput } from '../support/thaw-process.ts';

const cwd = await temporaryFolder({ after });
const twins = { val: 2, test: 5 };

before(async () => {
  for (const split of ['train', 'val', 'test'] as const)
    await writeMovingDigits(path.join(cwd, 'clips', split), split, split === 'train' ? 120 : 40);
  const classes = await readdir(path.join(cwd, 'clips/train'));
  for (const [split, count] of Object.entries(twins)) {
    for (const name of classes.splice(0, count)) {
      const options = `-v error -nostdin -i train/${name}/2.mp4 -vf scale=64:64 -crf 26 ${split}/${name}/twin.mp4`;
      execFileSync(await ffmpegProgram(), options.split(' '), { cwd: path.join(cwd, 'clips') });
    }
  }
  await writeClipModelWithPatch(path.join(cwd, 'model'), 2);
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: { size: 32, frames: 4 } },
    data: { source: 'file:clips' },
    train: { schedule: { preset: 'lp-lora', epochs: 1 } },
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
});

async function run(out: string, cache: string, ...options: string[]) {
  const env = { THAW_CACHE: path.join(cwd, cache) };
  if (out === cache) await ownCache(env.THAW_CACHE);
  const text = await thawOutput(['run', 'job.yaml', '--out', `out-${out}`, ...options], { cwd, env });
  return { text, ...(await reportIn(cwd, `out-${out}`)) };
}

it('re-encoded training clips are neither validated nor tested, with any number of trainers', async () => {
  const [one, two] = [await run('one', 'one', '--trainers', '1'), await run('two', 'two', '--trainers', '2')];
  const cached = await run('cached', 'two', '--trainers', '1');
  assert.deepEqual(one.nearDuplicates?.found, { validation: twins.val, test: twins.test });
  assert.deepEqual([one.test.count, one.test.badSamples, one.stages[0]?.validation?.count], [40, 0, 40]);
  for (const { id, other } of one.nearDuplicates.listed)
    assert.equal(other.id, id.replace('test/', 'train/').replace('twin', '2'));
  assert.match(one.text, /5 test and 2 validation clips are left out/);
  for (const other of [two, cached])
    assert.deepEqual([other.weightsDigest, other.nearDuplicates], [one.weightsDigest, one.nearDuplicates]);
});

it('an official split keeps its near-duplicates, and its score is labeled', async () => {
  const { test, text } = await run('official', 'one', '--trainers', '1', '--set', 'data.split.official=true');
  assert.deepEqual([test.count, test.leaked], [45, twins.test]);
  assert.match(text, /leaky official split/);
});

const inCache = { cwd, env: { THAW_CACHE: path.join(cwd, 'one') } };
const jsonOf = async (...words: string[]) => JSON.parse((await runThaw([...words, '--json'], inCache)).stdout);

it('`thaw evaluate` leaves out the same clips as the test', async () => {
  const { count, leftOut, accuracy } = await jsonOf('evaluate', 'out-one', 'clips/test');
  assert.deepEqual(
    [count, leftOut.nearDuplicates, accuracy],
    [40, twins.test, (await reportIn(cwd, 'out-one')).test.accuracy],
  );
  assert.equal((await jsonOf('evaluate', 'out-one', 'clips/test', '--include-seen')).count, 45);
});

it("a continued job and a comparison leave out the copies of an earlier model's training clips", async () => {
  await cp(path.join(cwd, 'clips'), path.join(cwd, 'later'), {
    recursive: true,
    filter: (file) => !file.endsWith('train'),
  });
  await writeMovingDigits(path.join(cwd, 'fresh'), 'train', 240);
  await cp(path.join(cwd, 'fresh'), path.join(cwd, 'later/train'), {
    recursive: true,
    filter: (file) => !/\/[0-2]\.mp4$/.test(file),
  });
  const later = ['--set', 'data.source=file:later', '--set', 'train.schedule={preset: linear-probe}'];
  const { nearDuplicates } = await run(
    'later',
    'one',
    '--trainers',
    '1',
    ...later,
    '--set',
    'model.source=file:out-one',
  );
  assert.deepEqual([nearDuplicates?.found, nearDuplicates?.listed], [{ validation: twins.val, test: twins.test }, []]);
  assert.equal((await jsonOf('evaluate', 'out-later', 'clips/test')).leftOut.nearDuplicates, twins.test);
  const { seen, samples } = await jsonOf(
    'model',
    'compare',
    'job.yaml',
    'file:out-one',
    'file:model',
    '--folds',
    '2',
    ...later,
  );
  assert.deepEqual([seen, samples], [twins.val, 160]);
});

/** Runs the job on a dataset in which one split has only the re-encoded clips. */
async function withOnlyTwins(split: keyof typeof twins) {
  const filter = (file: string) => !new RegExp(`/${split}/[^/]+/\\d+\\.mp4$`).test(file);
  await cp(path.join(cwd, 'clips'), path.join(cwd, split), { recursive: true, filter });
  for (const name of await readdir(path.join(cwd, split, split)))
    await rmdir(path.join(cwd, split, split, name)).catch(() => undefined);
  const set = ['--set', `data.source=file:${split}`, '--set', 'train.schedule={preset: linear-probe}'];
  return runThaw(['run', 'job.yaml', '--out', `out-${split}`, '--trainers', '1', ...set], inCache);
}

it('a validation set of only near-duplicates fails the job', async () => {
  const { status, said } = await withOnlyTwins('val');
  assert.equal(status, 1);
  assert.match(said, /DataInvalid.*all 2 validation samples/s);
});

it('a test set of only near-duplicates gives a model without a score', async () => {
  const { status, said } = await withOnlyTwins('test');
  const { test, nearDuplicates } = await reportIn(cwd, 'out-test');
  assert.deepEqual([status, test.count, nearDuplicates?.found.test], [0, 0, twins.test]);
  assert.match(said, /not tested/);
  assert.doesNotMatch(said, /test of epoch/);
  assert.match((await runThaw(['evaluate', 'out-test', 'test/test'], inCache)).said, /DataInvalid.*all 5 samples/);
});

it('action detection neither validates nor tests a re-encoded training video', async () => {
  const folder = path.join(cwd, 'actions');
  await mkdir(folder);
  await writeTinyModel(path.join(folder, 'model'));
  const splits = ['train', 'train', 'train', 'train', 'val', 'test', 'val', 'test'];
  for (const i of splits.keys()) {
    const waves = `nullsrc=s=48x48:r=10:d=16,geq=lum='128+100*sin(X/${3 + i}+T*${1 + i / 7})*cos(Y/${11 - i}+T*T/9)':cb=128:cr=128`;
    const input = i < 6 ? ['-f', 'lavfi', '-i', waves] : ['-i', path.join(folder, `${i - 6}.mp4`), '-crf', '28'];
    await ffmpeg([...input, '-pix_fmt', 'yuv420p', path.join(folder, `${i}.mp4`)]);
  }
  const rows = splits.map((split, i) => `${i}.mp4,2,4,wave,${split}`);
  await writeFile(path.join(folder, 'all.csv'), ['path,start,end,label,split', ...rows].join('\n'));
  await writeFile(path.join(folder, 'own.csv'), ['path,start,end,label,split', rows[5]].join('\n'));
  const spec = {
    task: 'actionDetection',
    model: { input: { frames: 4, framesPerSecond: 10, windows: 20 }, head: undefined },
    data: { source: 'file:all.csv', split: undefined, shards: 2 },
    train: { microBatch: 2, schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 2 }] } },
    output: { metric: 'momentMap' },
  };
  await writeFile(path.join(folder, 'job.yaml'), aTinyJob({ spec }));
  const { nearDuplicates, test } = await trainedBy([1, 2], folder);
  // Each video has two chunks.
  assert.deepEqual([nearDuplicates?.found, test.count], [{ validation: 2, test: 2 }, 2]);
  const [all, own] = [
    await jsonOf('evaluate', 'actions/out-1', 'actions/all.csv'),
    await jsonOf('evaluate', 'actions/out-1', 'actions/own.csv'),
  ];
  assert.equal(all.leftOut.nearDuplicates, 2);
  for (const metrics of [all, test])
    assert.deepEqual([metrics.momentMap, metrics.operatingPoint], [own.momentMap, own.operatingPoint]);
});
