import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { fileSources, isInClusterFolder, uncheckedFileSources } from './job-sources.ts';

function aJob(spec: object): ParsedJob {
  const job = { spec: { model: { source: 'hf:some/model' }, data: { source: 'example:digits', split: {} }, ...spec } };
  return { job, where: (field: readonly string[]) => field.join('.') } as unknown as ParsedJob;
}

test('the local model and data paths of a job are collected and normalized for upload', () => {
  const model = { source: 'file:./nets//a.keras', weights: { source: 'file:w.h5' }, adapters: { source: 'file:old/' } };
  const found = fileSources(aJob({ model, retention: { source: 'file:x/../old-data/' } }));
  assert.deepEqual(
    found.map(({ field, kind, location }) => [field.slice(1).join('.'), kind, location]),
    [
      ['model.source', 'model', 'nets/a.keras'],
      ['model.weights.source', 'model', 'w.h5'],
      ['model.adapters.source', 'adapters', 'old'],
      ['retention.source', 'data', 'old-data'],
    ],
  );
  assert.deepEqual(fileSources(aJob({})), []);
});

test('if a job names separate train and validation folders, each folder is treated as its own dataset', () => {
  const folders = { train: 'file:a', validation: 'file:b', test: 's3://bucket/c' };
  const sources = uncheckedFileSources(aJob({ data: { source: 'file:all', split: { folders } } }));
  assert.deepEqual(
    sources.map(({ kind, location }) => `${kind} ${location}`),
    ['place all', 'data a', 'data b'],
  );
  assert.equal(uncheckedFileSources(aJob({ data: { source: 'file:all', split: {} } }))[0]?.kind, 'data');
});

test("a cluster job with data outside the job file's folder is rejected, and the error suggests a symlink", () => {
  const data = (location: string) => aJob({ data: { source: `file:${location}`, split: {} } });
  for (const location of ['../photos', '/mnt/photos', 'a/../../photos', '..']) {
    assert.throws(() => fileSources(data(location)), { code: 'JobInvalid', message: /spec\.data\.source: .*`ln -s / });
  }
  assert.equal(fileSources(data('..photos'))[0]?.location, '..photos');
  assert.equal(fileSources(data('more../photos'))[0]?.location, 'more../photos');
  assert.throws(() => fileSources(data('../photos')), /`ln -s \.\.\/photos photos`.* file:photos$/);
  assert.throws(() => fileSources(data('..')), /`ln -s \.\. data`.* file:data$/);
});

test("data paths in the cluster's own jobs/ and cache/ folders are recognized as already on the cluster", () => {
  const isThere = (location: string) => isInClusterFolder({ field: [], kind: 'data', location });
  assert.deepEqual(['jobs/team/a/model', 'cache/x', 'jobs2/a', 'data/jobs'].map(isThere), [true, true, false, false]);
});
