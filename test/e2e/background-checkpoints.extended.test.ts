// Kills a trainer, the coordinator or the whole run while a checkpoint is being uploaded, on the device path. Epochs are shorter than
// an upload and each is the best so far, so uploads run back to back and some are skipped. KILLS sets the number of runs.

import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { seededRandom } from '../sim/random.ts';
import { assertBitwiseIdentical, reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { eventsOf, killAll, runThaw, startThaw, type ThawProcess, until } from '../support/thaw-process.ts';

const kills = Number(process.env.KILLS ?? 3);
const env = { THAW_TEST_DEVICE_PATH: '1' };
/** A million weights with two optimizer slots and an average: 16 MB. */
const dense = { dense: { units: 1000, activation: 'relu' } };
/** The best epoch is the last of these or a later one, and usually not the stage's last. */
const [improvingEpochs, epochs] = [24, 30];
const spec = {
  model: { head: [{ globalAveragePooling: {} }, dense, dense] },
  data: { shards: 2 },
  trainers: { max: 2 },
  train: {
    microBatch: 32,
    optimizer: { adam: { learningRate: 1e-3 } },
    schedule: {
      stages: [
        {
          name: 'head',
          trainable: ['head/**'],
          epochs,
          ema: 0.5,
          advanceOn: { metric: 'accuracy', minEpochs: improvingEpochs, patience: epochs },
        },
      ],
    },
  },
};
const cases = [
  { role: 'trainer', trainers: 2 },
  { role: 'coordinator', trainers: 2 },
  { role: 'all', trainers: 1 },
  { role: 'trainer', trainers: 1 },
  { role: 'coordinator', trainers: 1 },
] as const;

it('a run killed during a checkpoint upload ends with the same weights and metrics as an undisturbed run', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd, { images: { perClass: 20 }, changes: { spec } });
  const run = (out: string, trainers: number) => [
    'run',
    'job.yaml',
    '--json',
    '--fresh',
    '--out',
    out,
    '--trainers',
    `${trainers}`,
  ];
  const calm = await runThaw(run('calm', 1), { cwd, env });
  assert.equal(calm.status, 0, calm.said);
  const expected = await reportIn(path.join(cwd, 'calm'));
  const stored = eventsOf(calm.stdout).filter(({ kind }) => kind === 'snapshotStored');
  context.diagnostic(`${stored.length} checkpoints in ${epochs} epochs; epoch ${expected.test.epoch} is tested`);
  const random = seededRandom(1, 'faults');
  for (let index = 0; index < kills; index++) {
    const { role, trainers } = cases[index % cases.length] as (typeof cases)[number];
    const out = path.join(cwd, `killed-${index}`);
    const thaw = await startThaw(run(out, trainers), { cwd, env });
    await until(thaw, () => thaw.stdout().includes('epochTrained'));
    const victims = (await thaw.family()).filter((one) => one.role === role);
    const epoch = await duringUpload(thaw, out, random.between(1, improvingEpochs - 4));
    if (role === 'all') await killAll(thaw);
    else process.kill(random.pick(victims).pid, 'SIGKILL');
    const ended = await (role === 'all' ? runThaw(['run', '--resume', out, '--json'], { cwd, env }) : thaw.ended);
    assert.equal(ended.status, 0, ended.said);
    const report = await reportIn(out);
    context.diagnostic(`${role} of ${trainers} killed after ${epoch} epochs: ${JSON.stringify(report.resumes ?? {})}`);
    assert.ok(report.generations > 1 || ended.stdout.includes('coordinatorReplaced'), 'the kill had no effect');
    assertBitwiseIdentical(report, expected);
  }
});

/** Resolves while the coordinator receives a blob, after at least `trained` epochs. Returns their number. */
async function duringUpload(thaw: ThawProcess, out: string, trained: number): Promise<number> {
  const epochsTrained = (): number => thaw.stdout().split('"epochTrained"').length - 1;
  const isReceiving = async () => (await readdir(resultFiles(out).blobs)).some((name) => name.includes('incoming'));
  while (epochsTrained() < trained || !(await isReceiving())) await delay(2);
  return epochsTrained();
}
