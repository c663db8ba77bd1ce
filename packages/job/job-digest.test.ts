import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import { decisiveFields } from './job-digest.ts';

// A run resumes only with the same digest, so unused fields must not appear in it.
test("optional settings, such as calibration, are left out of a job's hash unless they are set", () => {
  const plain = resolvedTinyJob({ spec: { trainers: { threads: 3 } } });
  const { preprocessing, cut, head } = plain.model;
  const split = { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 };
  const expected = {
    apiVersion: 'thaw.dev/v1alpha1',
    task: 'imageClassification',
    model: { preprocessing, cut, head },
    data: { split, shards: 8, augment: [], views: 1, nearDuplicates: 'copies', maxBadSamples: 0.05 },
    train: plain.train,
    stages: plain.stages,
    threads: 3,
    engine: 'tensorflow',
    weights: 'best',
    metric: 'accuracy',
  };
  assert.deepEqual(decisiveFields(plain), expected);

  const more = {
    trainers: { threads: 3, products: 'bfloat16' },
    output: { calibrate: 'temperature' },
    retention: { source: 'file:old' },
  };
  assert.deepEqual(decisiveFields(resolvedTinyJob({ spec: more })), {
    ...expected,
    products: 'bfloat16',
    calibrate: 'temperature',
    retention: { maxDrop: null, onExceed: 'stop' },
  });
});
