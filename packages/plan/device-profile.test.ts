import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { tinyGraph, tinyWeights } from '../../test/support/fixtures/tiny-graph.ts';
import { hasTypicalSpeed, macProfile, relativeSpeedOf, typicalMacsPerSecond } from './device-profile.ts';

test("the estimated forward pass time is the multiply-accumulate count divided by the trainer's typical speed", () => {
  const graph = tinyGraph();
  const job = { trainers: { threads: 2, gpus: 0, engine: 'tensorflow' } } as never;
  // At most 24 x 24 positions, 3 x 3 x 16 inputs and 16 filters.
  const layer = graph.layers.find(({ path: name }) => name.endsWith('block3_conv'));
  const [height = 0, width = 0] = layer?.outputShape ?? [];
  const partition = { ...partitionFor(graph, [layer?.weights[0]?.name ?? '']), prefix: [layer?.path ?? ''] };
  const profile = macProfile({ job, graph, weights: tinyWeights(graph) });
  const seconds = profile({ stage: { microBatch: 1 } as never, partition, trainable: [] }).frozenSeconds;
  assert.ok(Math.abs(seconds * typicalMacsPerSecond(job) - height * width * 9 * 16 * 16) < 1e-3);
  const usual = [
    { gpus: 0, engine: 'tensorflow' },
    { gpus: 1, engine: 'tensorflow' },
    { gpus: 0, engine: 'wasm' },
  ];
  assert.deepEqual(
    usual.map((trainers) => hasTypicalSpeed({ trainers } as never)),
    [true, false, false],
  );
  assert.equal(relativeSpeedOf({ stages: [] } as never, { stages: [] }), undefined);
});
