import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { outputShapeOf } from '@thaw/graph/grid.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeShapes } from '../../test/support/fixtures/tiny-shapes.ts';
import { prepareJob } from './prepare-job.ts';

it('a semantic segmentation job gets a default head, loss and schedule', async (context) => {
  const baseDir = await temporaryFolder(context);
  await writeShapes(baseDir, 40);
  const model = { source: 'builtin:mobilenetV2', weights: { none: {} }, input: { width: 64, height: 48 } };
  const jobText = JSON.stringify({ task: 'semanticSegmentation', model, data: { source: 'shapes', shards: 2 } });
  const prepare = (...set: string[]) =>
    prepareJob({ jobText, fileName: 'job.yaml', baseDir, cacheDirectory: path.join(baseDir, 'cache'), set });

  await context.test(
    'by default, a segmentation head reads three backbone feature maps and trains with a Dice loss term',
    async () => {
      const { job, graph } = await prepare();
      assert.deepEqual(outputShapeOf(graph), [12, 16, 3]);
      const trained = selectTrainable(graph, ['head/**']).tensors.map(({ name }) => name);
      assert.deepEqual(
        partitionFor(graph, trained).boundary,
        [3, 6, 13].map((block) => `backbone/block_${block}_expand_relu`),
      );
      assert.deepEqual([job.train.loss, job.output.metric], [{ kind: 'crossEntropyDice', dice: 1 }, 'meanIou']);
    },
  );

  await context.test(
    'the default learning rate is constant until the mean IoU plateaus, then follows a cosine decay',
    async () => {
      const [head, decay, ...others] = (await prepare()).job.stages;
      assert.deepEqual(
        [head?.length, head?.curve, head?.advanceOn],
        [{ kind: 'epochs', epochs: 100 }, 'constant', { metric: 'meanIou', mode: 'max', patience: 8, minDelta: 0.002 }],
      );
      assert.deepEqual(
        [decay?.length, decay?.curve, decay?.onEnter, decay?.onWorse, decay?.batchNorm, others],
        [{ kind: 'epochs', epochs: 19 }, 'cosine', 'restoreBest', 'rollback', 'train', []],
      );
    },
  );

  await context.test('a segmentation job with a number of epochs trains in one stage of fixed length', async () => {
    const { job } = await prepare('epochs=31');
    assert.deepEqual(
      job.stages.map((stage) => [stage.length, stage.learningRate, stage.warmupSteps, stage.curve, stage.batchNorm]),
      [[{ kind: 'epochs', epochs: 31 }, 0.03, 10, 'cosine', 'train']],
    );
  });

  await context.test(
    "an explicit loss, learning rate and epoch count override the feature pyramid head's defaults",
    async () => {
      const { job } = await prepare(
        'train.loss={crossEntropy: {}}',
        'train.optimizer={adam: {learningRate: 0.002}}',
        'train.schedule={preset: lp-ft, epochs: 3}',
      );
      assert.deepEqual([job.model.head[0]?.kind, job.train.loss.kind], ['featurePyramid', 'crossEntropy']);
      assert.deepEqual(
        job.stages.map(({ length, learningRate }) => [length, learningRate]),
        [0.002, 0.0002].map((rate) => [{ kind: 'epochs', epochs: 3 }, rate]),
      );
    },
  );

  await context.test(
    'a segmentation job that customizes its feature pyramid head keeps the default loss and schedule',
    async () => {
      const { job } = await prepare('model.head=[{featurePyramid: {filters: 8}}]');
      assert.deepEqual(job.model.head.slice(0, -1), [{ kind: 'featurePyramid', filters: 8 }]);
      assert.deepEqual([job.train.loss.kind, job.stages[0]?.batchNorm], ['crossEntropyDice', 'train']);
    },
  );

  for (const field of [
    'model.cut=block_5_add',
    'model.head=[{convolution: {filters: 8}}]',
    'train.schedule={preset: full}',
    'train.schedule={stages: [{name: head, trainable: [head/**], epochs: 1}]}',
  ]) {
    await context.test(`a segmentation job that sets ${field} gets no feature pyramid`, async () => {
      const { model, train, stages } = (await prepare(field)).job;
      assert.ok(!model.head.some(({ kind }) => kind === 'featurePyramid'));
      assert.deepEqual([train.loss.kind, stages[0]?.curve], ['crossEntropy', 'constant']);
    });
  }
});
