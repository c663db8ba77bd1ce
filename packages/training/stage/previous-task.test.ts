import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Graph } from '@thaw/graph/graph.ts';
import { smallGraph } from '../testing/small-model.ts';
import { openPreviousTask } from './previous-task.ts';

test('forgetting is measured with the original classifier head and loss, not those of the new task', () => {
  const old = smallGraph();
  const graph = { ...old, layers: old.layers.filter(({ path }) => path !== old.output) };
  const context = { graph, job: { task: 'regression', train: { seed: 5, loss: { kind: 'huber' } } } };
  const model = { onGraph: (network: Graph) => ({ stageProgram: (options: object) => ({ network, options }) }) };
  const opening = { stage: { microBatch: 4 }, changing: ['backbone/block3_bn/beta', 'head/new/kernel'] };
  assert.deepEqual(openPreviousTask({ model, context } as never, old, opening), {
    network: old,
    options: {
      trainable: ['backbone/block3_bn/beta', 'head/output/kernel', 'head/output/bias'],
      seed: 5,
      blockSize: 32,
      microBatch: 4,
      task: 'imageClassification',
      loss: { kind: 'crossEntropy', labelSmoothing: 0 },
    },
  });
});
