import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabelColumn } from '../../../sample-list.ts';
import { findOutliers, readNumbers } from './number-labels.ts';

function column(labels: readonly string[], separator?: string): LabelColumn {
  return { labels, separator, locationOf: (label) => `list.csv:${labels.indexOf(label) + 2}` };
}

const prices = ['90', '450', '720', '990'];

interface Reading {
  readonly values?: readonly number[];
  readonly says?: RegExp;
  readonly refused?: RegExp;
}

const columns: readonly (readonly [what: string, labels: readonly string[], separator: string, reading: Reading])[] = [
  ['decimals', ['0.5', '1.250', '-3e2', '+4'], ',', { values: [0.5, 1.25, -300, 4] }],
  ['decimals of three digits', ['1.250', '23.125', '101.000'], ',', { values: [1.25, 23.125, 101] }],
  [
    'three-digit decimals in a semicolon-separated table',
    ['1.250', '23.125'],
    ';',
    {
      values: [1.25, 23.125],
      says: /^list\.csv:2: .*"1\.250" is read as 1\.25, .*decimal.* 1250, .*without/,
    },
  ],
  [
    'integers mixed with three-digit decimals',
    ['1', '2', '3', '1.250', '2.500'],
    ',',
    { values: [1, 2, 3, 1.25, 2.5] },
  ],
  [
    'dots for thousands next to smaller whole numbers',
    [...prices, '1.080', '2.460'],
    ';',
    {
      values: [90, 450, 720, 990, 1080, 2460],
      says: /:6: .*"1\.080" is read as 1080, .*thousands.* 1\.08, write "1\.0800"/,
    },
  ],
  ['dots for thousands next to a million', ['250.000', '1.250.000'], ';', { values: [250_000, 1_250_000] }],
  ['dots for thousands next to decimal commas', ['1.250', '12,5'], ';', { values: [1250, 12.5] }],
  ['decimal commas', ['0,5', '1,250', '12,75'], ';', { values: [0.5, 1.25, 12.75] }],
  ['commas for thousands', [...prices, '1,260', '2,050'], ',', { values: [90, 450, 720, 990, 1260, 2050] }],
  ['commas for thousands next to decimal points', ['1,250', '12.5'], ';', { values: [1250, 12.5] }],
  ['Indian digit grouping', ['1,25,000', '25,000'], ',', { values: [125_000, 25_000] }],
  ['both decimal points and decimal commas', ['1.5', '2,5'], ',', { values: [1.5, 2.5] }],
  [
    'apostrophes and thin spaces',
    ["1'250.5", '2’500', '3\u2009000', '4\u202F000', '5 000'],
    ',',
    { values: [1250.5, 2500, 3000, 4000, 5000] },
  ],
  ['typographic minus signs', ['\u22125', '–2', '€ −3'], ',', { values: [-5, -2, -3] }],
  ['a currency', ['€ 5', '1.250,50 €', '-€3'], ';', { values: [5, 1250.5, -3] }],
  ['a currency code', ['CHF 5', '12 CHF', '7'], ',', { values: [5, 12, 7] }],
  ['percentages', ['5 %', '12.5%'], ',', { values: [5, 12.5], says: /^percent .*"5 %" .* 5$/ }],
  ['full-width digits', ['１２．５', '３'], ',', { values: [12.5, 3] }],
  ['two currencies', ['€ 5', '$ 5'], ',', { refused: /:3: .*"\$ 5" .*"€ 5"; .*unit/ }],
  ['percentages mixed with fractions', ['5 %', '0.05'], ',', { refused: /:3: .*"0\.05" .*"5 %"; .*percent sign/ }],
  [
    'an ambiguous number among both decimal notations',
    ['1.5', '2,5', '1,250'],
    ',',
    {
      refused: /:4: .*"1,250", .* 1\.25 or 1250, .*"1\.5" and "2,5"; write 1250 .* 1\.25 as "1,2500"$/,
    },
  ],
  ['ambiguous commas', ['1,250', '2,375'], '\t', { refused: /:2: .* 1\.25 or 1250; / }],
  ['a spreadsheet error', ['5', '#N/A'], ',', { refused: /:3: .*"#N\/A", a spreadsheet error/ }],
  ['a missing value', ['5', 'nan'], ',', { refused: /:3: found the label "nan", a missing value; expected/ }],
  [
    'a word',
    ['5', 'five'],
    ',',
    { refused: /^spec\.data\.source: list\.csv:3: found the label "five"; expected a number$/ },
  ],
  ['a date', ['5', '01.02.2024'], ',', { refused: /"01\.02\.2024"; expected a number$/ }],
  ['a range', ['5', '5–10'], ',', { refused: /"5–10"; expected a number$/ }],
];

