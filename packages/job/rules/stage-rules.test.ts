import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { resolvedTinyJob, someLabels } from '../../../test/support/fixtures/resolved-tiny-job.ts';
import type { Fields } from '../../../test/support/fixtures/tiny-job.ts';
import type { JobFacts } from '../job-facts.ts';
import type { Overrides } from '../resolve.ts';

interface Changes {
  readonly model?: Fields;
  readonly train?: Fields;
  readonly samples?: number;
  readonly facts?: Partial<JobFacts>;
  readonly overrides?: Overrides;
}

function resolved({ model, train, samples = 80, facts, overrides = {} }: Changes) {
  const unset = { microBatch: undefined, optimizer: undefined, schedule: undefined };
  const output = { metric: undefined };
  const spec = { model: { head: undefined, ...model }, train: { ...unset, ...train }, output };
  return resolvedTinyJob(
    { spec },
    { facts: { features: [7, 7, 512], labels: someLabels([samples - 2, 1, 1]), ...facts }, overrides },
  );
}
const preset = (name: string): Fields => ({ schedule: { preset: name, stages: undefined } });

test("the linear probe's micro-batch, learning rate and early stopping scale with the dataset size", () => {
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
] as const) {
  test(`the default head has the expected layers for a job with ${what}`, () => {
    assert.equal(
      resolved(changes)
        .model.head.map(({ kind }) => kind)
        .join(),
      expected,
    );
  });
}

test('unfrozen pretrained layers default to a low learning rate with warmup, unless the job sets an optimizer', () => {
  const last = (changes: Changes) => {
    const stage = resolved({ samples: 800, train: preset('full'), ...changes }).stages.at(-1);
    return [stage?.learningRate, stage?.warmupSteps];
  };
  const facts = { isTransformer: true };
  assert.deepEqual(last({}), [1e-4, 5]);
  assert.deepEqual(last({ facts }), [5e-5, 5]);
  assert.deepEqual(last({ facts, train: preset('ulmfit') }), [1e-4, 0]);
  assert.deepEqual(last({ facts, train: { ...preset('full'), optimizer: {} } }), [0.02, 0]);
});

test('the last-blocks preset unfreezes the last third of the backbone for 2000 or more samples', () => {
  const summary = (changes: Changes) => {
    const facts = { blocks: 18, ...changes.facts };
    const { stages } = resolved({ samples: 2000, train: preset('last-blocks'), ...changes, facts });
    const { select, length, microBatch, learningRate, advanceOn } = stages.at(-1) as ResolvedStage;
    const epochs = length.kind === 'epochs' && length.epochs;
    return [stages.length, select[1], epochs, microBatch, learningRate, advanceOn?.metric, advanceOn?.patience].join();
  };
  const miniLm = { isTransformer: true, features: [384], blocks: 7 };
  const weighted = { ...preset('last-blocks'), classWeights: { balanced: {} } };
  assert.equal(summary({}), '2,last(6),5,4,0.001,accuracy,3');
  assert.equal(summary({ train: preset('lp-ft') }), '2,backbone/**,5,4,0.001,accuracy,3');
  assert.equal(summary({ samples: 50_000 }), '2,last(6),3,16,0.001,accuracy,2');
  assert.equal(summary({ facts: miniLm }), '2,last(3),5,4,0.0002,accuracy,3');
  assert.equal(summary({ train: weighted }), '2,last(6),5,4,0.001,balancedAccuracy,3');
  assert.equal(summary({ train: { ...preset('last-blocks'), optimizer: {} } }), '2,last(6),5,4,0.002,accuracy,3');
  for (const unchanged of [{ samples: 1999 }, { facts: { hasPretrainedHead: true } }])
    assert.equal(summary(unchanged), '3,last(2),20,16,0.0001,loss,3');
});
