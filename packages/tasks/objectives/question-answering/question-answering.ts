// Extractive question answering: the answer is a span of the context. The model predicts a start logit and an end logit
// for each token (Devlin et al., 2018).

import type * as tf from '@tensorflow/tfjs-core';
import type { AnswerSpan } from '@thaw/common/labels/label.ts';
import { charactersIn } from '@thaw/common/text/characters.ts';
import { shareText } from '@thaw/common/text/number-text.ts';
import { type Quote, quoteAround } from '@thaw/common/text/quote-around.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import { type ClassLoss, classLosses, lossesOfClasses } from '../classification/losses.ts';
import { requireFiniteOutputs } from '../finite-outputs.ts';
import { gridOf } from '../grid-of.ts';
import type { Batch, FormattedPrediction, Objective } from '../objective.ts';
import { bestAnswer, bestSpanIn, type PredictedAnswer, textOf } from './decode-spans.ts';
import { answerAccumulator, answerDetails, answerMetrics, answerProblem, noAnswerBaseline } from './evaluation.ts';

export const questionAnswering: Objective<AnswerSpan> = {
  labels: 'answers',
  losses: { crossEntropy: classLosses.crossEntropy },
  metrics: {
    exactMatch: { title: 'exact match', better: 'more', shown: 'percent' },
    answerF1: { title: 'answer F1', better: 'more', shown: 'percent' },
  },
  output: () => [{ kind: 'dense', units: 2, activation: 'linear', useBias: true }],
  grid: { stride: 1, microBatch: 4, layers: ['dense', 'dropout', 'activation'], head: () => [] },
  learning: {
    outputActivation: () => 'linear',
    targetSize: ({ grid }) => 2 * gridOf(grid).width,
    addTarget(row, { first, last }, { share }) {
      const positions = row.length / 2;
      row[first] = (row[first] as number) + share;
      row[positions + last] = (row[positions + last] as number) + share;
    },
    losses: spanLosses,
  },
  evaluation: {
    accumulator: answerAccumulator,
    problem: answerProblem,
    metrics: answerMetrics,
    details: answerDetails,
    trivialBaseline: noAnswerBaseline,
  },
  predictions: {
    output: 'a start logit and an end logit for each token, [tokens, 2]',
    headings: [['answer', 'prob.']],
    format(sample, outputs, _names, context) {
      requireFiniteOutputs(sample, outputs);
      const windows = context?.windows ?? [];
      const size = outputs.length / windows.length;
      const read = windows.map((window, i) => bestSpanIn(outputs.subarray(i * size, (i + 1) * size), window));
      return answerOf(bestAnswer(read), windows[0]?.question ?? '');
    },
  },
};

const quotedAround = 60;

/** Formats an answer. Offsets count Unicode code points, as in Python. */
function answerOf({ read, probability }: PredictedAnswer, question: string): FormattedPrediction {
  const confidence = shareText(probability);
  if (!read)
    return {
      fields: { question, answer: '', probability },
      shown: [['(no answer)', confidence]],
      quote: { question, ...nothing },
    };
  const { window, start, end } = read;
  const answer = textOf(read);
  const first = window.start + charactersIn(window.text.slice(0, start));
  return {
    fields: { question, answer, start: first, end: first + charactersIn(answer), probability },
    shown: [[answer, confidence]],
    quote: { question, ...quoteAround(window.text, start, end, quotedAround) },
  };
}

const nothing: Quote = { before: '', found: '', after: '' };

/** Returns the mean of the start and end cross-entropies, each over all positions of the sequence. */
function spanLosses(ops: Ops, { outputs, targets }: Batch, loss: Loss): tf.Tensor {
  const [samples = 0, positions = 0] = outputs.shape;
  const flat = {
    outputs: ops.reshape(ops.transpose(outputs, [0, 2, 1]), [2 * samples, positions]),
    targets: ops.reshape(targets, [2 * samples, positions]),
  };
  return ops.mul(ops.sum(ops.reshape(lossesOfClasses(ops, flat, loss as ClassLoss), [samples, 2]), 1), 1 / 2);
}
