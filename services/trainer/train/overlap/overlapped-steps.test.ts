// The production loop with overlapped steps on a least-squares problem, against a plain float64 implementation.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { relativeDistance } from '../../../../test/support/tensor-distance.ts';
import { stateDigest } from '../state/train-state.ts';
import {
  adam,
  defaultShards,
  gradientAt,
  learningRate,
  length,
  type Options,
  trained,
} from '../step/testing/least-squares.ts';

const steps = 12;
const overlapped = (options: Partial<Options> = {}) =>
  trained({ optimizer: adam, steps, overlapsSteps: true, ...options });
const digestOf = async (options?: Partial<Options>) =>
  stateDigest(new Map([['kernel', (await overlapped(options)).tensor]]));

/** SGD with the gradient of step n at the weights after step n - 2, extended by 1.5 times that step's update. */
function delayedSgd(shardNormMax: number, clipNorm: number): number[] {
  const clipped = (values: number[], max: number) => values.map((x) => x * Math.min(1, max / Math.hypot(...values)));
  const history = Array.from({ length: 3 }, () => Array<number>(length).fill(1));
  for (let step = 1; step <= steps; step++) {
    const [older = [], old = [], latest = []] = history.slice(-3);
    const forecast = old.map((x, i) => x + 1.5 * (x - (older[i] as number)));
    const shards = Array.from({ length: defaultShards }, (_, shard) =>
      clipped(gradientAt(forecast, step, shard, 1), shardNormMax),
    );
    const mean = latest.map((_, i) => shards.reduce((sum, one) => sum + (one[i] as number), 0) / defaultShards);
    history.push(clipped(mean, clipNorm).map((g, i) => (latest[i] as number) - learningRate * g));
  }
  return history.at(-1) as number[];
}

for (const clipNorm of [16, 1]) {
  test(`a gradient is computed at the forecast, and clipped per shard and in all, with a norm of ${clipNorm}`, async () => {
    const { tensor, weights } = await overlapped({ optimizer: { kind: 'sgd' }, noise: 1, clipNorm });
    const change = (values: Iterable<number>) => Array.from(values, (x) => x - 1);
    const distance = relativeDistance(change(tensor.value), change(delayedSgd(2 * clipNorm, clipNorm)));
    assert.ok(distance < 1e-4, String(distance));
    assert.deepEqual(weights, tensor.value, 'the model has the weights, and not a forecast');
  });
}

test('the next step is computed during an all-reduce, and the one after it is not', async () => {
  const latest: number[] = [];
  const reducing = async (_step: number, computed: readonly number[]) => {
    await turn();
    latest.push(Math.max(...computed));
  };
  await overlapped({ steps: 4, reducing });
  assert.deepEqual(latest, [2, 3, 4, 4]);
});

test('the state does not depend on where the pipeline is emptied', async () => {
  const expected = await digestOf();
  for (const stops of [[1], [2, 3], [5, 11]]) assert.equal(await digestOf({ stops }), expected);
});

test('a step with NaN in one shard is skipped, or ends the job', async () => {
  const trouble = (step: number, shard: number) => (step === 5 && shard === 2 ? 'NaN' : null);
  const { tensor, sums } = await overlapped({ trouble, onNonFinite: 'skipStep' });
  assert.deepEqual([tensor.updates, sums.stepsSkipped, tensor.value.every(Number.isFinite)], [steps - 1, 1, true]);
  await assert.rejects(overlapped({ trouble }), { code: 'NonFinite', message: /step 5: .* gradient of kernel/ });
});

test('a forecast that causes NaN costs one step', async () => {
  let fatal: number | undefined;
  const trouble = (step: number, _shard: number, weights?: Float32Array) => {
    if (step === 5) fatal ??= weights?.[0];
    return weights && weights[0] === fatal ? 'NaN' : null;
  };
  const { sums } = await overlapped({ trouble, onNonFinite: 'skipRare' });
  assert.equal(sums.stepsSkipped, 1);
});

for (const kind of ['NaN', 'huge'] as const) {
  for (const steps of [{ overlapsSteps: true }, {}] as const) {
    test(`${kind} losses fail ${JSON.stringify(steps)} steps only in a stage that cannot restart`, async () => {
      const trouble = (step: number) => (step > 4 ? kind : null);
      const options = { optimizer: adam, steps: 12, onNonFinite: 'skipRare', trouble, ...steps } as const;
      await assert.rejects(trained(options), { code: 'NonFinite' });
      const { sums, tensor } = await trained({ ...options, mayDiverge: true, stops: [8] });
      assert.deepEqual([sums.hasDiverged, sums.count, tensor.updates], [true, 4 * defaultShards, 4]);
    });
  }
}

test('a failure in the step that is computed ahead surfaces after the step before it is applied', async () => {
  const reduced: number[] = [];
  const trouble = (step: number, shard: number) => (step === 3 && shard === 1 ? assert.fail('unreadable') : null);
  const reducing = (step: number) => turn().then(() => void reduced.push(step));
  await assert.rejects(overlapped({ trouble, reducing }), /unreadable/);
  assert.deepEqual(reduced, [1, 2]);
});
