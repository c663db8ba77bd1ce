import assert from 'node:assert/strict';
import { it } from 'node:test';
import { labelEntropy } from './label-entropy.ts';

const none = { labels: new Uint32Array(0) };
const manifest = {
  classes: ['a', 'b'],
  sets: { train: { labels: Uint32Array.of(0, 0, 0, 1) }, validation: none, test: none },
};

for (const [kind, labelSmoothing, classWeights, expected] of [
  ['crossEntropy', 0, null, '0.5623'],
  ['crossEntropy', 0.2, null, '0.6109'],
  ['crossEntropy', 0, [2 / 3, 2], '0.6931'],
  ['binaryCrossEntropy', 0, null, '0.5623'],
  ['focal', 0, null, undefined],
] as const) {
  it(`${kind} with smoothing ${labelSmoothing} and class weights ${classWeights} collapses to ${expected}`, () => {
    const loss = { kind, labelSmoothing };
    assert.equal(labelEntropy({ loss, classWeights }, manifest).labelEntropy?.toFixed(4), expected);
  });
}
