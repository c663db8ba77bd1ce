import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { writeMovingDigits } from '../../bench/data/moving-digits.ts';
import { reportIn } from '../support/determinism.ts';
import { writeClipModelWithPatch } from '../support/fixtures/clip-models.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { ownCache } from '../support/own-cache.ts';
import { thawOutput } from '../support/thaw-process.ts';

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
