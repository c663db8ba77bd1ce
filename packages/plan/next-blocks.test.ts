import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { tinyGraph } from '../../test/support/fixtures/tiny-graph.ts';
import { nextBlocks } from './next-blocks.ts';

test('a video job, unlike an image job, is advised to also cache features for unfreezing one more block later', () => {
  const graph = tinyGraph();
  const next = (select: readonly string[], changes: Partial<ResolvedJob> = {}): readonly string[] | null => {
    const job = resolvedTinyJob();
    const stages = job.stages.slice(0, 1).map((stage) => ({ ...stage, select }));
    const trained = selectTrainable(graph, select).tensors.map(({ name }) => name);
    const partition = partitionFor(graph, trained);
    return nextBlocks({
      job: { ...job, stages, task: 'videoClassification', ...changes },
      graph,
      stages: [{ partition }],
    });
  };
  assert.deepEqual(next(['head/**']), ['head/**', 'last(1)']);
  assert.deepEqual(next(['head/**', 'last(2)']), ['head/**', 'last(3)']);
  assert.equal(next(['head/**', 'backbone/**']), null, 'it reads them in any case');
  assert.equal(next(['head/**'], { task: 'imageClassification' }), null);
  const { trainers } = resolvedTinyJob();
  assert.equal(next(['head/**'], { trainers: { ...trainers, cache: { alsoFor: [['head/**', 'last(2)']] } } }), null);
});

test('the plan does not suggest caching extra features for action detection, adapters or full fine-tuning', () => {
  const graph = tinyGraph();
  const resolved = resolvedTinyJob();
  const job = { ...resolved, task: 'videoClassification' } as const;
  const planned = { job, graph, stages: [{ partition: partitionFor(graph, ['head/output/kernel']) }] };
  assert.deepEqual(nextBlocks(planned), ['head/**', 'last(2)']);
  assert.equal(nextBlocks({ ...planned, job: { ...job, task: 'actionDetection' } }), null);
  assert.equal(nextBlocks({ ...planned, graph: { ...graph, adapters: [] } }), null);
  const whole = { partition: partitionFor(graph, ['backbone/block1_conv/kernel']) };
  assert.equal(nextBlocks({ ...planned, stages: [...planned.stages, whole] }), null, 'a later stage reads all samples');
  const stages = job.stages.map((stage) => ({ ...stage, select: ['last(3)'] }));
  assert.equal(nextBlocks({ ...planned, job: { ...job, stages } }), null);
});
