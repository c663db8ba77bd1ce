// Test helper that accumulates predictions like a trainer and aggregates them like the coordinator.

import type { Label } from '@thaw/common/labels/label.ts';
import type { OutputSpec } from '@thaw/graph/output-spec.ts';
import { sumEvaluated } from '../../evaluation/evaluation-sums.ts';
import { newTally } from '../../evaluation/totals.ts';
import type { EvaluationRequest, Objective } from '../objective.ts';

interface GivenPrediction<L> {
  readonly label: L;
  readonly outputs: readonly number[];
  readonly loss?: number;
}

/** The samples have the IDs a, b, c and so on. They form a test set unless `isTest` is false. */
export function evaluated<L extends Label>(
  { evaluation }: Objective<L>,
  model: OutputSpec & Partial<Pick<EvaluationRequest, 'isTest'>>,
  predictions: readonly GivenPrediction<L>[],
) {
  const request = { temperatures: [], isTest: true, samples: predictions.length, ...model };
  const [part, accumulator] = [newTally(), evaluation.accumulator(request)];
  for (const [sample, { label, outputs, loss = 0 }] of predictions.entries()) {
    part.add('loss', loss);
    accumulator.add(part, { sample, label, loss, outputs: Float32Array.from(outputs) });
  }
  const parts = [{ part: 0, count: predictions.length, badSamples: 0, ...part.totals() }];
  const reported = { parts, counts: accumulator.counts() };
  const sums = sumEvaluated([reported]);
  return {
    sums,
    problem: evaluation.problem(reported, request),
    metrics: evaluation.metrics(sums, model),
    details: (names: readonly string[], more: object = {}) =>
      evaluation.details(sums, { ...model, names, ids: [...'abcdefgh'], ...more }),
  };
}
