import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packRegions } from '../../data/regions.ts';
import { assertNear } from '../../testing/assert-near.ts';
import type { AskedWindow, RightAnswer } from '../label.ts';
import { type Seen, unscaled as scale } from '../objective.ts';
import { evaluated } from '../testing/evaluated.ts';
import { oneAnswer } from './one-answer.ts';

/** Three words of one token each, behind the token that stands for no answer. */
function aWindow(text: string, more: Partial<AskedWindow> = {}): AskedWindow {
  const words = Array.from(text.matchAll(/\S+/g), ({ 0: word, index }, i) => {
    return { start: index, end: index + word.length, token: 1 + i, tokens: 1 };
  });
  return { question: 'Who?', text, start: 0, words, place: 0, count: 1, mayLack: true, ...more };
}

/** Logits by which an answer begins and ends at these tokens, each with a probability of 0.7. */
const pointingAt = (first: number, last: number): number[] =>
  [0, 1, 2, 3].flatMap((token) => [first, last].map((end) => (end === token ? Math.log(7) : 0)));

function answerTo(windows: readonly AskedWindow[], ...outputs: number[][]) {
  return oneAnswer.answers.answer('a', Float32Array.from(outputs.flat()), [], { windows } as Seen);
}

test('an answer has its place in the whole text, in characters as Python counts them', () => {
  const windows = [aWindow('It was not'), aWindow('🙂 Ada 🙂', { start: 100 })];
  const { fields, shown, quote } = answerTo(windows, pointingAt(0, 0), pointingAt(2, 3));
  const { probability: _, ...placed } = fields;
  assert.deepEqual(placed, { question: 'Who?', answer: 'Ada 🙂', start: 102, end: 107 });
  // Two windows share the probability.
  assert.deepEqual([shown, quote?.found], [[['Ada 🙂', '24.5 %']], 'Ada 🙂']);
});

test('where the first token is the likeliest, the text does not say', () => {
  const { fields, shown } = answerTo([aWindow('It was Ada')], pointingAt(0, 0));
  assert.deepEqual([fields.question, fields.answer, shown], ['Who?', '', [['(the text does not say)', '49.0 %']]]);
});

test('wrong answers are reported beside the right ones, the furthest off first', () => {
  const asked = (...right: string[]): RightAnswer => {
    return { kind: 'answer', width: 4, height: 1, first: 0, last: 0, right, window: aWindow('was Ada Byron') };
  };
  const answers = [
    { label: asked('Ada Byron'), outputs: pointingAt(2, 3), loss: 1 },
    { label: asked('Ada Byron'), outputs: pointingAt(2, 2), loss: 2 },
    { label: asked(), outputs: pointingAt(1, 1), loss: 3 },
    { label: asked('Byron'), outputs: pointingAt(0, 0), loss: 4 },
  ];
  const { metrics, details } = evaluated(oneAnswer, { outputs: 2, scale }, answers);
  assertNear([metrics.exactMatch, metrics.answerF1, metrics.loss, metrics.count], [1 / 4, (1 + 2 / 3) / 4, 2.5, 4]);
  const { worstMistakes = [] } = details([], { regions: answers.map(({ label }) => packRegions(label)) });
  assert.deepEqual(
    worstMistakes.map(({ id, truth, prediction }) => [id, truth, prediction]),
    [
      ['c', '(the text does not say)', 'was'],
      ['d', 'Byron', '(the text does not say)'],
      ['b', 'Ada Byron', 'Ada'],
    ],
  );
  assertNear(
    worstMistakes.map(({ probability }) => probability),
    [0.49, 0.49, 0.49],
  );
});
