import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { tinyGraph } from '../../test/support/fixtures/tiny-graph.ts';
import { jobWarnings } from './job-warnings.ts';
import { mixesInput, mixWarnings } from './mixing.ts';

function aJob(spec: object): ParsedJob {
  const whole = { model: {}, train: {}, trainers: {}, ...spec };
  const where = (field: readonly (string | number)[]) => `job.yaml:1:1: ${field.slice(1).join('.')}`;
  return { fileName: 'job.yaml', job: { spec: whole }, where } as unknown as ParsedJob;
}

const resolved = (given: object = {}) => ({
  trainers: { engine: 'tensorflow' },
  data: { shards: 8, augment: [] },
  stages: [
    { name: 'a', microBatch: 2 },
    { name: 'b', microBatch: 3 },
  ],
  train: {},
  ...given,
});

test('a batch size at least as large as the training set causes a warning that names the affected stages', () => {
  const warnings = (trainSamples: number, given: object = {}) =>
    jobWarnings(aJob({}), resolved(given) as never, { graph: tinyGraph(), trainSamples });
  assert.deepEqual(warnings(25), []);
  assert.match(warnings(24).join(), /is 24,.* 24 samples.* of "b" is/);
  assert.match(warnings(15).join(), /is 24, .* epoch of "a", "b" is/);
  assert.match(warnings(9, { stages: [{ name: 'a', microBatch: 2 }] }).join(), /lower data\.shards$/);
});

test('spec.defaults causes one warning, which points to the upgrade steps', () => {
  for (const defaults of [1, 5, 7]) {
    const warnings = jobWarnings(aJob({ defaults }), resolved() as never, { graph: tinyGraph(), trainSamples: 25 });
    assert.equal(warnings.length, 1);
    assert.match(warnings.join(), /^spec\.defaults: \d is ignored.*upgrading/);
  }
});

test('mixup and CutMix on input pixels cause a warning, but on cached features they do not', () => {
  const train = (mixup: string | null, cutmix: string | null) =>
    resolved({ train: { mixup: mixup && { at: mixup }, cutmix: cutmix && { at: cutmix } } }) as never;
  const cases = [
    train(null, null),
    train('boundary', 'boundary'),
    train('pixels', 'boundary'),
    train('pixels', 'pixels'),
  ];
  assert.deepEqual(cases.map(mixesInput), [false, false, true, true]);
  assert.deepEqual(
    cases.map((job) => mixWarnings(job)[0]?.split(' at ')[0]),
    [undefined, undefined, 'mixup', 'mixup and cutmix'],
  );
  assert.match(mixWarnings(train('boundary', 'pixels')).join(), /^cutmix at pixels/);
});

test('a keypoint job warns if it flips images without swapping keypoints', () => {
  const skeleton = { names: ['a', 'b'], mirrored: [0, 1], sigmas: [1, 1], links: [] };
  const plain = tinyGraph();
  const graph = {
    ...plain,
    layers: plain.layers.map((layer) => ({ ...layer, config: { ...layer.config, skeleton } })),
  };
  const warnings = (...kinds: string[]) => {
    const job = resolved({ data: { shards: 1, augment: kinds.map((kind) => ({ kind, axis: 'horizontal' })) } });
    return jobWarnings(aJob({}), job as never, { graph, trainSamples: 25 }).length;
  };
  assert.deepEqual([warnings(), warnings('crop'), warnings('crop', 'flip')], [0, 0, 1]);
});

test('a job gets a warning if it asks to cache extra features for layers that the model lacks', () => {
  const job = resolved({ trainers: { cache: { alsoFor: [['last(3)'], ['last(4)']] } } }) as never;
  const warnings = jobWarnings(aJob({}), job, { graph: tinyGraph(), trainSamples: 25 });
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /^trainers\.cache\.alsoFor .*found "last\(4\)"/);
});

test('a job warns if it flips along the axis that distinguishes its classes', () => {
  const warnings = (axis: string) => {
    const job = resolved({ data: { shards: 8, augment: [{ kind: 'flip', axis }] } });
    return jobWarnings(aJob({}), job as never, { graph: tinyGraph(), trainSamples: 25, classes: ['left', 'right'] });
  };
  assert.deepEqual([warnings('horizontal').length, warnings('vertical').length], [1, 0]);
});
