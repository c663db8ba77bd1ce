import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { parseJobFile } from './parse.ts';

const spec = (changes: Fields): Fields => ({ spec: changes });
const noFractions = { train: undefined, validation: undefined, test: undefined };

const cases: readonly (readonly [changes: Fields, message: string])[] = [
  [spec({ data: { source: 'hf:owner/set' } }), 'spec.data.source: source hf:owner/set is not supported yet'],
  [
    spec({
      data: { split: { ...noFractions, folders: { train: 'file:a', validation: 'file:b', test: 'https://host/c' } } },
    }),
    'spec.data.split.folders.test: source https://host/c is not supported yet',
  ],
  [spec({ data: { source: 'builtin:vgg16' } }), 'spec.data.source: source builtin:vgg16 is not supported yet'],
  [
    spec({
      data: {
        source: 'https://host/all.csv',
        split: { ...noFractions, folders: { train: 'file:a', validation: 'file:b', test: 'file:c' } },
      },
    }),
    'spec.data.split.folders: folders with source https://host/all.csv is not supported yet',
  ],
  [
    spec({
      data: {
        source: 's3://all',
        split: { ...noFractions, folders: { train: 's3://all/a', validation: 's3://all/b', test: 'file:c' } },
      },
    }),
    'spec.data.split.folders.test: source file:c outside the bucket is not supported yet',
  ],
  [spec({ output: { uri: 's3://bucket/file:a' } }), 'spec.output.uri: output s3://bucket/file:a is not supported yet'],
  ...['builtin:old', 'hf:owner/old', 'http://host/old'].map(
    (source) =>
      [spec({ retention: { source } }), `spec.retention.source: source ${source} is not supported yet`] as const,
  ),
  [spec({ data: { format: 'kinetics' } }), 'spec.data.format: format kinetics is not supported yet'],
  [spec({ output: { uri: 's3://bucket' } }), 'spec.output.uri: output s3://bucket is not supported yet'],
  [spec({ retention: { source: 's3://old' } }), 'spec.retention.source: source s3://old is not supported yet'],
];

for (const [changes, message] of cases) {
  test(`an unsupported value is rejected with "${message}"`, () => {
    assert.throws(
      () => parseJobFile(aTinyJob(changes), 'job.yaml'),
      (thrown) => {
        assert.ok(thrown instanceof ThawError && thrown.code === 'NotSupported');
        assert.match(thrown.message, /^job\.yaml:\d+:\d+: /);
        assert.equal(thrown.message.replace(/^job\.yaml:\d+:\d+: /, ''), message);
        return true;
      },
    );
  });
}

test('a job file with several unsupported values gets one error that lists them all', () => {
  const text = aTinyJob(spec({ output: { uri: 's3://new' }, retention: { source: 's3://old' } }));
  assert.throws(() => parseJobFile(text, 'job.yaml'), /output s3:\/\/new[^\n]*\n.*source s3:\/\/old is not supported/);
});
