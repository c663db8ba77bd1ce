// The production loop with gradient accumulation on a least-squares problem, against the ordinary synchronous step.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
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
const accumulated = (options: Partial<Options> = {}) =>
  trained({ optimizer: adam, steps, accumulatesGradients: true, ...options });
const digestOf = async (options?: Partial<Options>) =>
  stateDigest(new Map([['kernel', (await accumulated(options)).tensor]]));

for (const clipNorm of [16, 0.01]) {
  test(`the weights are those of ordinary synchronous steps, with a clipping norm of ${clipNorm}`, async () => {
    const options = { optimizer: { kind: 'sgd' }, steps, clipNorm, noise: 10 } as const;
    const [{ tensor, weights }, ordinary] = [await accumulated(options), await trained(options)];
    const change = (values: Iterable<number>) => Array.from(values, (x) => x - 1);
    const distance = relativeDistance(change(tensor.value), change(ordinary.tensor.value));
    assert.ok(distance < 1e-4, String(distance));
    assert.deepEqual(weights, tensor.value);
  });
}

test("an element of a sample's gradient counts as at most 7.5", async () => {
  const { tensor } = await accumulated({ optimizer: { kind: 'sgd' }, steps: 1, noise: 1e6 });
  const shards = Array.from({ length: defaultShards }, (_, shard) => gradientAt(Array(length).fill(1), 1, shard, 1e6));
  const mean = (i: number) =>
    shards.reduce((sum, one) => sum + Math.max(-7.5, Math.min(7.5, one[i] as number)), 0) / defaultShards;
  assert.ok(
    relativeDistance(
      tensor.value,
      Array.from({ length }, (_, i) => 1 - learningRate * mean(i)),
    ) < 1e-6,
  );
});

test('the state does not depend on where directives end', async () => {
  const expected = await digestOf();
  for (const stops of [[1], [2, 3], [5, 11]]) assert.equal(await digestOf({ stops }), expected);
});

test('a step with NaN in one shard is skipped, or ends the job', async () => {
  const trouble = (step: number, shard: number) => (step === 5 && shard === 2 ? 'NaN' : null);
  const { tensor, sums } = await accumulated({ trouble, onNonFinite: 'skipStep' });
  assert.deepEqual([tensor.updates, sums.stepsSkipped, tensor.value.every(Number.isFinite)], [steps - 1, 1, true]);
  await assert.rejects(accumulated({ trouble }), { code: 'NonFinite', message: /step 5: .* gradient of kernel/ });
});

for (const kind of ['NaN', 'huge'] as const) {
  for (const steps of [{ accumulatesGradients: true }, {}] as const) {
    test(`${kind} losses fail ${JSON.stringify(steps)} steps only in a stage that cannot restart`, async () => {
      const trouble = (step: number) => (step > 4 ? kind : null);
      const options = { optimizer: adam, steps: 12, onNonFinite: 'skipRare', trouble, ...steps } as const;
      await assert.rejects(trained(options), { code: 'NonFinite' });
      const { sums, tensor } = await trained({ ...options, mayDiverge: true, stops: [8] });
      assert.deepEqual([sums.hasDiverged, sums.count, tensor.updates], [true, 4 * defaultShards, 4]);
    });
  }
}
