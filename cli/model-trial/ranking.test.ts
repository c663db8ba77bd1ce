import assert from 'node:assert/strict';
import { it } from 'node:test';
import { goldenFile } from '../../test/support/golden.ts';
import { comparisonText } from './comparison-text.ts';
import { type MeasuredModel, ranked } from './ranking.ts';

const golden = goldenFile(import.meta.url);

function aNetwork(source: string, percents: readonly number[], sampleSeconds = 0.1): MeasuredModel {
  const figures = percents.map((percent) => percent / 100);
  return { source, figures, sampleSeconds, parameters: 5e6, computed: 0, badSamples: 0 };
}

const best = aNetwork('best', [95, 85, 90, 93, 87]);
const near = [96, 83, 90, 91, 88];

const cases: readonly [string, MeasuredModel, isLikeBest: boolean, recommended: string][] = [
  ['slightly worse in every fold is not recommended', aNetwork('other', [94, 84, 89, 92, 85], 0.01), false, 'best'],
  ['as good and much faster is recommended', aNetwork('other', near, 0.01), true, 'other'],
  ['as good and barely faster is not recommended', aNetwork('other', near, 0.08), true, 'best'],
  ['as good and just under 1.5 times as fast is not recommended', aNetwork('other', near, 0.067), true, 'best'],
  ['as good and 1.5 times as fast is recommended', aNetwork('other', near, 0.066), true, 'other'],
  // The standard error of the best one is 1.84 points.
  ['faster and within one standard error is recommended', aNetwork('other', [99, 78, 94, 85, 85], 0.01), true, 'other'],
  [
    'faster but over one standard error worse is not recommended',
    aNetwork('other', [99, 77, 94, 85, 85], 0.01),
    true,
    'best',
  ],
  [
    'equal in every fold and faster is recommended',
    { ...best, source: 'other', parameters: 6e6, sampleSeconds: 0.01 },
    true,
    'other',
  ],
  [
    'far worse, though not significantly, is not recommended',
    aNetwork('other', [60, 95, 70, 95, 80], 0.01),
    true,
    'best',
  ],
];
for (const [name, other, isLikeBest, recommended] of cases) {
  it(`in a model ranking against the best model, a candidate that is ${name}`, () => {
    const { networks, ...found } = ranked([other, best], 'accuracy');
    assert.deepEqual(
      [networks[0]?.source, networks[1]?.isLikeBest, found.recommended],
      ['best', isLikeBest, recommended],
    );
  });
}

it('the model with the lowest MAE is recommended', () => {
  assert.equal(ranked([best, aNetwork('other', [9, 8, 9, 8, 9])], 'mae').recommended, 'other');
});

it('the model comparison table and its suggested command are formatted for 80 columns', () => {
  const long = `file:${'folder/'.repeat(12)}model.keras`;
  const measured = [aNetwork(long, [50, 52, 51, 49, 48], 2.314), aNetwork('hf:a/quick', near, 0.0123), best];
  const data = { name: 'photos', task: 'imageClassification', metric: 'accuracy' } as const;
  const counts = { folds: 5, samples: 300, available: 716, groups: 163 };
  const text = comparisonText({ ...data, ...counts, ...ranked(measured, 'accuracy'), command: 'thaw run …' }, 80);
  golden('comparison table', text);
});

it('the fastest model that is not significantly worse than the best model is recommended', () => {
  const small = { ...best, source: 'small', parameters: 1e6 };
  const found = ranked([aNetwork('quick', near, 0.02), best, aNetwork('quicker', near, 0.01), small], 'accuracy');
  assert.deepEqual([found.networks[0]?.source, found.recommended], ['small', 'quicker']);
});

it('the model ranking uses a paired t-test to decide whether a model is worse than the best', () => {
  // Differences of m ± 1 over 16 folds have t = m √15, and 2.131 is the critical value.
  const isLikeBest = (m: number) => {
    const other = aNetwork(
      'other',
      Array.from({ length: 16 }, (_, i) => 90 - m + (i % 2 ? 1 : -1)),
    );
    return ranked([aNetwork('best', Array(16).fill(90)), other], 'accuracy').networks[1]?.isLikeBest;
  };
  assert.deepEqual([isLikeBest(0.54), isLikeBest(0.56)], [true, false]);
});

it('the comparison summary says when the best model wins by a significant margin', () => {
  const data = { name: 'photos', task: 'imageClassification', metric: 'accuracy', command: 'thaw run' } as const;
  const ranking = ranked([best, aNetwork('poor', [50, 52, 51, 49, 48])], 'accuracy');
  const text = comparisonText({ ...data, folds: 5, samples: 90, available: 90, groups: null, ...ranking }, 80);
  assert.match(text, /^photos: the 90 images [^;\n]*\n5 folds\n/);
  assert.match(text, /\n\* best .*significant margin.*best model:\n/s);
});

it("the model ranking's significance threshold matches the tabulated critical values of Student's t", () => {
  const table = {
    2: 12.706,
    3: 4.303,
    4: 3.182,
    5: 2.776,
    6: 2.571,
    7: 2.447,
    8: 2.365,
    9: 2.306,
    10: 2.262,
    11: 2.228,
  };
  for (const [count, critical] of Object.entries(table)) {
    const folds = Number(count);
    const isLikeBest = (t: number) => {
      // Differences of 1, -1, 0, 0, … around their mean have this standard error.
      const mean = t * Math.sqrt(2 / (folds - 1) / folds);
      const percents = Array.from({ length: folds }, (_, i) => 90 - mean + ([1, -1][i] ?? 0));
      const measured = [aNetwork('best', Array(folds).fill(90)), aNetwork('other', percents)];
      return ranked(measured, 'accuracy').networks[1]?.isLikeBest;
    };
    assert.deepEqual([isLikeBest(critical - 0.01), isLikeBest(critical + 0.01)], [true, false], `${folds} folds`);
  }
});

it('the comparison summary names no winner if only one model was evaluated', () => {
  const data = { name: 'photos', task: 'imageClassification', metric: 'accuracy', command: 'thaw run' } as const;
  const counts = { folds: 5, samples: 90, available: 90, groups: null };
  const text = comparisonText({ ...data, ...counts, ...ranked([best], 'accuracy') }, 80);
  assert.match(text, /\n\n± .*\n.*\n\n.*this model:\n {2}thaw run\n$/);
});

it('the faster of two models with 100% accuracy is recommended', () => {
  const [slow, quick] = [aNetwork('slow', [100, 100]), aNetwork('quick', [100, 100], 0.01)];
  assert.equal(ranked([slow, quick], 'accuracy').recommended, 'quick');
});
