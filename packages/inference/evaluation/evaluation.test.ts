import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import { sparseOf } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { confusionOf } from '@thaw/tasks/objectives/classification/test-details.ts';
import { displayWidth } from '@thaw/terminal/display-width.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { confusionText } from './confusion-text.ts';
import { badSampleText, evaluationOf, evaluationText, withBadWindows } from './evaluation.ts';

/** Named classes and a matrix whose cells are computed by `count`. */
function aConfusion(size: number, count: (truth: number, guess: number) => number, name = (i: number) => `class ${i}`) {
  const all = Array.from({ length: size }, (_, i) => i);
  const classes = all.map(name);
  return {
    classes,
    ...confusionOf(sparseOf(all.flatMap((truth) => all.map((guess) => count(truth, guess)))), classes),
  };
}

function aPart(part: number, loss: number, confusion: readonly number[], badSamples: number): EvaluatedPart__Output {
  const count = confusion.reduce((sum, samples) => sum + samples, 0);
  return { part, count, badSamples, sums: { loss }, counts: { confusion: sparseOf(confusion) }, kept: {} };
}

const noOrYes = {
  task: 'imageClassification',
  graph: { version: 1, layers: [aLayer('output', 2)], input: 'input', output: 'output' },
  labels: ['no', 'yes'],
} as const;

function aLayer(path: string, outputs: number): Layer {
  return { path, kind: 'Dense', config: {}, inputs: [], weights: [], outputShape: [outputs] };
}

it('the results of several evaluation batches are combined into overall metrics', () => {
  const parts = [aPart(0, 2 ** 24, [1, 1, 0, 0], 0), aPart(1, 2 ** 25, [0, 0, 0, 2], 1)];
  const badSamples = [{ id: 'no/3.png', reason: 'torn' }];
  const {
    perClass,
    calibration: _,
    ...figures
  } = evaluationOf({ parts, counts: {} }, noOrYes, { ids: [], badSamples });
  assert.deepEqual(figures, {
    loss: 0.75,
    accuracy: 0.75,
    balancedAccuracy: 0.75,
    macroF1: (2 / 3 + 4 / 5) / 2,
    auc: 0.5,
    count: 4,
    confusion: [[1, 1], [0, 2]], // biome-ignore format: a matrix
    confusedPairs: [{ truth: 'no', prediction: 'yes', count: 1, share: 0.5 }],
    classes: ['no', 'yes'],
    worstMistakes: [],
    badSamples,
  });
  assert.deepEqual(perClass?.[0], { class: 'no', precision: 1, recall: 0.5, f1: 2 / 3, support: 2, predicted: 1 });
  const text = evaluationText({ ...figures, ...(perClass && { perClass }) });
  assert.match(
    text,
    /^samples +4, 1 unreadable skipped\nloss +0\.7500\naccuracy +75\.0 %\nbalanced accuracy {2}75\.0 %\nmacro-F1 +0\.7333\nAUC +0\.5000\n\n/,
  );
  assert.match(
    text,
    /\nclass +precision +recall +F1 +samples\nno +100\.0 % +50\.0 % +0\.667 +2\nyes +66\.7 % +100\.0 % +0\.800 +2\n/,
  );
});

it('the evaluation summary shows a dash for undefined metrics, such as AUC with only one class', () => {
  const evaluated = { parts: [aPart(0, 1, [2, 1, 0, 0], 0)], counts: {} };
  const text = evaluationText(evaluationOf(evaluated, noOrYes, { ids: [], badSamples: [] }));
  assert.match(text, /\nAUC +–\n/);
  assert.match(text, /\nno +100\.0 % +66\.7 % +0\.800 +3\nyes +– +– +– +0\n/);
});

describe('the printed confusion matrix', () => {
  it('uses the class names as column headers if they are short', () => {
    const digits = aConfusion(2, (truth, guess) => (truth === guess ? 10 : truth), String);
    assert.deepEqual(confusionText(digits).slice(1), ['truth  0  1', '0     10  .', '1      1 10']);
  });

  it('uses letters as column headers if the class names are long', () => {
    const lines = confusionText(aConfusion(2, (truth, guess) => 2 * truth + guess));
    assert.deepEqual(lines.slice(1), ['truth       a b', 'a = class 0 . 1', 'b = class 1 2 3']);
  });

  it('fits ten classes into 80 columns, however long their names are', () => {
    const name = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 40 });
    fc.assert(
      fc.property(fc.array(name, { minLength: 10, maxLength: 10 }), fc.nat(9999), (names, count) => {
        const lines = confusionText(
          aConfusion(
            10,
            () => count,
            (i) => names[i] as string,
          ),
        );
        assert.equal(lines.length, 12);
        for (const line of lines) assert.ok(displayWidth(line) <= 80, `${displayWidth(line)}: ${line}`);
      }),
    );
  });

  it('is replaced by the most confused class pairs if there are many classes', () => {
    const many = aConfusion(13, (truth, guess) => (truth === guess ? 90 : truth === 3 && guess === 5 ? 10 : 0));
    assert.deepEqual(confusionText(many).slice(1), ['class 3  class 5      10   10.0 %']);
    const [, first, ...more] = confusionText(aConfusion(13, (truth, guess) => truth + 1 + guess));
    assert.match(first ?? '', /^class 11 {2}class 12 {6}24/);
    assert.equal(more.at(-1), 'and 146 other pairs');
  });

  it('is replaced by "no misclassifications" if there are many classes and no errors', () => {
    assert.deepEqual(confusionText(aConfusion(20, (a, b) => (a === b ? 4 : 0))), ['no misclassifications']);
  });
});

it('the evaluation summary states how many clips per video were used at test time', () => {
  const tables = [
    {
      title: 'By size',
      columns: ['size', 'AP'],
      rows: [
        ['small', 5],
        ['big', 100],
      ],
    },
  ];
  const text = evaluationText({ loss: 1, count: 2, worstMistakes: [], badSamples: [], tables }, 'clip', {
    clips: 3,
    crops: 1,
  });
  assert.match(text, /^clips +2, each in 3 clips\n/);
  assert.ok(text.endsWith('\n\nBy size\n size   AP\nsmall    5\n  big  100\n'), text);
});

it('per-class metrics stay aligned with their headings for long class names', () => {
  const evaluated = { parts: [aPart(0, 1, [1, 1, 0, 2], 0)], counts: {} };
  const result = { ...noOrYes, labels: ['no', 'certainly'] };
  const table = [
    'class      precision     recall         F1    samples',
    'no           100.0 %     50.0 %      0.667          2',
    'certainly     66.7 %    100.0 %      0.800          2',
  ];
  assert.ok(evaluationText(evaluationOf(evaluated, result, { ids: [], badSamples: [] })).includes(table.join('\n')));
});

it('thaw evaluate reports adjacent undecodable parts of a video as one time range', () => {
  const windows = [3, 0, 1, 1].map((number) => ({ id: 'a', start: number * 1.28, end: (number + 1) * 1.28 }));
  const sample = withBadWindows({ id: 'a', reason: 'torn' }, [...windows, { id: 'b', start: 2, end: 4 }]);
  assert.deepEqual(sample.undecoded, [
    { start: 0, end: 2.56 },
    { start: 3.84, end: 5.12 },
  ]);
  assert.equal(badSampleText(sample), 'a cannot be decoded from 0:00.0 to 0:02.6, from 0:03.8 to 0:05.1: torn');
});
