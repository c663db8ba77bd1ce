import assert from 'node:assert/strict';
import { test } from 'node:test';
import { embeddingSettings } from './embedding-settings.ts';

const [center, dense] = ['model.input.sampling=center', 'model.input.sampling=dense'];
const [size, segments] = ['model.input={size: 64}', 'model.input={segments: 1}'];

for (const [samples, set, expected] of [
  ['clip', ['defaults=3', size], [[size, center], [size]]],
  ['clip', ['spec.defaults=1', segments], [[segments, dense], [segments]]],
  ['clip', ['defaults=3', dense], [[dense]]],
  ['clip', ['defaults=3', 'defaults=4'], [[], [center]]],
  ['clip', [], [[], [center]]],
  ['picture', ['defaults=2', size], [[size]]],
] as const) {
  test(`the stored settings [${set}] of ${samples} embeddings are converted`, () => {
    assert.deepEqual(embeddingSettings({ samples, set }), expected);
  });
}
