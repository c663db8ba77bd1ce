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

for (const [field, limit] of [
  ['data.split.group=speaker', 10_000],
  ['task=videoTagging', 10_000],
  ['task=imageClassification', undefined],
  ['data.split={train: 0.8, validation: 0.1, test: 0.1}', undefined],
  ['data.split.fold=1/5', undefined],
  ['repeat.schedule="@daily"', undefined],
] as const) {
  test(`the held-out sets of a video job with ${field} are ${limit ? 'bounded' : 'not bounded'}`, () => {
    const text = "task: videoClassification\nmodel: 'hf:a/b'\ndata: 'file:clips.csv'";
    assert.equal(dataSpecOf(parseJobFile(text, 'job.yaml', [field]).job.spec).heldOutMax, limit);
  });
}
