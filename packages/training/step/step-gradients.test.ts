import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShardContribution } from '../collective/collective.ts';
import { createStepGradients } from './step-gradients.ts';

const stage = 1;

/** Vectors by number, as the collective has them. */
function someGradients() {
  const vectors: Float32Array[] = Array.from({ length: 4 }, () => new Float32Array(2));
  const gradients = createStepGradients<ShardContribution>({ gradientAt: (number) => vectors[number] as Float32Array });
  const compute = (shard: number): number => {
    const gradient = gradients.next();
    gradients.add({ shard, gradient, count: 1, weight: 1, loss: 1 });
    return vectors.indexOf(gradient);
  };
  const found = (shards: readonly number[]): number[] => shards.filter((shard) => gradients.found(shard) !== null);
  return { gradients, compute, found };
}

test('after a membership change, a trainer keeps the gradients of the shards that it still owns', () => {
  const { gradients, compute, found } = someGradients();
  gradients.begin(stage, 7, [0, 2, 5]);
  assert.deepEqual([0, 2, 5].map(compute), [0, 1, 2]);
  gradients.begin(stage, 7, [2, 3, 5, 6]);
  assert.deepEqual(found([0, 2, 3, 5, 6]), [2, 5]);
  assert.deepEqual([3, 6].map(compute), [0, 3]);
});

test('a trainer never reuses gradients that it computed for another step, stage or training state', () => {
  const { gradients, compute, found } = someGradients();
  const drops = [() => gradients.begin(stage, 8, [0]), () => gradients.begin(stage + 1, 7, [0]), gradients.clear];
  for (const drop of drops) {
    gradients.begin(stage, 7, [0]);
    assert.equal(compute(0), 0);
    drop();
    assert.deepEqual(found([0]), []);
  }
});

test('no gradient buffer is allocated for a shard with no samples', () => {
  const { gradients, compute } = someGradients();
  gradients.begin(stage, 7, [0, 1]);
  const nothing: ShardContribution = { shard: 0, gradient: null, count: 0, weight: 0, loss: 0 };
  assert.equal(gradients.add(nothing), nothing);
  assert.equal(gradients.found(0), nothing);
  assert.equal(compute(1), 0);
});
