import assert from 'node:assert/strict';
import { it } from 'node:test';
import { deviceDropout } from '@thaw/engine/device/device-dropout.ts';
import { dropoutMask } from '@thaw/engine/model/dropout-mask.ts';
import { compileGraphs } from '@thaw/engine/tensorflow/compile-graph.ts';
import { tensorflowBackend } from '@thaw/engine/tensorflow/load-tensorflow.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { skipWithoutTensorflow, tensorflowOn } from '../support/tensorflow.ts';

const masks = [
  { layer: 'attention', rate: 0.1, shape: [2, 3, 97, 97] },
  { layer: 'branch', rate: 0.5, shape: [2, 1, 1] },
  { layer: 'windows', rate: 0.9, shape: [6, 5] },
  { layer: 'unused', rate: 0, shape: [2, 7] },
];

it('dropout masks generated on the device equal those generated on the host', {
  skip: await skipWithoutTensorflow(),
}, async () => {
  await tensorflowOn('device');
  const layers = masks.map(({ layer, rate }) => ({ path: layer, dropout: { rate } }) as Layer);
  const program = compileGraphs(tensorflowBackend())<{ epoch: number; sampleIds: readonly string[] }>(
    (_feed, _rows, trace) => {
      const mask = deviceDropout(trace ?? assert.fail(), { seed: 3, microBatch: 2, layers }) ?? assert.fail();
      return masks.map(({ shape }, index) => mask(layers[index] as Layer, shape));
    },
  );
  for (const batch of [
    { epoch: 0, sampleIds: ['a', 'b'] },
    { epoch: 1, sampleIds: ['c', 'a'] },
  ]) {
    assert.deepEqual(
      program.run(batch),
      masks.map((mask) => dropoutMask({ ...mask, ...batch, seed: 3 })),
    );
  }
});
