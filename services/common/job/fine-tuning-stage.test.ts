import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fineTuningStage, hasFineTuningStage } from './fine-tuning-stage.ts';
import { parseJobFile } from './parse.ts';

function specOf(task: string, defaults?: number) {
  const job = { task, defaults, model: 'hf:a/b', data: 'data.jsonl', train: { schedule: { preset: 'last-blocks' } } };
  return parseJobFile(JSON.stringify(job), 'job.yaml').job.spec;
}

test('NER gets the fine-tuning stage from 100 training samples on, and classification from 2,000', () => {
  const sizes = (task: string, defaults?: number) =>
    [99, 100, 1999, 2000].filter((samples) => hasFineTuningStage(specOf(task, defaults), samples));
  assert.deepEqual(sizes('tokenClassification'), [100, 1999, 2000]);
  assert.deepEqual(sizes('textClassification'), [2000]);
  assert.deepEqual(sizes('tokenClassification', 3), [], 'runs of 0.3.0 keep their stages');
});

test('entity F1 selects the best epoch of the fine-tuning stage for NER', () => {
  const fit = {
    trainSamples: 400,
    stepsPerEpoch: 50,
    blocks: 6,
    learningRate: 1e-3,
    probeWidth: 768,
    isTransformer: true,
  };
  const { trainable, epochs, advanceOn } = fineTuningStage(specOf('tokenClassification'), fit);
  assert.deepEqual([trainable, epochs, advanceOn?.metric], [['head/**', 'last(2)'], 5, 'entityF1']);
});
