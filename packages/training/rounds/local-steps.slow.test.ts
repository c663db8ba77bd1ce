// The production loop with local steps on a least-squares problem, against a plain float64 implementation.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { relativeDistance } from '../../../test/support/tensor-distance.ts';
import {
  adam,
  defaultShards,
  gradientAt,
  learningRate,
  length,
  type Options,
  trained,
} from '../step/testing/least-squares.ts';

/** One weight's state. Optimizers without a second moment or a momentum leave theirs at 0. */
interface Element {
  w: number;
  m: number;
  v: number;
}

/** Takes step number `t`, and returns its step size. */
function optimizerStep(optimizer: Optimizer, x: Element, g: number, t: number): number {
  if (optimizer.kind === 'adam' || optimizer.kind === 'adamw') {
    const rate = (learningRate * Math.sqrt(1 - optimizer.beta2 ** t)) / (1 - optimizer.beta1 ** t);
    x.m += (1 - optimizer.beta1) * (g - x.m);
    x.v += (1 - optimizer.beta2) * ((g * g) / defaultShards - x.v);
    x.w = x.w * (1 - learningRate * decayOf(optimizer)) - (rate * x.m) / (Math.sqrt(x.v) + optimizer.epsilon);
    return rate;
  }
  if (optimizer.kind === 'rmsprop') x.v += (1 - optimizer.rho) * ((g * g) / defaultShards - x.v);
  const scale = optimizer.kind === 'rmsprop' ? 1 / Math.sqrt(x.v + optimizer.epsilon) : 1;
  x.m = ('momentum' in optimizer ? optimizer.momentum : 0) * x.m + learningRate * scale * g;
  x.w -= x.m;
  return learningRate;
}

const decayOf = (optimizer: Optimizer): number => (optimizer.kind === 'adamw' ? optimizer.weightDecay : 0);
const mean = (values: readonly number[]): number => values.reduce((sum, x) => sum + x, 0) / values.length;
/** The logarithm that a float32's bit pattern is, and its inverse. */
const bitsOf = (x: number): number => new Int32Array(Float32Array.of(Math.max(x, 2 ** -64)).buffer)[0] as number;
const fromBits = (bits: number): number => new Float32Array(Int32Array.of(bits).buffer)[0] as number;

/** The weight of the squared mean direction in the second moment, after a round that starts at step `first` (ADR 28). */
function signalShare(optimizer: Optimizer, first: number, rates: readonly number[]): number {
  const [shared, steps] = [1 - 1 / defaultShards, rates.length];
  if (optimizer.kind === 'rmsprop') return shared * (1 - optimizer.rho ** steps) * (1 - optimizer.momentum) ** 2;
  if (!('beta2' in optimizer)) return 0;
  const weight = (1 - optimizer.beta2 ** steps) / (1 - optimizer.beta2 ** (first - 1 + steps));
  return shared * weight * (mean(rates) / learningRate) ** 2;
}

function expectedElements({ optimizer, steps, localSteps = 1 }: Options): Element[] {
  let shared = Array.from({ length }, (): Element => ({ w: 1, m: 0, v: 0 }));
  for (let first = 1; first <= steps; first += localSteps) {
    const rates: number[] = [];
    const replicas = Array.from({ length: defaultShards }, (_, shard) => {
      const replica = structuredClone(shared);
      for (let t = first; t < first + localSteps && t <= steps; t++) {
        const gradient = gradientAt(
          replica.map(({ w }) => w),
          t,
          shard,
        );
        for (const [i, x] of replica.entries())
          rates[t - first] = optimizerStep(optimizer, x, gradient[i] as number, t);
      }
      return replica;
    });
    shared = shared.map((start, i) => {
      const own = replicas.map((replica) => replica[i] as Element);
      const decayed = start.w * (1 - learningRate * decayOf(optimizer)) ** rates.length;
      const plainStep = (decayed - mean(own.map((x) => x.w))) / rates.length;
      const growth = 1 + signalShare(optimizer, first, rates) * (plainStep / mean(rates)) ** 2;
      const [meanStep, v] = [plainStep / Math.sqrt(growth), growth * fromBits(mean(own.map((x) => bitsOf(x.v))))];
      return {
        w: decayed - rates.length * meanStep,
        v,
        m: 'beta1' in optimizer ? (meanStep / mean(rates)) * (Math.sqrt(v) + optimizer.epsilon) : meanStep,
      };
    });
  }
  return shared;
}

