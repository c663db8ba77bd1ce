import assert from 'node:assert/strict';
import { it } from 'node:test';
import { groupBy } from './group-by.ts';
import type { DataManifest } from './manifest.ts';
import { searchSamples } from './search-samples.ts';

const samplesOf = (train: number[], validation: number[] = []) =>
  searchSamples({ sets: { train: { labels: train }, validation: { labels: validation } } } as unknown as DataManifest);

it('a head search keeps neighboring samples of a class in one fold', () => {
  const samples = samplesOf([0, 0, 0, 0, 0, 0], [0, 0]);
  assert.deepEqual(
    samples.map(({ fold }) => fold),
    [0, 0, 1, 1, 2, 2, 3, 3],
  );
  assert.deepEqual(samples.at(-1), { set: 'validation', index: 1, fold: 3 });
});

it('a head search on a large dataset takes equal shares of the most frequent classes', () => {
  const labels = Array.from({ length: 400 }, (_, label) => Array<number>(label).fill(label)).flat();
  const classes = groupBy(samplesOf(labels), ({ index }) => labels[index] as number);
  assert.deepEqual([Math.min(...classes.keys()), classes.size], [350, 50]);
  assert.deepEqual(new Set([...classes.values()].map(({ length }) => length)), new Set([40]));
});
