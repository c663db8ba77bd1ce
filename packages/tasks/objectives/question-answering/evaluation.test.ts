import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnswerSpan } from '@thaw/common/labels/label.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { addTotals, newTally } from '../../evaluation/totals.ts';
import { bestAnswer, bestSpanIn, textOf, windowOf } from './decode-spans.ts';
import { answerAccumulator, answerMetrics } from './evaluation.ts';
import { scoreAnswer } from './squad-metrics.ts';

const [width, wordsOfWindow] = [12, 8];

interface DrawnRow {
  readonly label: AnswerSpan;
  readonly outputs: Float32Array;
}

/** Generates a question with one sequence per window and random logits. */
function drawnQuestion(seed: number): DrawnRow[] {
  const stream = keyedStream(seed, 'initialise', 'windows');
  const count = 1 + stream.below(4);
  const right = stream.below(4) === 0 ? [] : [`w${stream.below(4)}`, `w${stream.below(4)} w1`];
  return Array.from({ length: count }, (_, index) => {
    const names = Array.from({ length: wordsOfWindow }, () => `w${stream.below(4)}`);
    const words = names.map((_name, i) => ({ start: 3 * i, end: 3 * i + 2, token: 2 + i, tokens: 1 }));
    const window = { question: 'Which?', text: names.join(' '), start: 10 * index, words, index, count, mayLack: true };
    const outputs = Float32Array.from({ length: 2 * width }, () => 8 * stream.uniform() - 4);
    return { label: { kind: 'answer', width, height: 1, first: 0, last: 0, right, window }, outputs };
  });
}

test('QA metrics do not depend on how the context windows are distributed among trainers', () => {
  const questions = Array.from({ length: 300 }, (_, seed) => drawnQuestion(seed));
  const rows = questions.flat();
  const expected = questions.map((own) => {
    const { read } = bestAnswer(own.map(({ label, outputs }) => bestSpanIn(outputs, windowOf(label))));
    return scoreAnswer(textOf(read), own[0]?.label.right ?? []);
  });
  const mean = (pick: (one: { exact: number; f1: number }) => number): number =>
    expected.reduce((sum, one) => sum + pick(one), 0) / expected.length;
  for (const size of [7, 64, rows.length]) {
    const parts = Array.from({ length: Math.ceil(rows.length / size) }, (_, part) => {
      const tally = newTally();
      for (const [i, { label, outputs }] of rows.slice(part * size, (part + 1) * size).entries()) {
        answerAccumulator({ isTest: true }).add(tally, { sample: part * size + i, label, loss: 0, outputs });
      }
      return tally.totals();
    });
    const found = answerMetrics({ ...addTotals(parts.reverse()), count: rows.length, badSamples: 0 });
    assert.equal(found.count, questions.length);
    assert.ok(Math.abs((found.exactMatch as number) - mean(({ exact }) => exact)) < 1e-9, `in parts of ${size}`);
    assert.ok(Math.abs((found.answerF1 as number) - mean(({ f1 }) => f1)) < 1e-6, `in parts of ${size}`);
  }
  assert.ok(mean(({ exact }) => exact) > 0.05 && mean(({ f1 }) => f1) < 0.9);
});

test('the best answer span is chosen only among spans whose end does not precede their start', () => {
  const { label } = drawnQuestion(1)[0] as DrawnRow;
  const outputs = new Float32Array(2 * width).fill(-20);
  // The best end precedes the best start.
  outputs[2 * 6] = 9;
  outputs[2 * 4 + 1] = 9;
  outputs[2 * 3] = 8;
  outputs[2 * 7 + 1] = 5;
  const { start, end } = bestSpanIn(outputs, windowOf(label));
  assert.deepEqual([start, end], [3, 8]);
  const alone = bestAnswer([bestSpanIn(outputs, { ...windowOf(label), mayLack: false })]);
  const share = (own: number, other: number): number => Math.exp(own) / (Math.exp(own) + Math.exp(other));
  assert.ok(Math.abs(alone.probability - share(8, 9) * share(9, 5)) < 1e-6, String(alone.probability));
});
