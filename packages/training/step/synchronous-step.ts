// One step of synchronous data parallel training: batch and backward pass for each shard, all-reduce, update.
// cpu-step.ts and ../device/device-step.ts implement the runtime's `backward`, `collect` and `apply`.

import type { Round } from '@thaw/schedule/rounds.ts';
import { unpackMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { StepContribution, StepResult } from '../collective/collective.ts';
import type { Applied } from '../state/update-rule.ts';
import { isSummable } from './epoch-sums.ts';
import type { RoundOutcome } from './epoch-work.ts';
import { isSkipped, nonFiniteParts } from './non-finite.ts';
import { samplesAfter } from './reading-order.ts';
import type { RunningEpoch } from './running-epoch.ts';
import type { ComputedShard } from './training-step.ts';

export async function trainStep(epoch: RunningEpoch, round: Round): Promise<RoundOutcome> {
  const local = epoch.runtime.collect(round.last, await computeGradients(epoch, round.last));
  return reduceStep(epoch, { round, local }, epoch.runtime.apply);
}

/** Computes the gradients of this member's shards, except those that it computed before a membership change. */
export async function computeGradients(epoch: RunningEpoch, step: number): Promise<ComputedShard[]> {
  const { runtime, gradients, directive, link, shards } = epoch;
  const batches = epoch.batchesOf(shards);
  gradients.begin(directive.stage, step, shards);
  const missing = shards.filter((shard) => gradients.found(shard) === null);
  epoch.enter('features');
  await epoch.batchesOf(missing).prepare(step, samplesAfter(epoch, { step, shard: Math.max(...shards) }));
  for (const shard of missing) {
    link.check(epoch.revision);
    epoch.enter('compute');
    const batch = await batches.make(step, shard);
    gradients.add(runtime.backward(batch, gradients.next));
    if (batch.count > 0) link.board.tick(batch.count);
  }
  return shards.flatMap((shard) => gradients.found(shard) ?? []);
}

interface ComputedStep {
  readonly round: Round;
  readonly local: Pick<StepContribution, 'shards' | 'summed'>;
}

/** All-reduces the gradient, and applies it unless it is not finite or has no samples. */
export async function reduceStep(
  epoch: RunningEpoch,
  { round, local }: ComputedStep,
  apply: (reduced: StepResult, learningRate: number) => Applied,
): Promise<RoundOutcome> {
  epoch.enter('exchange');
  const reduced = await epoch.allReduce(round, local);
  epoch.enter('apply');
  const step = round.last;
  const learningRate = epoch.learningRateAt(step);
  const common = { round, reduced, learningRate, samples: local.shards.reduce((sum, { count }) => sum + count, 0) };
  const { metrics, statistics } = unpackMetrics(reduced.statistics);
  if (isSkipped(epoch, step, nonFiniteParts(epoch.runtime, { ...reduced, statistics })))
    return { ...common, metrics: null, applied: null, stepsSkipped: 1, stepsNonFinite: 1 };
  // The gradient of such a loss can overflow the optimizer's state.
  const applied =
    reduced.weight > 0 && isSummable(reduced.loss) ? apply({ ...reduced, step, statistics }, learningRate) : null;
  return { ...common, metrics, applied, stepsSkipped: applied ? 0 : 1, stepsNonFinite: 0 };
}
