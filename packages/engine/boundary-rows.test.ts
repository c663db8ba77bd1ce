import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { joinBoundary, splitBoundary } from './boundary-rows.ts';
import { createEngine } from './create-engine.ts';

test('the outputs of several frozen layers can be concatenated per sample and split again without change', async () => {
  await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const shapes = { a: [1], b: [2, 2], c: [2] };
  const graph = { layers: Object.entries(shapes).map(([path, outputShape]) => ({ path, outputShape })) };
  const partition = { boundary: ['b', 'a', 'c'] } as unknown as Partition;
  tf.tidy(() => {
    const outputs = new Map([
      ['a', tf.tensor([5, 50], [2, 1])],
      ['b', tf.tensor([1, 2, 3, 4, 10, 20, 30, 40], [2, 2, 2])],
      ['c', tf.tensor([6, 7, 60, 70], [2, 2])],
    ]);
    const rows = joinBoundary(partition, outputs) as tf.Tensor2D;
    assert.deepEqual(rows.arraySync(), [
      [1, 2, 3, 4, 5, 6, 7],
      [10, 20, 30, 40, 50, 60, 70],
    ]);
    const divided = splitBoundary(graph as unknown as Graph, partition, rows);
    for (const [path, tensor] of outputs) assert.deepEqual(divided.get(path)?.arraySync(), tensor.arraySync());
  });
});
