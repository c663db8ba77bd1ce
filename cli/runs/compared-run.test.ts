import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ComparedRun, influences } from './compared-run.ts';

const run = (settings: ComparedRun['settings'], value: number | null, early: number | null = null): ComparedRun => ({
  name: '',
  state: '',
  settings,
  value,
  early,
  epochs: 1,
  seconds: 1,
  curve: [],
  report: null,
});

const shares = (runs: readonly ComparedRun[]) => influences(runs).map(({ field, share }) => [field, share]);

test("a hyperparameter's importance is the fraction of the metric's variance that its values explain", () => {
  // The means by `a` are 2 and 6, those by `b` 3 and 5, around 4: 4 * 4 and 4 * 1 of 9 + 1 + 1 + 9.
  const runs = [run({ b: 1, a: 1 }, 1), run({ b: 2, a: 1 }, 3), run({ b: 1, a: 2 }, 5), run({ b: 2, a: 2 }, 7)];
  assert.deepEqual(shares(runs), [
    ['a', 0.8],
    ['b', 0.2],
  ]);
  assert.deepEqual(shares([run({ a: 1 }, 2), run({ a: 2 }, 2)]), [['a', 0]]);
  assert.deepEqual(shares([]), []);
});

test('hyperparameter importance compares trials by their metrics from before any trial was stopped early', () => {
  const runs = [run({ a: 1 }, 9, 1), run({ a: 2 }, 9, 2), run({ a: 1 }, null), run({ a: 2 }, 2)];
  assert.deepEqual(shares(runs), [['a', 1]]);
});

test('hyperparameter importance bins many distinct numeric values into quartiles', () => {
  // Twelve numbers: the metric is the same in each three neighbors.
  const value = (i: number): number => [0, 5, 1, 9][Math.floor(i / 3)] as number;
  const order = [7, 2, 11, 0, 5, 9, 1, 10, 3, 8, 4, 6];
  assert.deepEqual(shares(order.map((i) => run({ rate: 2 ** i }, value(i)))), [['rate', 1]]);
});

test('hyperparameter importance does not bin numeric values if there are at most eight', () => {
  const alternating = (count: number) => Array.from({ length: count }, (_, i) => run({ rate: i }, i % 2));
  assert.deepEqual(shares(alternating(8)), [['rate', 1]]);
  assert.deepEqual(shares(alternating(16)), [['rate', 0]]);
});

test('hyperparameter importance treats each string value as its own category, however many there are', () => {
  const runs = [...'abcdefghij'].map((source, i) => run({ source }, i % 2));
  assert.deepEqual(shares(runs), [['source', 1]]);
});
