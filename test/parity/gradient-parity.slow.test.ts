// Every supported layer kind matches the plain JavaScript backend on every engine, forward and backward.

import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { runEagerly } from '@thaw/engine/tensor-function.ts';
import { compileGraphs } from '@thaw/engine/tensorflow/compile-graph.ts';
import { tensorflowBackend } from '@thaw/engine/tensorflow/load-tensorflow.ts';
import { layerKinds } from '@thaw/graph/layers/layers.ts';
import { clipCases, frozenClipCases } from '../support/clip-cases.ts';
import { batchCases, frozenCases, type LayerCase, layerCases } from '../support/layer-cases.ts';
import { layerGradients, layerOutput } from '../support/layer-gradients.ts';
import { relativeDistance } from '../support/tensor-distance.ts';
import { skipWithoutTensorflow } from '../support/tensorflow.ts';
import { tokenCases } from '../support/token-cases.ts';

const tolerance = 1e-5;
const skip = await skipWithoutTensorflow();
const engines = [
  { engine: 'tensorflow', skip, compile: () => compileGraphs(tensorflowBackend()) },
  { engine: 'wasm', skip: false, compile: () => runEagerly },
] as const;

before(async () => {
  for (const kind of ['wasm', 'cpu'] as const) await createEngine({ kind, threads: 1, gpus: 0 });
});

it('the gradient parity cases cover every layer kind', () => {
  const covered = new Set([
    'InputLayer',
    ...[...layerCases, ...clipCases, ...tokenCases].flatMap(({ kinds }) => kinds),
  ]);
  assert.deepEqual([...covered].sort(), Object.keys(layerKinds).sort());
});

for (const { engine, skip, compile } of engines) {
  describe(`layers on ${engine} versus plain JavaScript`, { skip }, () => {
    for (const layerCase of [...layerCases, ...batchCases, ...clipCases, ...tokenCases]) {
      it(`${layerCase.name} gives the same outputs and gradients on both backends`, async () => {
        assertClose(
          await onBackend(engine, () => layerGradients(layerCase, compile())),
          await inPlainJavaScript(layerCase),
        );
      });
    }
    for (const layerCase of [...frozenCases, ...frozenClipCases]) {
      it(`${layerCase.name} gives the same outputs on both backends`, async () => {
        assertClose(
          await onBackend(engine, () => layerOutput(layerCase)),
          await onBackend('cpu', () => layerOutput(layerCase)),
        );
      });
    }
  });
}

it('a ReLU with max_value 0 has zero outputs and zero gradients', async () => {
  const relu = layerCases.find(({ name }) => name === 'ReLU with ceiling 1') as LayerCase;
  const layers = relu.graph.layers.map((layer) =>
    layer.kind === 'ReLU' ? { ...layer, config: { max_value: 0 } } : layer,
  );
  const results = await onBackend('cpu', () => layerGradients({ ...relu, graph: { ...relu.graph, layers } }));
  for (const values of results.values()) assert.ok(values.every((value) => value === 0));
});

type Results = ReadonlyMap<string, Float32Array>;

function assertClose(found: Results, expected: Results): void {
  for (const [name, values] of expected) {
    const distance = relativeDistance(found.get(name) ?? [], values);
    assert.ok(distance <= tolerance, `${name}: ${distance.toExponential(1)} of its norm apart`);
    const compared = values.some((value) => value !== 0);
    assert.ok(compared, `${name}: all zero, so nothing was compared`);
  }
}

const plainGradients = new Map<LayerCase, Results>();

/** The output and the gradients that all engines are compared with. */
async function inPlainJavaScript(layerCase: LayerCase): Promise<Results> {
  const results = plainGradients.get(layerCase) ?? (await onBackend('cpu', () => layerGradients(layerCase)));
  plainGradients.set(layerCase, results);
  return results;
}

async function onBackend<T>(backend: string, compute: () => T): Promise<T> {
  await tf.setBackend(backend);
  return compute();
}
