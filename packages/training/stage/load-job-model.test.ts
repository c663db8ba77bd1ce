import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { randomPixels, randomWeights, smallGraph, smallPreprocessing, smallSide } from '../testing/small-model.ts';
import type { JobContext } from './job-context.ts';
import { loadJobModel } from './load-job-model.ts';

const augment = [{ kind: 'brightness', amount: 0.5 }] as const;

function opened(trainers: object, dataRoot = '') {
  const job = {
    task: 'imageClassification',
    model: { preprocessing: smallPreprocessing },
    data: { augment },
    train: { seed: 5 },
    trainers: { engine: 'cpu', threads: 1, gpus: 0, ...trainers },
  };
  const manifest = { sets: { train: { ids: ['a'], paths: ['a.png'], byteLengths: [] } } };
  const context = { job, graph: smallGraph(), source: randomWeights(smallGraph()), manifest, dataRoot };
  return loadJobModel(context as unknown as JobContext, { onBad: () => assert.fail('a bad sample') });
}

test("training samples use the job's augmentation and seed", async (context) => {
  const folder = await temporaryFolder(context);
  const raw = { width: smallSide, height: smallSide, channels: 3 } as const;
  const bytes = await sharp(randomPixels('a'), { raw }).png().toBuffer();
  await writeFiles(folder, { 'a.png': bytes });
  const reader = await imageModality.open({ settings: smallPreprocessing, augment });
  const expected = [...(await reader.read({ bytes }, viewStream(5, 2, 'a')))];
  assert.notDeepEqual(expected, [...randomPixels('a')]);
  const { model, loadBlock } = await opened({}, folder);
  const { input } = await loadBlock([{ set: 'train', index: 0, view: 2 }]);
  model.dispose();
  assert.deepEqual([...input.subarray(0, expected.length)], expected);
});

test("a trainer applies the job's thread and GPU counts when it loads the model", async () => {
  const { engine, model } = await opened({ threads: 3 });
  model.dispose();
  assert.deepEqual([engine.engineClass.engine, engine.engineClass.threads], ['cpu', 3]);
  await assert.rejects(opened({ gpus: 1 }), { code: 'EngineUnavailable' });
});
