import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import type { AnswerSpan, ContextWindow } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import type { PredictionContext } from '../objective.ts';
import { evaluated } from '../testing/evaluated.ts';
import { questionAnswering } from './question-answering.ts';

/** Three one-token words, after the no-answer token. */
function aWindow(text: string, more: Partial<ContextWindow> = {}): ContextWindow {
  const words = Array.from(text.matchAll(/\S+/g), ({ 0: word, index }, i) => {
    return { start: index, end: index + word.length, token: 1 + i, tokens: 1 };
  });
  return { question: 'Who?', text, start: 0, words, index: 0, count: 1, mayLack: true, ...more };
}

/** Logits by which an answer begins and ends at these tokens, each with a probability of 0.7. */
const pointingAt = (first: number, last: number): number[] =>
  [0, 1, 2, 3].flatMap((token) => [first, last].map((end) => (end === token ? Math.log(7) : 0)));

function answerTo(windows: readonly ContextWindow[], ...outputs: number[][]) {
  return questionAnswering.predictions.format('a', Float32Array.from(outputs.flat()), [], {
    windows,
  } as PredictionContext);
}

test('answer offsets refer to the whole context, in code points', () => {
  const windows = [aWindow('It was not'), aWindow('🙂 Ada 🙂', { start: 100 })];
  const { fields, shown, quote } = answerTo(windows, pointingAt(0, 0), pointingAt(2, 3));
  const { probability: _, ...placed } = fields;
  assert.deepEqual(placed, { question: 'Who?', answer: 'Ada 🙂', start: 102, end: 107 });
  // Two windows share the probability.
  assert.deepEqual([shown, quote?.found], [[['Ada 🙂', '24.5 %']], 'Ada 🙂']);
});

test('the QA prediction is "no answer" if the first token of the sequence scores highest', () => {
  const { fields, shown } = answerTo([aWindow('It was Ada')], pointingAt(0, 0));
  assert.deepEqual([fields.question, fields.answer, shown], ['Who?', '', [['(no answer)', '49.0 %']]]);
});

test('the QA report lists wrong answers next to the reference answers, worst first', () => {
  const lossPositions = (...right: string[]): AnswerSpan => {
    return { kind: 'answer', width: 4, height: 1, first: 0, last: 0, right, window: aWindow('was Ada Byron') };
  };
  const answers = [
    { label: lossPositions('Ada Byron'), outputs: pointingAt(2, 3), loss: 1 },
    { label: lossPositions('Ada Byron'), outputs: pointingAt(2, 2), loss: 2 },
    { label: lossPositions(), outputs: pointingAt(1, 1), loss: 3 },
    { label: lossPositions('Byron'), outputs: pointingAt(0, 0), loss: 4 },
  ];
  const { metrics, details } = evaluated(questionAnswering, { outputs: 2, scale }, answers);
  assertNear([metrics.exactMatch, metrics.answerF1, metrics.loss, metrics.count], [1 / 4, (1 + 2 / 3) / 4, 2.5, 4]);
  const { worstMistakes = [] } = details([], { regions: answers.map(({ label }) => packAnnotations(label)) });
  assert.deepEqual(
    worstMistakes.map(({ id, truth, prediction }) => [id, truth, prediction]),
    [
      ['c', '(no answer)', 'was'],
      ['d', 'Byron', '(no answer)'],
      ['b', 'Ada Byron', 'Ada'],
    ],
  );
  assertNear(
    worstMistakes.map(({ probability }) => probability),
    [0.49, 0.49, 0.49],
  );
});

const [ofAda, ofHim] = ['was Ada Byron', 'not by him'];
const undecided = pointingAt(-1, -1);
const doubled = (logits: number[]): number[] => logits.map((logit) => 2 * logit);

/** The sequences of a question with two windows. The second contains the answer. */
function twoWindows(outputs: readonly number[][], right: string, mayLack = true) {
  return [ofAda, ofHim].map((text, index) => {
    const window = aWindow(text, { index, count: 2, mayLack });
    const lossPositions = { first: 3 * index, last: 3 * index, right: right === '' ? [] : [right], window };
    const label: AnswerSpan = { kind: 'answer', width: 4, height: 1, ...lossPositions };
    return { label, outputs: outputs[index] as number[] };
  });
}

const windowCases: readonly (readonly [what: string, outputs: number[][], answer: string, mayLack?: boolean])[] = [
  ['the first wins if it is more confident', [doubled(pointingAt(2, 3)), pointingAt(1, 1)], 'Ada Byron'],
  ['the second wins if it is more confident', [pointingAt(2, 3), doubled(pointingAt(1, 1))], 'not'],
  ['the first word of the first window wins if all logits are equal', [undecided, undecided], 'was'],
  [
    'a window answers regardless of the null score of the other window',
    [doubled(pointingAt(0, 0)), pointingAt(3, 3)],
    'him',
  ],
  ['neither answers if both null scores are high', [pointingAt(0, 0), pointingAt(0, 0)], ''],
  ['high null scores are ignored if every question has an answer', [pointingAt(0, 0), pointingAt(0, 0)], 'was', false],
];

for (const [what, outputs, answer, mayLack] of windowCases) {
  test(`when two context windows compete to answer a question, ${what}`, () => {
    const rows = twoWindows(outputs, answer, mayLack);
    const windows = rows.map(({ label }) => label.window as ContextWindow);
    assert.equal(answerTo(windows, ...outputs).fields.answer, answer);
    const judged = (given: typeof rows) => evaluated(questionAnswering, { outputs: 2, scale }, given).metrics;
    assert.deepEqual(judged(rows), { loss: 0, exactMatch: 1, answerF1: 1, count: 1 });
    assert.deepEqual(judged(twoWindows(outputs, 'Babbage', mayLack)), {
      loss: 0,
      exactMatch: 0,
      answerF1: 0,
      count: 1,
    });
  });
}

test('the test report lists a wrongly answered question once, even if its context spans two windows', () => {
  const rows = twoWindows([pointingAt(1, 1), pointingAt(1, 1)], 'him');
  const mistakes = (isTest: boolean) =>
    evaluated(questionAnswering, { outputs: 2, scale, isTest }, rows)
      .details([], { ids: [] })
      .worstMistakes.map(({ id }) => id);
  assert.deepEqual([mistakes(true), mistakes(false)], [['sample 1'], []]);
});

test('QA evaluation of an empty split gives metrics of 0', () => {
  const { metrics } = evaluated(questionAnswering, { outputs: 2, scale }, []);
  assert.deepEqual(metrics, { loss: 0, exactMatch: 0, answerF1: 0, count: 0 });
});

test('an answer span covers a multi-token word from its first token to its last', () => {
  const words = [
    { start: 0, end: 3, token: 1, tokens: 1 },
    { start: 4, end: 12, token: 2, tokens: 2 },
  ];
  assert.deepEqual(answerTo([aWindow('Ada Lovelace', { words })], pointingAt(2, 3)).shown, [['Lovelace', '49.0 %']]);
});

test('the QA prediction for an empty context is always "no answer"', () => {
  const { shown } = answerTo([aWindow('', { mayLack: false })], undecided);
  assert.deepEqual(shown, [['(no answer)', '100.0 %']]);
});

test('the QA output layer has a bias, like the heads of published models', () => {
  const layers = questionAnswering.output({ names: [], values: [] }, { kind: 'crossEntropy' });
  assert.deepEqual(layers, [{ kind: 'dense', units: 2, activation: 'linear', useBias: true }]);
});
