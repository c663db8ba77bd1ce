import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { dataSpecOf } from './data-spec.ts';

test("the job's data settings are passed to the dataset reader", () => {
  const specOf = (data: object) => dataSpecOf(parseJobFile(aTinyJob({ spec: { data } }), 'job.yaml').job.spec);
  const { split, labels, missingMax, source } = specOf({ maxBadSamples: 0.25 });
  assert.deepEqual([source, labels, missingMax], ['file:images', 'classes', 0.25]);
  assert.deepEqual(split, { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 });
  const { columns, encoding } = specOf({ source: 'file:a.csv', columns: { label: 'kind' }, encoding: 'windows-1252' });
  assert.deepEqual([columns, encoding], [{ label: 'kind' }, 'windows-1252']);
  for (const [format, found] of [
    ['jsonl', 'csv'],
    ['csv', 'csv'],
    ['imageFolder', 'imageFolder'],
    ['webdataset', 'webdataset'],
    [undefined, undefined],
  ]) {
    assert.equal(specOf({ format }).format, found);
  }
});

test('a job that repeats on a schedule uses a stable, hash-based train/validation/test split', () => {
  const { spec } = parseJobFile(aTinyJob({ spec: { repeat: { schedule: '@daily' } } }), 'job.yaml').job;
  assert.deepEqual(dataSpecOf(spec).split, { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1, isStable: true });
});
