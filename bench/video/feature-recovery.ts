// Measures the feature extraction work lost to killed trainers, on 450 clips of 16 x 112 x 112. Two and four trainers
// share the pass, once undisturbed and once with all but one killed midway. Blocks are stored as soon as they are
// computed, so their count measures the work.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { featureFolder } from '@thaw/common/data/feature-files.ts';
import { blockSize } from '@thaw/common/model/block-size.ts';
import { packsOf, storedLevels } from '@thaw/trainer/cache/disk/pack-folder.ts';
import { stringify } from 'yaml';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { startThaw, until } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';

const clips = 450;
const job = {
  task: 'videoClassification',
  model: {
    source: 'hf:timm/resnet18.a1_in1k',
    input: { frames: 16, framesPerSecond: 15, size: 112 },
    features: { grid: 2 },
  },
  data: { source: 'example:camera-moves', split: { group: 'scene' }, shards: 4 },
  train: { schedule: { preset: 'linear-probe', epochs: 2 } },
};

export async function benchFeatureRecovery(_: BenchmarkOptions, print: Print): Promise<object[]> {
  return inFolder(async (folder) => {
    const results: object[] = [];
    const measure = async (trainers: number, kills: number) => {
      const pass = await extract(folder, trainers, kills);
      print(`${trainers} trainers, ${kills} killed: ${pass.blocks} blocks, ${pass.digest}`);
      results.push({ trainers, kills, ...pass });
      return pass;
    };
    await writeFile(path.join(folder, 'job.yaml'), stringify(job));
    const alone = await measure(1, 0);
    for (const trainers of [2, 4]) {
      const undisturbed = await measure(trainers, 0);
      const killed = await measure(trainers, trainers - 1);
      assert.deepEqual([undisturbed.digest, killed.digest], [alone.digest, alone.digest]);
      assert.ok(killed.blocks <= undisturbed.blocks + trainers - 1, 'expected at most one extra block per kill');
    }
    return results;
  });
}

/** Runs the job, and kills `kills` trainers once a third of the clips are cached. */
async function extract(folder: string, trainers: number, kills: number): Promise<{ digest: string; blocks: number }> {
  const out = `out-${trainers}-${kills}`;
  const cache = await ownCache(path.join(folder, `cache-${trainers}-${kills}`));
  const args = ['run', 'job.yaml', '--out', out, '--json', '--trainers', String(trainers)];
  const run = await startThaw(args, { cwd: folder, env: { THAW_CACHE: cache } });
  await until(run, async () => (await delay(500, storedBlocks(cache))) >= clips / 3 / blockSize);
  const family = await run.family();
  for (const { pid } of family.filter(({ role }) => role === 'trainer').slice(0, kills)) process.kill(pid, 'SIGKILL');
  const { status, said } = await run.ended;
  assert.equal(status, 0, said);
  const { weightsDigest } = await reportIn(path.join(folder, out));
  const blocks = storedBlocks(cache);
  return { digest: weightsDigest, blocks };
}

/** Each block of a pack starts with the same four magic bytes. */
function storedBlocks(cache: string): number {
  const packs = storedLevels(path.join(cache, featureFolder)).flatMap(({ directory }) => packsOf(directory));
  return packs.reduce((sum, pack) => sum + readFileSync(pack, 'latin1').split('BLCK').length - 1, 0);
}
