import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import {
  locateAdaptersField,
  locateDataField,
  locateHeadField,
  locateModelField,
  locateRetentionField,
  locateStageField,
  withJobLocation,
} from './error-locations.ts';

function aJob(spec: object): ParsedJob {
  const whole = { model: {}, train: {}, trainers: {}, ...spec };
  const where = (field: readonly (string | number)[]) => `job.yaml:1:1: ${field.slice(1).join('.')}`;
  return { fileName: 'job.yaml', job: { spec: whole }, where } as unknown as ParsedJob;
}

const fault = (message: string, data: object = {}) => new ThawError('HeadMismatch', message, { data: data as never });

test('an error found while preparing a job points to the line and field in the job file', async () => {
  const parsed = aJob({});
  const thrown = (error: Error, ...place: [] | [typeof locateModelField]) =>
    withJobLocation(parsed, () => Promise.reject(error), ...place).catch(({ message }: Error) => message);
  assert.equal(await thrown(fault('spec.model.cut: found x')), 'job.yaml:1:1: model.cut: found x');
  assert.equal(await thrown(fault('found x')), 'found x');
  assert.equal(await thrown(fault('found x'), locateModelField), 'job.yaml:1:1: model.source: found x');
  assert.equal(await thrown(fault('found x'), locateDataField), 'job.yaml:1:1: data.source: found x');
  assert.equal(await thrown(fault('found x'), locateRetentionField), 'job.yaml:1:1: retention.source: found x');
  for (const place of [locateModelField, locateDataField, locateRetentionField]) {
    assert.equal(await thrown(fault('spec.train.seed: found x'), place), 'job.yaml:1:1: train.seed: found x');
  }
  assert.equal(await thrown(fault('job.yaml:3:4: found x'), locateModelField), 'job.yaml:3:4: found x');
  assert.equal(
    await thrown(fault('found job.yaml: x'), locateModelField),
    'job.yaml:1:1: model.source: found job.yaml: x',
  );
  assert.equal(await thrown(new Error('found x'), locateModelField), 'found x');
  assert.equal(await withJobLocation(parsed, () => 5), 5);
});

test('an error in one item of a list, such as a head layer or a stage, points to that item in the job file', () => {
  const head = [{ dense: {} }, { dropout: {} }, { dense: {} }];
  const place = (message: string) => locateHeadField(fault(message), aJob({ model: { head } }))?.slice(2);
  assert.deepEqual(place('head/dense_1 (Dense): x'), ['head', 2]);
  assert.deepEqual(place('head/dropout (Dropout): x'), ['head', 1]);
  assert.deepEqual([place('head/output (Dense): x'), place('x')], [['head'], ['input']]);
  assert.deepEqual([place('head/dense (Dense): x'), place('x before head/dense (Dense)')], [['head', 0], ['input']]);
  assert.deepEqual(locateHeadField(new ThawError('JobInvalid', 'spec.model.cut: x'), aJob({})), [
    'spec',
    'model',
    'cut',
  ]);
  const adapters = (given: object, data: object) =>
    locateAdaptersField(fault('x', data), aJob({ model: { adapters: given } }))?.slice(3);
  assert.deepEqual(adapters({ layers: ['a', 'b'] }, { pattern: 'b' }), ['layers', 1]);
  assert.deepEqual(
    ['a', 'z'].map((pattern) => adapters({ layers: ['a'] }, { pattern })),
    [['layers', 0], []],
  );
  assert.deepEqual([adapters({ rank: 4 }, { field: 'rank' }), adapters({}, { field: 'rank' })], [['rank'], []]);
  assert.deepEqual(adapters({ source: 'file:a', layers: ['a'] }, { pattern: 'a' }), ['source']);
  const stages = [{}, { trainable: ['x', 'y'] }];
  const stage = (data: object, schedule: object = { stages }) =>
    locateStageField(1)(fault('x', data), aJob({ train: { schedule } }))?.slice(3);
  assert.deepEqual(stage({ pattern: 'y' }), ['stages', 1, 'trainable', 1]);
  assert.deepEqual(stage({ pattern: 'z' }), ['stages', 1, 'trainable']);
  assert.deepEqual([stage({ field: 'batchNorm' }), stage({}, {})], [['stages', 1, 'batchNorm'], ['preset']]);
});