const changeOf = (values: ArrayLike<number>): number[] => Array.from(values, (value) => value - 1);

for (const optimizer of [
  { kind: 'sgd' },
  { kind: 'momentum', momentum: 0.9, nesterov: false },
  adam,
  { ...adam, kind: 'adamw', weightDecay: 2 },
  { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0.5 },
] as const) {
  test(`local SGD with the ${optimizer.kind} optimizer matches a reference implementation`, async () => {
    const options = { optimizer, steps: 14, localSteps: 4 };
    const [{ tensor }, expected] = [await trained(options), expectedElements(options)];
    const distance = relativeDistance(changeOf(tensor.value), changeOf(expected.map(({ w }) => w)));
    assert.ok(distance < ('epsilon' in optimizer ? 1e-2 : 1e-4), `${distance}`);
    assert.equal(tensor.updates, 14);
    const moments = tensor.slots.get('v') ?? tensor.slots.get('meanSquare') ?? [];
    // Every second moment is close to its own value, however small it is.
    for (const [i, v] of [...moments].entries()) assert.ok(Math.abs(v / (expected[i]?.v as number) - 1) < 0.03);
  });
}

/** How far local steps move the weights, relative to steps on the global batch at the same learning rate. */
async function relativeProgress(options: Omit<Options, 'steps' | 'localSteps'>): Promise<number> {
  const progress = async (localSteps: number): Promise<number> =>
    mean(changeOf((await trained({ ...options, steps: 96, localSteps })).tensor.value));
  return (await progress(16)) / (await progress(1));
}

for (const optimizer of [adam, { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0.5 }] as const) {
  // With little noise, the local steps themselves are up to √shards times too long.
  for (const [noise, ratioMax] of [
    [20, 1.05],
    [1, 1.15],
  ] as const) {
    test(`local SGD with ${optimizer.kind} converges about as fast as synchronous training (noise ${noise})`, async () => {
      for (const shards of [4, 8, 32, 128]) {
        const ratio = await relativeProgress({ optimizer, shards, noise });
        assert.ok(ratio > 0.9 && ratio < ratioMax, `${shards} shards: ${ratio}`);
      }
    });
  }
}

test('with local SGD, the weight EMA decays once per local step, not once per synchronization', async () => {
  const after = async (steps: number) =>
    (await trained({ optimizer: adam, steps, localSteps: 4, emaDecay: 0.5 })).tensor;
  const [first, second] = [await after(4), await after(7)];
  const expected = second.value.map((value, i) => (first.value[i] as number) / 8 + (value * 7) / 8);
  assert.ok(relativeDistance(changeOf(second.average?.values ?? []), changeOf(expected)) < 1e-4);
});

test('skipped local steps (NaN or no samples) are excluded from the loss and sample totals', async () => {
  const trouble = (step: number, shard: number) => {
    if (shard === 3 || step === 6) return 'empty';
    return step === 2 && shard === 1 ? 'NaN' : null;
  };
  const options = { optimizer: { kind: 'sgd' }, steps: 6, localSteps: 5, trouble } as const;
  const { sums, tensor } = await trained({ ...options, onNonFinite: 'skipStep' });
  const totals = { loss: 7 * fixedPointScale, correct: 14 * fixedPointScale, penalty: 0 };
  assert.deepEqual(sums, { count: 14, stepsSkipped: 2, learningRate, totals });
  assert.ok(tensor.value.every(Number.isFinite));
  await assert.rejects(trained(options), { code: 'NonFinite', data: { stage: 0, step: 2, tensor: 'kernel' } });
});

test('the displayed step count advances during local steps, before the weights are averaged', async () => {
  const { shown } = await trained({ optimizer: adam, steps: 8, localSteps: 4 });
  assert.deepEqual(shown, shown.toSorted());
  assert.deepEqual([...new Set(shown)], [0, 1, 2, 3, 4, 5, 6, 7]);
});
