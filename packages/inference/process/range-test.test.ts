import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, test } from 'node:test';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { RateRange } from '@thaw/schedule/range-test.ts';
import { preparedTinyJob, sentJob } from '@thaw/training/testing/prepared-tiny-job.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import type { Notice } from './messages.ts';
import { runRangeTest } from './range-test.ts';

const l2 = 0.125;
const folder = await temporaryFolder({ after });
let prepared: PreparedJob;

// Five samples are left to train on, in two steps an epoch. The first one cannot be decoded.
before(async () => {
  const spec = { data: { shards: 1 }, train: { microBatch: 3, l2 }, trainers: { max: 1, engine: 'cpu' } };
  const whole = await preparedTinyJob(folder, { ...spec, model: { input: { size: 8 } } });
  const { ids, paths, labels } = whole.manifest.sets.train;
  const few = <T>(column: Iterable<T>): T[] => [...column].slice(6, 11);
  const train = { ids: few(ids), paths: few(paths), labels: few(labels), byteLengths: [] };
  await writeFile(path.join(whole.dataRoot, train.paths[0] as string), 'no picture');
  prepared = { ...whole, manifest: { ...whole.manifest, sets: { ...whole.manifest.sets, train } } };
});

async function tested(range: RateRange, changes: Partial<PreparedJob> = {}) {
  const notices: Notice[] = [];
  const result = await runRangeTest({ ...sentJob({ ...prepared, ...changes }), range }, (one) => notices.push(one));
  return { ...result, notices };
}

test('the learning rate range test records the learning rate and the regularized loss of each step', async () => {
  // An output layer of zeros finds all three classes alike, and rates as low as these leave it so.
  const weights = new Map(prepared.weights);
  for (const [name, { shape, data }] of weights) {
    if (name.startsWith('head/output/')) weights.set(name, { shape, data: data.map(() => 0) });
  }
  const squares = weights.get('head/dense/kernel')?.data.reduce((sum, value) => sum + value ** 2, 0) as number;
  const { points, ended, notices, engineClass } = await tested({ from: 2 ** -40, to: 2 ** -36, steps: 3 }, { weights });
  const rates = points.map(({ learningRate }) => Math.log2(learningRate));
  assert.deepEqual([rates, ended, engineClass.engine], [[-40, -38, -36], 'range', 'cpu']);
  for (const { loss } of points) assert.ok(Math.abs(loss - Math.log(3) - (l2 / 2) * squares) < 1e-5, `${loss}`);
  const told = notices.map((one) =>
    one.kind === 'progress' ? `${one.phase} ${one.done} of ${one.total}` : 'id' in one && one.id,
  );
  // The three test samples fill unused positions of the block, and the validation set is not read.
  const bad = prepared.manifest.sets.train.ids.at(0);
  assert.deepEqual([...new Set(told)], [bad, 'features 5 of 5', 'step 0 of 3', 'step 1 of 3', 'step 2 of 3']);
});

for (const [what, range, expected] of [
  ['a diverged loss', { from: 10, to: 20, steps: 9 }, ['diverged', 2]],
  ['a loss that diverges in the last step', { from: 10, to: 20, steps: 2 }, ['diverged', 2]],
  ['non-finite weights', { from: 1e-3, to: 1e45, steps: 2 }, ['notFinite', 1]],
] as const) {
  test(`the LR range test stops on ${what}`, async () => {
    const { ended, points } = await tested(range);
    assert.deepEqual([ended, points.length], expected);
  });
}

test('the LR range test fails on NaN in its first step, even if the job is set to skip NaN steps', async () => {
  const weights = new Map([
    ...prepared.weights,
    ['head/output/bias', { shape: [3], data: Float32Array.of(0, Number.NaN, 0) }],
  ]);
  const job = { ...prepared.job, train: { ...prepared.job.train, onNonFinite: 'skipStep' as const } };
  await assert.rejects(tested({ from: 1e-3, to: 1, steps: 2 }, { weights, job }), {
    code: 'NonFinite',
    message: /^stage "head", step 1: /,
  });
});

test('with batchNorm: adapt, the LR range test does not depend on the pretrained running statistics', async () => {
  const stages = prepared.job.stages.map((stage) => ({ ...stage, batchNorm: 'adapt' as const }));
  const firstLossWith = async (mean: number): Promise<number> => {
    const means = { shape: [8], data: new Float32Array(8).fill(mean) };
    const weights = new Map([...prepared.weights, ['backbone/block1_bn/moving_mean', means]]);
    const { points } = await tested({ from: 1e-3, to: 1, steps: 1 }, { weights, job: { ...prepared.job, stages } });
    return points[0]?.loss as number;
  };
  assert.ok(Math.abs((await firstLossWith(0)) - (await firstLossWith(-3))) < 1e-4);
});
