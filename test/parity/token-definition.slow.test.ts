// Transformer layers match their reference definitions, and their gradients match finite differences.

import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { caseValues, layerGradients, outputFactors } from '../support/layer-gradients.ts';
import { relativeDistance } from '../support/tensor-distance.ts';
import { tokenCases } from '../support/token-cases.ts';
import { type Numbers, outputByDefinition } from '../support/token-definitions.ts';

const tolerance = 1e-5;
/** Step size of the central differences, small enough never to change a token ID. */
const width = 1e-4;

before(async () => {
  await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  await tf.setBackend('cpu');
});

describe('a transformer layer versus its reference implementation', () => {
  for (const layerCase of tokenCases) {
    it(`${layerCase.name}: equal outputs and gradients`, () => {
      const found = layerGradients(layerCase);
      const { input, weights } = caseValues(layerCase);
      const compare = (name: string, expected: readonly number[]): void => {
        const distance = relativeDistance(found.get(name) ?? [], expected);
        assert.ok(distance <= tolerance, `${name}: ${distance.toExponential(1)} of its norm apart`);
      };
      const { graph, name, isText } = layerCase;
      const samples = samplesOf(input);
      const factors = samplesOf(outputFactors(name, [3, ...(graph.layers.at(-1)?.outputShape ?? [])]));
      /** A sample's share of the linear function of the output that layerGradients() differentiates. */
      const share = (i: number, sample: readonly number[], used: ReadonlyMap<string, Numbers>): number =>
        outputByDefinition(graph, sample, used).reduce((sum, value, j) => sum + value * (factors[i]?.[j] as number), 0);
      compare(
        'output',
        samples.flatMap((sample) => outputByDefinition(graph, sample, weights)),
      );
      // The reference processes one sample at a time, so other samples contribute no gradient.
      if (!isText)
        compare(
          'input',
          samples.flatMap((sample, i) => slopes(sample, (data) => share(i, data, weights))),
        );
      const specs = graph.layers.flatMap((layer) => layer.weights);
      for (const [weight, { shape, data: values }] of weights) {
        // Statistics are measured, so they have no gradient.
        if (specs.some((spec) => spec.name === weight && spec.role.startsWith('moving'))) continue;
        const total = (data: readonly number[]): number => {
          const changed = new Map<string, Numbers>(weights).set(weight, { shape, data });
          return samples.reduce((sum, sample, i) => sum + share(i, sample, changed), 0);
        };
        compare(weight, slopes([...values], total));
      }
    });
  }
});

function samplesOf({ shape: [count = 0], data }: Tensor): number[][] {
  const size = data.length / count;
  return Array.from({ length: count }, (_, i) => [...data.subarray(i * size, (i + 1) * size)]);
}

/** Numerical gradient of a function with respect to each element of `at`. */
function slopes(at: readonly number[], of: (changed: readonly number[]) => number): number[] {
  return at.map((value, i) => (of(at.with(i, value + width)) - of(at.with(i, value - width))) / (2 * width));
}
