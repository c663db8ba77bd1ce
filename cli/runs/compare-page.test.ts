import assert from 'node:assert/strict';
import { test } from 'node:test';
import { comparePage } from './compare-page.ts';
import type { ComparedRun } from './compared-run.ts';

const run = (number: number, value: number | null, settings: object = { 'train.rate': number }): ComparedRun => ({
  name: `run ${number}`,
  state: 'trained',
  settings: settings as ComparedRun['settings'],
  value,
  early: null,
  epochs: 2,
  seconds: 70,
  curve: value === null ? [] : [{ x: 1, y: value }],
  report: number === 1 ? 'a/b' : null,
});

const page = (runs: readonly ComparedRun[], bestJob: string | null = null): string =>
  comparePage({ title: 'two', lead: 'Both.', metric: 'accuracy', runs, bestJob });
const textOf = (html: string): string => html.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');

test('the comparison page shows the top-ranked run with its settings and job file', () => {
  const html = page([run(1, 0.9), run(2, 0.5), run(3, null)], 'best.yaml');
  const [, best = ''] = /<section[^>]*id="best".*?<\/h2>(.*?)<\/section>/s.exec(html) ?? [];
  assert.equal(textOf(best).trim(), 'run run 1 accuracy 90.0 % rate 1 job file best.yaml');
  assert.match(html, /<a href="a\/b">run 1<\/a>/);
  assert.match(textOf(html), /rate: 100\.0 % of the variance/);
  assert.match(textOf(html), /run 3 – 2 1:10 3 trained/);
});

test('the comparison page omits the hyperparameter chart if all runs have the same settings', () => {
  assert.doesNotMatch(page([run(1, 0.9, {}), run(2, 0.5, {})]), /id="settings"/);
  assert.match(page([]), /No run .*No epoch/s);
});

test('the comparison page ranks a run without an accuracy or loss value as the worst', () => {
  const sortedAs = (metric: string): string | undefined => {
    const html = comparePage({ title: '', lead: '', metric, runs: [run(3, null)], bestJob: null });
    return /data-[a-z]+="(-?1\.79\d*e\+308)"/.exec(html)?.[1];
  };
  assert.deepEqual([Number(sortedAs('accuracy')), Number(sortedAs('loss'))], [-Number.MAX_VALUE, Number.MAX_VALUE]);
});

/** Where the dots of the first chart of a setting stand, from left to right, each with the name of its run. */
function dotsOf(values: readonly unknown[]): { readonly x: number; readonly name: string }[] {
  const html = page(values.map((rate, i) => run(i + 1, 1 - i / 100, { rate })));
  const dots = [...html.matchAll(/<circle class="(?:best line-2|soft-1)" cx="([\d.]+)"[^>]*><title>run (\d+): rate/g)];
  return dots.map(([, x, name = '']) => ({ x: Number(x), name })).toSorted((a, b) => a.x - b.x);
}

test('the comparison page plots a hyperparameter with few values on a sorted categorical axis', () => {
  const order = (...values: readonly unknown[]) =>
    dotsOf(values)
      .map(({ name }) => name)
      .join();
  assert.equal(order(0.5, 0.25, 10, 2), '2,1,4,3');
  assert.equal(order('block10', 'block9', 'all'), '3,2,1');
});

test('a hyperparameter with over eight numeric values is plotted on a continuous axis, not a categorical one', () => {
  const placeOfSecond = (values: readonly number[]): number => {
    const [first = 0, second = 0, ...others] = dotsOf(values).map(({ x }) => x);
    return Math.round((100 * (second - first)) / ((others.at(-1) ?? 0) - first));
  };
  assert.equal(placeOfSecond([10, 16, 17, 18, 19, 20, 21, 22]), 14, 'the second of eight columns');
  assert.equal(placeOfSecond([10, 16, 17, 18, 19, 20, 21, 21.5, 22]), 50);
  assert.equal(placeOfSecond([1, 10, 20, 30, 40, 50, 60, 70, 100]), 50, '10 is halfway from 1 to 100');
  assert.equal(placeOfSecond([0, 10, 20, 30, 40, 50, 60, 70, 100]), 10, '0 has no logarithm');
});

test('the comparison page of a cross-validation shows mean and standard deviation instead of a best run', () => {
  const runs = [{ ...run(1, 0.9), test: { loss: 0.5, accuracy: 0.75 } }, run(2, 0.5)];
  const tested = { metrics: [{ name: 'accuracy', mean: 0.8, deviation: 0.05 }] };
  const text = textOf(comparePage({ title: '', lead: '', metric: 'accuracy', runs, bestJob: null, tested }));
  assert.match(text, /standard deviation accuracy 80\.0 % ± 5\.0 % /);
  assert.match(text, /run 1 90\.0 % loss 0\.5000, accuracy 75\.0 % 2 1:10 .* run 2 50\.0 % – 2 1:10 /);
  assert.doesNotMatch(text, /Best run|Out-of-fold/);
});

test('the charts of the comparison page omit runs without a metric', () => {
  const text = textOf(page([run(1, 0.9), run(2, 0.5), run(3, null)]));
  assert.match(text, /accuracy of 2 runs by rate\..*by epoch, for 2 runs\./);
  assert.doesNotMatch(page([run(3, null)]), /id="curves-chart-title"/);
});

test('a hyperparameter with non-numeric values is always plotted on a categorical axis', () => {
  assert.equal(dotsOf([...'abcdefghi']).length, 9);
  assert.equal(dotsOf([1, 2, 3, 4, 5, 6, 7, 8, 'auto']).length, 9);
});

test('the comparison page charts at most twelve settings', () => {
  const settings = Object.fromEntries([...'abcdefghijklm'].map((name) => [name, 1]));
  assert.equal(page([run(1, 0.9, settings)]).match(/<figcaption>/g)?.length, 12);
});

test('the cross-validation page shows pooled out-of-fold metrics next to the mean over folds', () => {
  const runs = [{ ...run(1, 0.9), test: { loss: 0.625, accuracy: 0.75 } }];
  const together = { loss: 1, accuracy: 0.7, count: 40, worstMistakes: [] };
  const tested = { metrics: [{ name: 'accuracy', mean: 0.8, deviation: 0.05 }], together };
  const html = comparePage({ title: '', lead: '', metric: 'accuracy', runs, bestJob: null, tested });
  assert.match(html, /data-value="0\.625">loss 0\.6250/);
  assert.match(textOf(html), /pooled folds accuracy 80\.0 % ± 5\.0 % 70\.0 % Out-of-fold predictions 40 samples/);
});

test('the cross-validation page shows the pooled macroF1 metric under its display name, macro-F1', () => {
  const together = { loss: 1, accuracy: 0.7, macroF1: 0.65, count: 40, worstMistakes: [] };
  const tested = { metrics: [{ name: 'macroF1', mean: 0.6, deviation: 0.05 }], together };
  const html = comparePage({ title: '', lead: '', metric: 'accuracy', runs: [run(1, 0.9)], bestJob: null, tested });
  assert.match(textOf(html), /pooled folds macro-F1 0\.60+ ± 0\.050+ 0\.650+ Out-of-fold/);
});

test('hyperparameter plots of a sweep that stops trials early use the metrics from before any was stopped', () => {
  const early = page([{ ...run(1, 0.9), early: 0.25 }, run(2, 0.5)]);
  assert.match(early, /<title>run 1: rate 1, 25\.0 %<.*first comparison/s);
  assert.match(page([run(1, 0.9), run(2, 0.5)]), /<title>run 1: rate 1, 90\.0 %<.*best epoch/s);
});
