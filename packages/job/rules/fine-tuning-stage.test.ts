import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJobFile } from '../parse.ts';
import { resolveStages } from '../resolve.ts';
import { hasFineTuningStage } from './fine-tuning-stage.ts';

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
  assert.deepEqual(sizes('tokenClassification', 'full', { model: { source: 'hf:a/b', adapters: {} } }), []);
});

test('full fine-tuning for NER has one stage of about 200 steps, whose best epoch has the highest entity F1', () => {
  const stagesFor = (stepsPerEpoch: number) => {
    const labels = { names: [], values: new Array<number>(16 * stepsPerEpoch).fill(0) };
    return resolveStages(
      specOf('tokenClassification', 'full', { train: { microBatch: 2, schedule: { preset: 'full' } } }),
      { blocks: 6, isTransformer: true, labels },
    );
  };
  const [stage, ...others] = stagesFor(50);
  assert.deepEqual(
    [stage, ...others],
    [
      {
        ...stage,
        name: 'all',
        select: ['head/**', 'backbone/**'],
        length: { kind: 'epochs', epochs: 4 },
        advanceOn: { metric: 'entityF1', mode: 'max', patience: 3, minDelta: 0 },
        curve: 'cosine',
        learningRate: 5e-5,
        warmupSteps: 25,
      },
    ],
  );
  assert.deepEqual(
    [13, 1000].map((steps) => stagesFor(steps)[0]?.length),
    [10, 3].map((epochs) => ({ kind: 'epochs', epochs })),
  );
});
