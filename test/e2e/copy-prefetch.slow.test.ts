// Trainers with disks of their own fetch the LoRA stage's compact copies while they start and while the head trains.

import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { after, it } from 'node:test';
import { sumOf } from '@thaw/common/data/sum.ts';
import { isPackName } from '@thaw/common/features/pack.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { namesIn, storedLevels } from '@thaw/common/features/stored-levels.ts';
import type { HostedJob } from '../../bench/large-video/hosts.ts';
import { runJob, type Setup } from '../../bench/large-video/scenarios.ts';
import { reportIn } from '../support/determinism.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { jsonLines } from '../support/json-lines.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';

const folder = await temporaryFolder({ after });
const model = { source: `file:${folder}/model`, input: { frames: 4, size: 24, sampling: 'uniform', segments: 1 } };
const [clips, trainClips, testClips] = [32, 24, 4];
const splitOf = (clip: number): string => (clip < trainClips ? 'train' : clip < clips - testClips ? 'valid' : 'test');
const keyOf = (clip: number): string => `clips/${splitOf(clip)}/class${clip % 2}/${clip}.mp4`;
const setup: Setup = { folder, model, clips, keyOf, classes: 2, clipBytes: 3e4, latencyMilliseconds: 0 };
const fields = {
  data: { source: 's3://data/clips', shards: 4 },
  train: { microBatch: 2, schedule: { preset: 'lp-lora', epochs: 1 } },
};

/** The copies that a trainer has prefetched, the packs of copies on its disk, and the time of the last one. */
function copiesOn(disk: string) {
  const level = storedLevels(path.join(disk, 'cache', featureFolder)).find(({ name }) => name === 'copies');
  const log = jsonLines(readFileSync(`${disk}.log`, 'utf8').replace(/^[^{].*\n/gm, '')) as Record<string, unknown>[];
  const ready = log.findIndex(({ msg }) => msg === 'ready');
  const fetchedIn = (lines: typeof log): number =>
    sumOf(lines.map(({ msg, fetched }) => (msg === 'prefetched compact copies' ? Number(fetched) : 0)));
  const packs = namesIn(level?.directory ?? '').filter(isPackName);
  const writtenAt = Math.max(...packs.map((name) => statSync(path.join(level?.directory ?? '', name)).mtimeMs));
  return { fetched: fetchedIn(log), fetchedAtStart: fetchedIn(log.slice(0, ready)), packs: packs.length, writtenAt };
}

async function run(replicas: number, otherFields = {}) {
  let job: HostedJob | undefined;
  let disks: ReturnType<typeof copiesOn>[] = [];
  const { out, events } = await runJob(setup, {
    replicas,
    fields: { ...fields, ...otherFields },
    trainers: { min: replicas, cache: { memory: '0' } },
    async disturb(started) {
      job = started;
    },
    async linger() {
      disks = Array.from({ length: replicas }, (_, i) => copiesOn(job?.host(`trainer-${i}`).disk ?? ''));
    },
  });
  const { weightsDigest, stages } = await reportIn(out);
  const states = stages.map(({ history }) => history.map(({ stateDigest }) => stateDigest));
  const loraStart = Date.parse(String(events.filter(({ kind }) => kind === 'stageStarted')[1]?.at));
  return { outcome: { weightsDigest, states }, disks, loraStart };
}

it('the LoRA stage finds all its copies on the disks, and trains as on one trainer', {
  skip: await skipWithoutEngine(),
}, async () => {
  await writeClipModel(path.join(folder, 'model'), 'V-JEPA 2');
  const { outcome, disks, loraStart } = await run(2);
  assert.equal(sumOf(disks.map(({ fetched }) => fetched)), clips - testClips);
  // A copy that the stage read from the shared store would have been added to the disk.
  for (const { packs, writtenAt } of disks) assert.deepEqual([packs, writtenAt < loraStart], [1, true]);
  // After preprocessing pods, the training set's copies arrive before the trainer is ready.
  const single = await run(1, { preprocessing: { replicas: 1 } });
  assert.deepEqual(
    single.disks.map(({ fetchedAtStart, fetched }) => [fetchedAtStart, fetched]),
    [[trainClips, clips - testClips]],
  );
  assert.deepEqual(outcome, single.outcome);
});
