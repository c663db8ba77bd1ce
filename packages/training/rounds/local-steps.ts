// A round of local SGD (Stich, ICLR 2019): every shard takes its own optimizer steps from the shared state, and one
// all-reduce averages the results. A round that is abandoned leaves the shared state as it was.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ShardWork } from '@thaw/engine/engine.ts';
import type { Round } from '@thaw/schedule/rounds.ts';
import type { ShardContribution } from '../collective/collective.ts';
import { invalidStatistics } from '../state/batch-statistics.ts';
import type { RoundOutcome } from '../step/epoch-work.ts';
import { microBatches } from '../step/micro-batches.ts';
import { isSkipped, nonFiniteParts } from '../step/non-finite.ts';
import { type LocalStepObserver, localStepObserver } from '../step/observe-step.ts';
import type { RunningEpoch } from '../step/running-epoch.ts';
import type { Replica } from './replica.ts';
import { readTotals, ShardTotals } from './round-totals.ts';

interface RunningRound {
  readonly epoch: RunningEpoch;
  readonly round: Round;
  readonly replica: Replica;
  readonly batches: ReturnType<typeof roundBatches>;
  readonly observe: LocalStepObserver;
}

export async function trainRound(epoch: RunningEpoch, round: Round): Promise<RoundOutcome> {
  const steps = round.last - round.first + 1;
  const learningRates = Array.from({ length: steps }, (_, i) => epoch.learningRateAt(round.first + i));
  const replica = epoch.runtime.beginRound({
    ...round,
    learningRates,
    maySkip: epoch.runtime.onNonFinite !== 'fail',
  });
  const running = {
    epoch,
    round,
    replica,
    batches: roundBatches(epoch, round, replica),
    observe: localStepObserver(epoch, round),
  };
  try {
    const shards: ShardContribution[] = [];
    for (const shard of epoch.shards) shards.push(await trainShard(running, shard));
    const hasChange = shards.some(({ weight }) => weight > 0);
    epoch.enter('exchange');
    const reduced = await epoch.allReduce(round, { shards, ...(hasChange && { summed: replica.sum() }) });
    epoch.enter('apply');
    const { statistics, ...totals } = readTotals(reduced.statistics, steps);
    requireValidStatistics(running, statistics);
    if (reduced.weight > 0) replica.average({ ...reduced, statistics });
    const samples = shards.reduce((sum, { count }) => sum + count, 0);
    return { round, reduced, samples, learningRate: learningRates.at(-1) as number, ...totals };
  } finally {
    replica.dispose();
  }
}

/** Takes one shard's steps: batch, backward pass, update. The next batch is built while a GPU computes. */
async function trainShard({ epoch, round, replica, batches, observe }: RunningRound, shard: number) {
  const totals = new ShardTotals(round);
  replica.beginShard();
  for (let step = round.first; step <= round.last; step++) {
    const work = await batches.take();
    const { count } = work;
    epoch.enter('compute');
    if (count > 0) replica.backward(step, work, epoch.gradients.next);
    await batches.prefetch();
    if (count === 0) continue;
    epoch.enter('compute');
    const measured = replica.measure();
    epoch.link.board.tick(count);
    epoch.enter('apply');
    const parts = nonFiniteParts(epoch.runtime, { ...measured, statistics: new BigInt64Array(0) });
    if (isSkipped(epoch, step, parts)) totals.skip(step);
    else totals.add(step, { ...measured, count, ...replica.update() });
    observe({ shard, step }, totals);
  }
  const { length } = epoch.runtime.statistics.moved;
  return totals.contribution(shard, totals.count > 0 ? replica.endShard(shard) : new BigInt64Array(length));
}

/** Hands out the round's micro-batches in order. prefetch() builds the next one, which may be of the next shard. */
function roundBatches(epoch: RunningEpoch, round: Round, replica: Replica) {
  const batches = microBatches(epoch, { firstStep: round.first, lastStep: round.last });
  let next: ShardWork | undefined;
  return {
    take: async () => next ?? ((await batches.next()).value as ShardWork),
    async prefetch(): Promise<void> {
      const { value } = await batches.next();
      next = value && replica.prefetch(value);
    },
  };
}

function requireValidStatistics({ epoch, round }: RunningRound, statistics: BigInt64Array): void {
  const { runtime, directive } = epoch;
  const [tensor] = invalidStatistics(runtime.statistics.moved, statistics);
  if (tensor === undefined) return;
  throw new ThawError(
    'NonFinite',
    `stage "${runtime.stage.name}", steps ${round.first} to ${round.last}: the running statistics of ${tensor} ` +
      'diverged; lower the learningRate or set gradientClip',
    { data: { stage: directive.stage, step: round.last, tensor } },
  );
}
