// Accumulates exact match and F1 for question answering. A single-window question is scored by the trainer that reads
// it. A longer question's windows may be on different trainers, so each window's score and metrics are reported and the
// coordinator picks the best.

import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { AnswerSpan } from '@thaw/common/labels/label.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { type EvaluationSums, problemInParts } from '../../evaluation/evaluation-sums.ts';
import type { Metrics } from '../../evaluation/measurements.ts';
import { sparseProblem } from '../../evaluation/sparse-counts.ts';
import type { TestDetails, TrivialBaseline } from '../../evaluation/test-details.ts';
import { noCounts } from '../../evaluation/totals.ts';
import type { Accumulator, EvaluationRequest, Expected, TestedSamples } from '../objective.ts';
import { bestAnswer, bestSpanIn, textOf, windowOf } from './decode-spans.ts';
import { scoreAnswer } from './squad-metrics.ts';

/** Cells of `questions`: the number of single-window questions, and of exact matches among them. */
const [questionsCell, exactMatchesCell] = [0, 1];
/**
 * The values stored in `windows` for each window of a multi-window question. They are offset by 1, because zeros are
 * not sent.
 */
const fields = ['index', 'score', 'noneScore', 'exact', 'f1', 'exactIfNone'] as const;
type WindowCounts = Readonly<Record<(typeof fields)[number], number>>;
/** Fixed-point scale of span scores, which are first clamped to ±scoreMax. */
const scoreSteps = 2 ** 16;
const scoreMax = 2 ** 14;
const f1Steps = 2 ** 24;

export function answerAccumulator({ isTest }: Pick<EvaluationRequest, 'isTest'>): Accumulator<AnswerSpan> {
  return {
    add(part, { sample, label, outputs }) {
      const window = windowOf(label);
      const span = bestSpanIn(outputs, window);
      const found = bestAnswer([span]);
      const { exact, f1 } = scoreAnswer(textOf(found.read), label.right);
      // Among several windows, only one that contains the answer counts as an error.
      if (isTest && exact === 0 && (window.count === 1 || label.first > 0)) {
        const { start = 0, end = 0 } = found.read ?? {};
        const about = { start, end, probability: found.probability };
        part.keep('mistakes', { sample, rank: found.probability * (1 - f1), about });
      }
      if (window.count > 1) {
        const wordMetrics = scoreAnswer(textOf(span), label.right);
        const counts: WindowCounts = {
          index: window.index + 1,
          score: quantizeScore(span.score),
          noneScore: window.mayLack ? quantizeScore(span.noneScore) : 1,
          exact: wordMetrics.exact + 1,
          f1: Math.round(wordMetrics.f1 * f1Steps) + 1,
          exactIfNone: scoreAnswer('', label.right).exact + 1,
        };
        for (const [i, field] of fields.entries()) part.count('windows', sample * fields.length + i, counts[field]);
        return;
      }
      part.count('questions', questionsCell);
      part.count('questions', exactMatchesCell, exact);
      part.add('answerF1', f1);
    },
    counts: () => ({}),
  };
}

/** Quantizes a score to a positive integer. */
function quantizeScore(score: number): number {
  return Math.round((Math.max(-scoreMax, Math.min(scoreMax, score)) + scoreMax) * scoreSteps) + 1;
}

export function answerProblem(evaluated: Evaluated__Output, { samples }: Expected): string | null {
  return problemInParts(
    evaluated,
    samples,
    ({ counts }) =>
      sparseProblem(counts.questions ?? noCounts, 2) ??
      sparseProblem(counts.windows ?? noCounts, samples * fields.length),
  );
}

/** Returns exact match and F1. The returned `count` is the number of questions. */
export function answerMetrics({ count, sums, counts }: EvaluationSums): Metrics {
  const { cells, counts: of } = counts.questions ?? noCounts;
  const single = (cell: number): number => of[cells.indexOf(cell)] ?? 0;
  const multiWindow = Array.from(questionsIn(counts.windows ?? noCounts), bestWindowMetrics);
  const questions = single(questionsCell) + multiWindow.length;
  const share = (singleWindowSum: number, pick: (one: { exact: number; f1: number }) => number): number =>
    questions === 0 ? 0 : (singleWindowSum + multiWindow.reduce((sum, one) => sum + pick(one), 0)) / questions;
  return {
    loss: count === 0 ? 0 : (sums.loss ?? 0) / 2 ** 24 / count,
    exactMatch: share(single(exactMatchesCell), ({ exact }) => exact),
    answerF1: share((sums.answerF1 ?? 0) / 2 ** 24, ({ f1 }) => f1),
    count: questions,
  };
}

/** Groups consecutive windows by question. */
function* questionsIn({ cells, counts }: { cells: readonly number[]; counts: readonly number[] }) {
  let open: WindowCounts[] = [];
  for (let at = 0; at < cells.length; at += fields.length) {
    const one = Object.fromEntries(fields.map((field, i) => [field, counts[at + i] as number])) as WindowCounts;
    if (one.index === 1 && open.length > 0) {
      yield open;
      open = [];
    }
    open.push(one);
  }
  if (open.length > 0) yield open;
}

function bestWindowMetrics(windows: readonly WindowCounts[]): { readonly exact: number; readonly f1: number } {
  const best = windows.reduce((top, one) => (one.score > top.score ? one : top));
  const none = Math.min(...windows.map(({ noneScore }) => noneScore));
  if (none > best.score) return { exact: best.exactIfNone - 1, f1: best.exactIfNone - 1 };
  return { exact: best.exact - 1, f1: (best.f1 - 1) / f1Steps };
}

/** A model that never answers is correct for the unanswerable questions. */
export function noAnswerBaseline({ count, badSamples }: EvaluationSums, { regions }: TestedSamples): TrivialBaseline {
  let [questions, unanswerable] = [0, 0];
  for (let sample = 0; sample < count + badSamples; sample++) {
    const packed = regions?.at(sample);
    const label = packed && (unpackAnnotations(packed) as AnswerSpan);
    if (label?.window?.index !== 0) continue;
    questions += 1;
    if (label.right.length === 0) unanswerable += 1;
  }
  return { predictor: 'never answering', metric: 'answerF1', value: unanswerable / Math.max(1, questions) };
}

const noAnswerText = '(no answer)';

export function answerDetails(sums: EvaluationSums, { ids, regions }: TestedSamples): TestDetails {
  return {
    worstMistakes: (sums.kept.mistakes?.samples ?? []).map(({ sample, about }) => {
      const { start = 0, end = 0, probability = 0 } = about;
      const label = regions?.at(sample);
      const { right = [], window } = label ? (unpackAnnotations(label) as AnswerSpan) : {};
      return {
        id: ids.at(sample) ?? `sample ${sample}`,
        truth: right[0] ?? noAnswerText,
        prediction: window?.text.slice(start, end) || noAnswerText,
        probability,
      };
    }),
  };
}
