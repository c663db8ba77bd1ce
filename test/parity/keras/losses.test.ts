// Every loss matches Keras' per-sample value and gradient on every engine, for one-hot and soft targets, and for
// confidently right and confidently wrong predictions. Keras' values are recorded because it is slow to start;
// UPDATE_GOLDEN=1 records them again.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { type ClassLoss, lossesOfClasses } from '@thaw/tasks/objectives/classification/losses.ts';
import { kerasPython } from '../../support/keras.ts';
import { skipWithoutTensorflow } from '../../support/tensorflow.ts';

interface Recorded {
  readonly losses: {
    readonly classes: number;
    readonly logits: readonly number[];
    readonly targets: readonly number[];
    readonly cases: readonly {
      readonly loss: ClassLoss;
      readonly values: readonly number[];
      readonly gradient: readonly number[];
    }[];
  };
}

const tolerance = 2e-6;
const goldenFile = path.join(import.meta.dirname, 'losses.golden.json');
if (process.env.UPDATE_GOLDEN) await recordAgain();
const { losses } = JSON.parse(await readFile(goldenFile, 'utf8')) as Recorded;
const { classes } = losses;
const samples = losses.logits.length / classes;

async function recordAgain(): Promise<void> {
  const python = await kerasPython();
  if (typeof python === 'string') return assert.fail(python);
  const found = JSON.parse(await python.run(path.join(import.meta.dirname, 'losses.py'), [])) as unknown;
  await writeFile(goldenFile, `${JSON.stringify(found, null, 2)}\n`);
}

/** Per-sample losses, and the gradient of their sum. */
function lossesOf(loss: ClassLoss, logits: readonly number[], targets: readonly number[]) {
  return tf.tidy(() => {
    const target = tf.tensor2d([...targets], [targets.length / classes, classes]);
    const x = tf.tensor2d([...logits], target.shape);
    const of = (outputs: tf.Tensor): tf.Tensor => lossesOfClasses(tf, { outputs, targets: target }, loss);
    const gradient = tf.grad((input: tf.Tensor) => tf.sum(of(input)))(x);
    return { values: [...of(x).dataSync()], gradient: [...gradient.dataSync()] };
  });
}

function assertNear(found: readonly number[], expected: readonly number[], what: string): void {
  assert.equal(found.length, expected.length);
  for (const [i, value] of found.entries()) {
    const wanted = expected[i] as number;
    const far = Math.abs(value - wanted) > tolerance * Math.max(1, Math.abs(wanted));
    assert.ok(!far, `${what} ${i} is ${value}; Keras has ${wanted}`);
  }
}

/** Called first because it opens the engine, and tests start as soon as they are declared. */
const withoutTensorflow = await skipWithoutTensorflow();

for (const kind of ['cpu', 'wasm', 'tensorflow'] as const satisfies readonly EngineKind[]) {
  describe(`losses on ${kind}`, { skip: kind === 'tensorflow' && withoutTensorflow }, () => {
    for (const { loss, values, gradient } of losses.cases) {
      it(`${JSON.stringify(loss)} matches Keras`, async () => {
        await createEngine({ kind, threads: 1, gpus: 0 });
        const found = lossesOf(loss, losses.logits, losses.targets);
        assertNear(found.values, values, 'the loss of sample');
        assertNear(found.gradient, gradient, 'the gradient at');
      });
    }

    for (const { loss } of losses.cases) {
      it(`${JSON.stringify(loss)} stays finite where a probability is 0 or 1`, async () => {
        await createEngine({ kind, threads: 1, gpus: 0 });
        const { values, gradient } = lossesOf(loss, [200, 0, 0, -200, 200, 0, 0, -200], [1, 0, 0, 0, 0, 0, 0, 1]);
        assert.ok([...values, ...gradient].every(Number.isFinite), `${values} ${gradient}`);
        assert.ok((values[0] as number) < (values[1] as number));
      });
    }
  });
}

const kinds = {
  crossEntropy: true,
  binaryCrossEntropy: true,
  focal: true,
  mse: true,
  mae: true,
  huber: true,
} satisfies Readonly<Record<ClassLoss['kind'], true>>;

it('the test cases that compare losses with Keras include every kind of loss, as well as soft targets', () => {
  assert.deepEqual(new Set(losses.cases.map(({ loss }) => loss.kind)), new Set(Object.keys(kinds)));
  assert.ok(samples >= 4 && losses.targets.some((share) => share > 0 && share < 1));
});
