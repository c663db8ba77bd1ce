// The loss, metrics and step counts of a round. Each shard sends its own as integers in the announcement, so the totals
// do not depend on the member that computed it.

import { fromFixedPoint, toFixedPoint } from '@thaw/common/wire/frames/announcement.ts';
import type { Round } from '@thaw/schedule/rounds.ts';
import { packMetrics, type StepMetrics, stepMetrics, unpackMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { ShardContribution } from '../collective/collective.ts';
import type { Applied } from '../state/update-rule.ts';
import type { RoundOutcome } from '../step/epoch-work.ts';

interface LocalStep extends Omit<Applied, 'learningRate'> {
  readonly count: number;
  readonly loss: number;
  readonly metrics: StepMetrics;
}

/** Each step has one integer, which counts the shards that applied it and, from this value on, those that found NaN. */
const nonFiniteUnit = 2n ** 32n;

export class ShardTotals {
  count = 0;
  loss = 0;
  readonly metrics = { correct: 0 } satisfies StepMetrics;
  /** The norm in the last applied step. */
  gradientNorm = 0;
  #penalty = 0;
  #gradientNorms = 0;
  readonly #first: number;
  readonly #steps: BigInt64Array;

  constructor({ first, last }: Round) {
    this.#first = first;
    this.#steps = new BigInt64Array(last - first + 1);
  }

  add(step: number, { count, loss, metrics, penalty, gradientNorm }: LocalStep): void {
    this.count += count;
    this.loss += loss;
    for (const name of stepMetrics) this.metrics[name] += metrics[name];
    this.#penalty += penalty;
    this.#gradientNorms += gradientNorm;
    this.gradientNorm = gradientNorm;
    this.#steps[step - this.#first] = 1n;
  }

  /** Records a step with NaN or infinity. */
  skip(step: number): void {
    this.#steps[step - this.#first] = nonFiniteUnit;
  }

  /** Every shard that has applied a step has the same weight in the average. */
  contribution(shard: number, running: BigInt64Array): ShardContribution {
    const { count, loss, metrics } = this;
    const integers = [toFixedPoint(this.#penalty), toFixedPoint(this.#gradientNorms), ...this.#steps];
    const statistics = new BigInt64Array(integers.length + running.length);
    statistics.set(integers);
    statistics.set(running, integers.length);
    const weight = count > 0 ? 1 : 0;
    return { shard, gradient: null, count, weight, loss, statistics: packMetrics(metrics, statistics) };
  }
}

type RoundTotals = Pick<RoundOutcome, 'metrics' | 'applied' | 'stepsSkipped' | 'stepsNonFinite'>;

/** Reads the sum of all contributions. As without local steps, NaN in any shard makes a step count as skipped. */
export function readTotals(summed: BigInt64Array, steps: number): RoundTotals & { readonly statistics: BigInt64Array } {
  const { metrics, statistics: integers } = unpackMetrics(summed);
  const [penalty = 0n, gradientNorm = 0n, ...counts] = integers.subarray(0, 2 + steps);
  const updates = Number(counts.reduce((sum, count) => sum + (count % nonFiniteUnit), 0n));
  const mean = (sum: bigint): number => fromFixedPoint(sum) / updates;
  const stepsNonFinite = counts.filter((count) => count >= nonFiniteUnit).length;
  return {
    metrics,
    applied: updates > 0 ? { penalty: mean(penalty), gradientNorm: mean(gradientNorm) } : null,
    stepsSkipped: stepsNonFinite + counts.filter((count) => count === 0n).length,
    stepsNonFinite,
    statistics: integers.subarray(2 + steps),
  };
}
