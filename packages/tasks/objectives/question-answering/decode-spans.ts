// Decodes the answer span: the whole words with the highest sum of start and end logits, over all windows.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { AnswerSpan, ContextWindow } from '@thaw/common/labels/label.ts';

/** The best span in one window. */
export interface WindowSpan {
  readonly window: ContextWindow;
  /** The span's character offset in the window; `end` is exclusive. They are equal if the window has no words. */
  readonly start: number;
  readonly end: number;
  /** The sum of the span's start and end logits. `noneScore` is the null (no-answer) score. */
  readonly score: number;
  readonly noneScore: number;
  /** The log-sum-exp over all starts and ends, which normalizes scores to probabilities. */
  readonly total: number;
}

/** Finds the best span in one window. `outputs` has start and end logits, [tokens, 2]. */
export function bestSpanIn(outputs: Float32Array, window: ContextWindow): WindowSpan {
  const { words } = window;
  const logits = (token: number, end: 0 | 1): number => outputs[2 * token + end] as number;
  let best = { first: 0, last: -1, score: Number.NEGATIVE_INFINITY };
  let [first, begin] = [0, Number.NEGATIVE_INFINITY];
  for (const [index, { token, tokens }] of words.entries()) {
    if (logits(token, 0) > begin) [first, begin] = [index, logits(token, 0)];
    const score = begin + logits(token + tokens - 1, 1);
    if (score > best.score) best = { first, last: index, score };
  }
  const candidates = [0, ...words.flatMap(({ token, tokens }) => Array.from({ length: tokens }, (_, i) => token + i))];
  const sum = (end: 0 | 1): number => logSumExp(candidates.map((token) => logits(token, end)));
  return {
    window,
    start: words[best.first]?.start ?? 0,
    end: words[best.last]?.end ?? 0,
    score: best.score,
    noneScore: logits(0, 0) + logits(0, 1),
    total: sum(0) + sum(1),
  };
}

export interface PredictedAnswer {
  /** The answer span; null if the model predicts no answer. */
  readonly read: WindowSpan | null;
  readonly probability: number;
}

export function textOf(read: WindowSpan | null): string {
  return read ? read.window.text.slice(read.start, read.end) : '';
}

/** Picks the best span over all windows. Predicts no answer only if every window's null score is higher. */
export function bestAnswer(read: readonly WindowSpan[]): PredictedAnswer {
  const best = topSpan(read);
  const total = logSumExp(read.map((one) => one.total));
  const nullScore = Math.min(...read.map(({ noneScore }) => noneScore));
  const hasAnswer = best.end > best.start && !(best.window.mayLack && nullScore > best.score);
  if (hasAnswer) return { read: best, probability: Math.exp(best.score - total) };
  const nullProbability = read.reduce((product, { noneScore, total }) => product * Math.exp(noneScore - total), 1);
  return { read: null, probability: nullProbability };
}

/** Returns the first span with the highest score. */
function topSpan(read: readonly WindowSpan[]): WindowSpan {
  const [first] = read;
  invariant(first !== undefined, 'a question has a window');
  return read.reduce((best, one) => (one.score > best.score ? one : best), first);
}

export function windowOf({ window }: AnswerSpan): ContextWindow {
  invariant(window !== undefined, 'evaluated sequences include their context window');
  return window;
}

function logSumExp(logits: readonly number[]): number {
  const most = logits.reduce((one, other) => Math.max(one, other), Number.NEGATIVE_INFINITY);
  return most + Math.log(logits.reduce((sum, one) => sum + Math.exp(one - most), 0));
}
