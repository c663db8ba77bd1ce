import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyDetr } from '../../test/support/fixtures/tiny-detr.ts';
import { writeShapes } from '../../test/support/fixtures/tiny-shapes.ts';
import { prepareJob } from './prepare-job.ts';

it('an object detection job gets a default head, loss and schedule that suit its model', async (context) => {
  const baseDir = await temporaryFolder(context);
  await writeShapes(baseDir, 20);
  await writeTinyDetr(path.join(baseDir, 'detr'));
  const jobText = JSON.stringify({ task: 'objectDetection', model: { source: 'file:detr' }, data: 'shapes' });
  const prepare = (...set: string[]) =>
    prepareJob({ jobText, fileName: 'job.yaml', baseDir, cacheDirectory: path.join(baseDir, 'cache'), set });
  const asBackbone = 'model.cut=conv4_block1_out';

  await context.test(
    'fine-tuning DETR keeps the pretrained weights for box regression and for classes it already knows',
    async () => {
      const { job, weights, manifest } = await prepare();
      const source = await openModelSource('file:detr', { baseDirectory: baseDir });
      assert.deepEqual([job.train.loss.kind, manifest.classes], ['setPrediction', ['disc', 'square']]);
      assert.deepEqual(weights.get('head/box_3/kernel')?.data, source.weights.get('backbone/box_3/kernel')?.data);
      const [, disc, , none] = source.weights.get('backbone/classes/bias')?.data ?? [];
      assert.deepEqual([...(weights.get('head/classes/bias')?.data ?? [])].toSpliced(1, 1), [disc, none]);
    },
  );

  await context.test(
    "DETR's linear-probe-then-fine-tune schedule trains the head, then the decoder, then the whole model",
    async () => {
      const { job, graph } = await prepare('train.schedule={preset: lp-ft}');
      const boundaries = job.stages.slice(1).map(({ select }) => {
        return partitionFor(
          graph,
          selectTrainable(graph, select).tensors.map(({ name }) => name),
        ).boundary;
      });
      assert.deepEqual(boundaries, [
        ['backbone/decoder_norm'],
        ['backbone/encoder_1_mlp_norm', 'backbone/memory_positions'],
        [graph.input],
      ]);
    },
  );

  await context.test('DETR gets adapters in all attention layers', async () => {
    assert.equal((await prepare('model.adapters={rank: 2}')).graph.adapters?.length, 12);
  });

  await context.test('a detector that serves as a backbone gets a normalized head and cosine stages', async () => {
    const { job } = await prepare(asBackbone);
    assert.deepEqual([job.train.loss.kind, job.stages[0]?.curve], ['qualityBoxes', 'cosine']);
    assert.equal(job.model.head[1]?.kind, 'batchNormalization');
  });

  await context.test("DETR's set prediction loss is rejected for a detection head that is not DETR-style", async () => {
    await assert.rejects(prepare(asBackbone, 'train.loss={setPrediction: {}}'), {
      code: 'JobInvalid',
      message: /spec\.train\.loss/,
    });
  });
});
