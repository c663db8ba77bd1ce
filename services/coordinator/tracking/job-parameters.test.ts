import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPreparedJob } from '../testing/a-prepared-job.ts';
import { aStage } from '../testing/builders.ts';
import { jobParameters } from './job-parameters.ts';

test('tracked job parameters are named by their paths, with credentials stripped from URLs', () => {
  const { job } = aPreparedJob({ stages: [aStage()] });
  const source = 'https://user:word@example.com/pictures.zip?sig=abc';
  const found = jobParameters({ ...job, data: { ...job.data, source } });
  assert.equal(found['data.source'], 'https://example.com/pictures.zip');
  assert.deepEqual([found['model.source'], found['model.cut'], found['data.shards']], ['file:model', 'scale', 8]);
  assert.equal(found['stages.head.learningRate'], job.stages[0]?.learningRate);
  assert.equal(found['train.seed'], job.train.seed);
  assert.ok(Object.values(found).every((value) => typeof value !== 'object'));
});

test('an array in the job settings is logged as a JSON parameter, and empty settings are omitted', () => {
  const { job } = aPreparedJob({ stages: [aStage()] });
  const found = jobParameters(job);
  assert.equal(found['stages.head.select'], '["head/**"]');
  for (const name of ['apiVersion', 'data.augment', 'train.mixup']) assert.equal(name in found, false, name);
});
