import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolvedTinyJob, someLabels } from '../../../test/support/fixtures/resolved-tiny-job.ts';
import type { Fields } from '../../../test/support/fixtures/tiny-job.ts';
import type { JobFacts } from './resolve.ts';

interface Changes {
  readonly model?: Fields;
  readonly train?: Fields;
  readonly defaults?: number;
  readonly samples?: number;
  readonly facts?: Partial<JobFacts>;
}

function resolved({ model, train, defaults, samples = 80, facts }: Changes) {
  const unset = { microBatch: undefined, optimizer: undefined, schedule: undefined };
  const spec = { defaults, model: { head: undefined, ...model }, train: { ...unset, ...train } };
  return resolvedTinyJob(
    { spec },
    { facts: { features: [7, 7, 512], labels: someLabels([samples - 2, 1, 1]), ...facts } },
  );
}
const preset = (name: string): Fields => ({ schedule: { preset: name, stages: undefined } });

test('the probe is fitted to the size of the dataset', () => {
  const found = [80, 800, 128_000].map((samples) => {
    const [stage] = resolved({ samples }).stages;
    return [stage?.microBatch, stage?.learningRate, stage?.advanceOn?.minEpochs, stage?.advanceOn?.patience];
  });
  assert.deepEqual(found, [
    [2, 0.0014, 10, 10],
    [10, 0.00099, 10, 6],
    [16, 0.000099, 1, 3],
  ]);
});

const attentive = { usualHead: [{ attentivePooling: { heads: 16 } }] };
const probe = 'globalAveragePooling,standardization,dense';
const plain = 'globalAveragePooling,dense';

for (const [what, changes, expected] of [
  ['no schedule', {}, probe],
  ['last-blocks', { train: preset('last-blocks') }, probe],
  ['few clips', { facts: attentive }, probe],
  ['many clips', { facts: attentive, samples: 2000 }, 'attentivePooling,dense'],
  ['full fine-tuning', { train: preset('full') }, plain],
  ['its own stages', { train: { schedule: {} } }, plain],
  ['SGD', { train: { optimizer: { adam: undefined, sgd: { learningRate: 0.1 } } } }, plain],
  ['adapters', { model: { adapters: {} } }, plain],
  ['a pretrained head', { facts: { hasPretrainedHead: true } }, plain],
  ['too many features', { facts: { features: [25_088] } }, 'dense'],
  ['the first defaults', { defaults: 1 }, plain],
] as const) {
  test(`the head of a job with ${what}`, () => {
    assert.equal(
      resolved(changes)
        .model.head.map(({ kind }) => kind)
        .join(),
      expected,
    );
  });
}

test('pretrained layers get a safe learning rate and a warmup, unless the job sets an optimizer', () => {
  const last = (changes: Changes) => {
    const stage = resolved({ samples: 800, train: preset('full'), ...changes }).stages.at(-1);
    return [stage?.learningRate, stage?.warmupSteps];
  };
  const facts = { isTransformer: true };
  assert.deepEqual(last({}), [1e-4, 5]);
  assert.deepEqual(last({ facts }), [5e-5, 5]);
  assert.deepEqual(last({ facts, train: preset('ulmfit') }), [1e-4, 0]);
  assert.deepEqual(last({ facts, train: { ...preset('full'), optimizer: {} } }), [0.02, 0]);
  assert.deepEqual(last({ facts, defaults: 1 }), [1e-3, 0]);
});
