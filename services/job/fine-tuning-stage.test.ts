import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasFineTuningStage } from './fine-tuning-stage.ts';
import { fitPreset } from './fit-preset.ts';
import { parseJobFile } from './parse.ts';
import { presetStages } from './presets.ts';

function specOf(task: string, preset: string, fields: object = {}) {
  const job = { task, model: 'hf:a/b', data: 'data.jsonl', train: { schedule: { preset } }, ...fields };
  return parseJobFile(JSON.stringify(job), 'job.yaml').job.spec;
}

test('by default, backbone fine-tuning requires 100 training samples for NER and 2,000 for classification', () => {
  const sizes = (task: string, preset: string, fields?: object) =>
    [99, 100, 1999, 2000].filter((samples) => hasFineTuningStage(specOf(task, preset, fields), samples));
  assert.deepEqual(sizes('tokenClassification', 'full'), [100, 1999, 2000]);
  assert.deepEqual(sizes('textClassification', 'last-blocks'), [2000]);
  assert.deepEqual(sizes('textClassification', 'full'), []);
  assert.deepEqual(sizes('tokenClassification', 'full', { defaults: 3 }), [], 'runs of 0.3.0 keep their stages');
  assert.deepEqual(sizes('tokenClassification', 'full', { model: { source: 'hf:a/b', adapters: {} } }), []);
});

test('full fine-tuning for NER has one stage of about 200 steps, whose best epoch has the highest entity F1', () => {
  const options = { epochs: undefined, learningRate: 1e-3, blocks: 6, hasHead: true };
  const stagesFor = (stepsPerEpoch: number) => {
    const fit = {
      ...options,
      trainSamples: 8 * stepsPerEpoch,
      stepsPerEpoch,
      microBatchMax: 16,
      probeWidth: undefined,
    };
    const spec = specOf('tokenClassification', 'full');
    return fitPreset(presetStages('full', options), spec, { ...fit, isTransformer: true });
  };
  assert.deepEqual(stagesFor(50), [
    {
      name: 'all',
      trainable: ['head/**', 'backbone/**'],
      epochs: 4,
      advanceOn: { metric: 'entityF1', patience: 3 },
      curve: 'cosine',
      learningRate: 5e-5,
      warmup: 25,
    },
  ]);
  assert.deepEqual(
    [13, 1000].map((steps) => stagesFor(steps)[0]?.epochs),
    [10, 3],
  );
});
