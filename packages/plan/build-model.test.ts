import assert from 'node:assert/strict';
import { test } from 'node:test';
import { layerChain } from '@thaw/graph/testing/layer-chain.ts';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { tinyOutput } from '../../test/support/fixtures/tiny-graph.ts';
import { buildTrainableModel } from './build-model.ts';

test("a pretrained classifier's weights are reused only if the new head attaches at the same layer", async () => {
  const dense = (name: string) => [name, 'Dense', { units: 1 }] as const;
  const graph = layerChain([24, 24, 3], ['pool', 'GlobalAveragePooling2D', {}], dense('inner'), dense('last'));
  const classes = ['a', 'b', 'c'];
  const data = Float32Array.of(1, 2, 3);
  const ownHead = { kind: 'classes', labels: classes, kernel: { shape: [1, 3], data }, bias: { shape: [3], data } };
  const source = { graph, ownHead, weights: new Map(), defaultCut: 'last', digest: '' };
  const resolved = resolvedTinyJob({ spec: { output: { formats: ['safetensors'] } } });
  const biasWith = async (cut: string, ...head: object[]) => {
    const job = { ...resolved, model: { ...resolved.model, head: [...head, tinyOutput] } };
    const { weights } = await buildTrainableModel({ job, pretrained: { source, cut } } as never, {
      classes,
      baseDirectory: '',
    });
    return [...(weights.get('head/output/bias')?.data ?? [])];
  };
  assert.deepEqual(await biasWith('last'), [1, 2, 3]);
  assert.deepEqual(await biasWith('inner'), [0, 0, 0]);
  assert.deepEqual(await biasWith('last', { ...tinyOutput, units: 1, activation: 'relu' }), [0, 0, 0]);
});
