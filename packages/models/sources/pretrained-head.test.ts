import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ModelSource } from './model-source.ts';
import { withPretrainedHead } from './pretrained-head.ts';

const kernel = { shape: [2, 3], data: Float32Array.of(1, 2, 3, 4, 5, 6) };
const bias = { shape: [3], data: Float32Array.of(7, 8, 9) };
const source = {
  weights: new Map(),
  digest: 'sha256:00',
  ownHead: { kind: 'entities', labels: ['O', 'B-PER', 'I-PER'], kernel, bias },
} as unknown as ModelSource;
const learned = { labels: 'entities', classes: ['O', 'I-PER', 'B-PER'], hasOwnLayers: false } as const;

test("a pretrained head for the same task is reused, in the job's class order", () => {
  const { weights, digest } = withPretrainedHead(source, learned);
  assert.deepEqual([...(weights.get('head/output/kernel')?.data ?? [])], [1, 3, 2, 4, 6, 5]);
  assert.deepEqual([...(weights.get('head/output/bias')?.data ?? [])], [7, 9, 8]);
  assert.notEqual(digest, source.digest);
});

test('a pretrained head is not reused if the job has a different task, class list or head architecture', () => {
  for (const other of [{ labels: 'answers' }, { classes: ['O', 'B-LOC', 'I-LOC'] }, { hasOwnLayers: true }] as const)
    assert.equal(withPretrainedHead(source, { ...learned, ...other }), source);
});

test('a job with a subset of the pretrained classes reuses the head weights of those classes', () => {
  const { weights, digest } = withPretrainedHead(source, { ...learned, classes: ['I-PER', 'O'] });
  assert.deepEqual(Object.fromEntries(weights), {
    'head/output/kernel': { shape: [2, 2], data: Float32Array.of(3, 1, 6, 4) },
    'head/output/bias': { shape: [2], data: Float32Array.of(9, 7) },
  });
  assert.notEqual(digest, withPretrainedHead(source, { ...learned, classes: ['B-PER', 'O'] }).digest);
  assert.notEqual(
    digest,
    withPretrainedHead({ ...source, digest: 'sha256:01' }, { ...learned, classes: ['I-PER', 'O'] }).digest,
  );
});

test('a question answering job reuses the weights of a pretrained question answering head', () => {
  const ends = {
    kernel: { shape: [1, 2], data: Float32Array.of(1, 2) },
    bias: { shape: [2], data: Float32Array.of(3, 4) },
  };
  const asked = { ...source, ownHead: { kind: 'answers', labels: [], ...ends } } as const;
  const { weights } = withPretrainedHead(asked, { ...learned, labels: 'answers', classes: [] });
  assert.deepEqual([...weights.values()], [ends.kernel, ends.bias]);
});
