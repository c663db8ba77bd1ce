// Test helper that accumulates predictions like a trainer and aggregates them like the coordinator.

import { sumEvaluated } from '../../evaluation/evaluation-sums.ts';
import { newTally } from '../../evaluation/totals.ts';
import type { Label } from '../label.ts';
import type { Asked, Objective, Outputs } from '../objective.ts';

interface GivenAnswer<L> {
  readonly label: L;
  readonly outputs: readonly number[];
  readonly loss?: number;
}

/** The samples have the IDs a, b, c and so on. They form a test set unless `isTest` is false. */
export function evaluated<L extends Label>(
  { evaluation }: Objective<L>,
  network: Outputs & Partial<Pick<Asked, 'isTest'>>,
  answers: readonly GivenAnswer<L>[],
) {
  const asked = { temperatures: [], isTest: true, samples: answers.length, ...network };
  const [part, counting] = [newTally(), evaluation.counting(asked)];
  for (const [sample, { label, outputs, loss = 0 }] of answers.entries()) {
    part.add('loss', loss);
    counting.add(part, { sample, label, loss, outputs: Float32Array.from(outputs) });
  }
  const parts = [{ part: 0, count: answers.length, badSamples: 0, ...part.totals() }];
  const reported = { parts, counts: counting.counts() };
  const sums = sumEvaluated([reported]);
  return {
    sums,
    problem: evaluation.problem(reported, asked),
    metrics: evaluation.metrics(sums, network),
    details: (names: readonly string[], more: object = {}) =>
      evaluation.details(sums, { ...network, names, ids: [...'abcdefgh'], ...more }),
  };
}