for (const [what, labels, separator, { values, says, refused }] of columns) {
  test(`regression labels are parsed or rejected: ${what}`, () => {
    const read = () => readNumbers(column(labels, separator), 'spec.data.source');
    if (refused) {
      assert.throws(read, { code: 'DataInvalid', message: refused });
      return;
    }
    const { numberOf, warnings } = read();
    assert.deepEqual(labels.map(numberOf), values);
    if (says) assert.match(warnings.join('\n'), says);
    else assert.deepEqual(warnings, []);
  });
}

const usual = Array.from({ length: 40 }, (_, i) => String(90 + 20 * i));

for (const [code, others] of [
  ['1e9', usual],
  ['9999', usual],
  ['-1', usual],
  ['-999', usual],
  ['999', usual.map((label) => String(Number(label) / 10))],
] as const) {
  test(`a regression label of ${code}, a common placeholder for missing data, is reported as an outlier`, () => {
    const { warnings } = readNumbers(column([...others, code], ','), 'spec.data.source');
    assert.match(warnings.join('\n'), new RegExp(`^${code} \\(list\\.csv:42\\): outlier`));
  });
}

test('the extremes of a long-tailed, symmetric or uniform distribution are not outliers', () => {
  const tail = Array.from({ length: 200 }, (_, i) => Math.exp(((i - 100) / 100) * 4).toFixed(4));
  const angles = Array.from({ length: 41 }, (_, i) => ((i - 20) / 20).toFixed(2));
  const ages = Array.from({ length: 99 }, (_, i) => String(i + 1));
  for (const labels of [tail, angles, ages]) assert.deepEqual(readNumbers(column(labels, ','), 'x').warnings, []);
});

test('a column with the regression labels 1.250 and 2,375 is rejected because the decimal mark is ambiguous', () => {
  assert.throws(() => readNumbers(column(['1.250', '2,375'], ','), 'x'), /:2: .*"1\.250", .* 1\.25 or 1250;/);
});

test('a label such as 1,250 is read as 1.25 or 1250 depending on the CSV delimiter and the other labels', () => {
  for (const [labels, separator, last, isReported] of [
    ['1,250 2,375', ';', 2.375, false],
    ['1,250 2,375', ',', 2375, false],
    ['5 1,250', ',', 1250, true],
    ['1.250', '\t', 1.25, false],
    ['90 450 720 1.080 1.085', ';', 1085, true],
    ['90 450 720 1.085', ';', 1.085, true],
    ['0 450 720 1.080', ';', 1.08, true],
    ['90 450 720 1000 1.080', ';', 1.08, true],
    ['5 20 10 1.000', ',', 1000, true],
    ['5 20 9 1.000', ',', 1, false],
    ['30 40 50 5.500', ',', 5.5, false],
  ] as const) {
    const all = labels.split(' ');
    const { numberOf, warnings } = readNumbers(column(all, separator), 'x');
    assert.deepEqual([numberOf(all.at(-1) ?? ''), warnings.length > 0], [last, isReported], labels);
  }
});

test('regression labels far from the median are reported as outliers, unless there are more than three', () => {
  const near = Array.from({ length: 11 }, (_, i) => 100 + i);
  const far = (...others: readonly number[]) => findOutliers(Float64Array.from([...near, ...others]));
  // The median is 105 or 106, and the others are within 6 of it.
  assert.deepEqual([far(150), far(170)], [[], [170]]);
  assert.deepEqual(far(100_000, 200_000, 300_000), [100_000, 200_000, 300_000]);
  assert.deepEqual(far(100_000, 200_000, 300_000, 400_000), []);
  assert.deepEqual(findOutliers(Float64Array.of(1, 2, 3, 4, 5, 6, 7, 8, 1e6)), []);
});

test('both very low and very high regression labels are reported as outliers', () => {
  const far = (...others: readonly number[]) =>
    findOutliers(Float64Array.of(...Array.from({ length: 11 }, (_, i) => 100 + i), ...others));
  assert.deepEqual(far(-1e5, -2e5, -3e5), [-1e5, -2e5, -3e5]);
  assert.deepEqual(far(170, 170, 170, 170, 170), [170]);
  assert.deepEqual(far(156), [], 'the middle is 106, and 100 is 6 away from it');
  assert.deepEqual(far(166), [166]);
});

test("missing-value codes such as 9999 and -1 are outliers if they lie outside the other labels' range", () => {
  const far = (...others: readonly number[]) =>
    findOutliers(Float64Array.of(...Array.from({ length: 11 }, (_, i) => 400 * i), ...others));
  assert.deepEqual([far(9999), far(-1), far(9999, -99)], [[9999], [-1], [9999, -99]]);
  assert.deepEqual([far(9998), far(5000, 9999), far(4999.5, 9999), far(-2), far(-9, -1)], [[], [], [], [], []]);
});
