import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { resolvedTinyJob, someLabels } from '../../../../test/support/fixtures/resolved-tiny-job.ts';
import { aTinyJob, type Fields } from '../../../../test/support/fixtures/tiny-job.ts';
import { resolveClassWeights } from './class-weights.ts';

const train = (changes: Fields): Fields => ({ spec: { train: changes } });

const losses: readonly (readonly [written: Fields, resolved: Fields, activation: string])[] = [
  [{}, { kind: 'crossEntropy', labelSmoothing: 0 }, 'softmax'],
  [{ loss: { crossEntropy: { labelSmoothing: 0.1 } } }, { kind: 'crossEntropy', labelSmoothing: 0.1 }, 'softmax'],
  [{ loss: { binaryCrossEntropy: {} } }, { kind: 'binaryCrossEntropy', labelSmoothing: 0 }, 'sigmoid'],
  [{ loss: { focal: {} } }, { kind: 'focal', gamma: 2, alpha: 0.25, labelSmoothing: 0 }, 'softmax'],
  [{ loss: { mse: {} } }, { kind: 'mse' }, 'softmax'],
  [{ loss: { mae: {} } }, { kind: 'mae' }, 'softmax'],
  [{ loss: { huber: {} } }, { kind: 'huber', delta: 1 }, 'softmax'],
];

for (const [written, resolved, activation] of losses) {
  test(`a classifier with train: ${JSON.stringify(written)} uses the ${resolved.kind} loss and a ${activation} output`, () => {
    const job = resolvedTinyJob(train(written));
    assert.deepEqual(job.train.loss, resolved);
    assert.deepEqual(job.model.head.at(-1), { kind: 'dense', units: 3, activation, useBias: true });
  });
}

test('class weights are null by default', () => {
  assert.equal(resolvedTinyJob().train.classWeights, null);
});

test('balanced class weights give every class the same total weight, with a mean sample weight of 1', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 1e6 }), { minLength: 2, maxLength: 50 }), (counts) => {
      const names = counts.map((_, index) => `class ${index}`);
      const weights = resolveClassWeights({ balanced: {} }, { names, counts }) ?? [];
      const sums = counts.map((count, index) => count * (weights[index] as number));
      const samples = counts.reduce((sum, count) => sum + count, 0);
      for (const sum of sums) assert.ok(Math.abs(sum - samples / counts.length) <= 1e-9 * samples);
    }),
  );
});

test('per-class weights given by name are ordered by class index', () => {
  const perClass = { stripes: 3, circle: 0.5, square: 1 };
  assert.deepEqual(resolvedTinyJob(train({ classWeights: { perClass } })).train.classWeights, [0.5, 1, 3]);
});

test('per-class weights match class names that look like numbers or differ in Unicode form or spacing', () => {
  const names = ['01', '1', 'Cafe\u0301', '__proto__', 'null'];
  const text = aTinyJob().replace(
    /^( *)microBatch:/m,
    '$1classWeights: {perClass: {1: 2, 01: 1, Café\u00A0: 3, null: 5, __proto__: 4}}\n$&',
  );
  const { train } = parseJobFile(text, 'job.yaml').job.spec;
  assert.deepEqual(resolveClassWeights(train.classWeights, { names, counts: [] }), [1, 2, 3, 4, 5]);
});

const refused: readonly (readonly [what: string, weights: Fields, counts: readonly number[], message: RegExp])[] = [
  [
    'a class that the data does not have',
    { perClass: { circle: 1, square: 1, stripes: 1, star: 1 } },
    [1, 1, 1],
    /^spec\.train\.classWeights\.perClass: found "star"[^"]*; .* "circle", "square", "stripes"$/,
  ],
  [
    'an omitted class',
    { perClass: { circle: 1, toString: 1 } },
    [1, 1, 1],
    /^spec\.train\.classWeights\.perClass: found "toString".*no weight for "square", "stripes";/,
  ],
  [
    'balancing a class without samples',
    { balanced: {} },
    [3, 0, 2],
    /^spec\.train\.classWeights\.balanced: [^"]*"square";/,
  ],
];

for (const [what, classWeights, counts, message] of refused) {
  test(`class weights are rejected for ${what}`, () => {
    const labels = someLabels(counts);
    assert.throws(() => resolvedTinyJob(train({ classWeights }), { facts: { labels } }), {
      code: 'JobInvalid',
      message,
    });
  });
}

test('if many classes lack a class weight, the error names the first ten and counts the rest', () => {
  const names = [...'abcdefghijklm'];
  assert.throws(() => resolveClassWeights({ perClass: { a: 1 } }, { names, counts: [] }), {
    message: /: found no weight for "b", ("\w", ){8}"k" and 2 more; .* "a", .*"j" and 3 more$/,
  });
});
