// Publishes training progress to the progress board (for heartbeats and gauges) and to the metrics. All times are per
// step: a round's time is spread evenly over its steps.

import type { StepMetrics } from '@thaw/common/evaluation/step-metrics.ts';
import type { Round } from '@thaw/common/schedule/rounds.ts';
import type { StepPart } from '../../comms/messages.ts';
import type { EpochWork, RoundOutcome } from './epoch-work.ts';
import type { RunningEpoch } from './running-epoch.ts';

type Seconds = Readonly<Record<StepPart, number>>;
type Observer = Pick<EpochWork, 'link' | 'directive' | 'generation' | 'runtime'>;

export function observeRound(work: Observer, outcome: RoundOutcome, roundSeconds: Seconds): void {
  const { link, runtime } = work;
  const { round, reduced, metrics, applied, learningRate, samples, stepsNonFinite } = outcome;
  const steps = round.last - round.first + 1;
  const seconds = Object.fromEntries(Object.entries(roundSeconds).map(([part, all]) => [part, all / steps])) as Seconds;
  link.board.set({
    ...smoothedTimes(work, seconds),
    gradientBytes: (runtime.layout.length * runtime.bits) / 8,
    ...positionOf(work, round.last),
    stepSeconds: sumOf(seconds),
    samplesPerSecond: reduced.count / Math.max(sumOf(roundSeconds), 1e-9),
    ...(metrics &&
      reduced.count > 0 && {
        loss: reduced.loss / reduced.count + (applied?.penalty ?? 0),
        accuracy: runtime.hasAccuracy ? (metrics.correct ?? 0) / reduced.count : Number.NaN,
      }),
    ...(applied && { learningRate, gradientNorm: applied.gradientNorm }),
  });
  const reducedBytes = reduced.bytes.sent + reduced.bytes.received;
  link.observe({ kind: 'round', steps, stepsNonFinite, samples, reducedBytes, seconds });
}

export interface RoundObserver {
  /** Reports a local step, with the sums of its shard in this round. */
  stepped(at: { readonly shard: number; readonly step: number }, sums: LocalSums): void;
}

interface LocalSums {
  readonly count: number;
  readonly loss: number;
  readonly metrics: StepMetrics;
}

/** Keeps the progress moving during a round, from this member's own shards. The round's last step awaits the all-reduce. */
export function roundObserver(work: RunningEpoch, { first, last }: Round): RoundObserver {
  const { link, shards, runtime, now } = work;
  const started = now();
  return {
    stepped({ shard, step }, { count, loss, metrics }) {
      const steps = (shards.indexOf(shard) * (last - first + 1) + step - first + 1) / shards.length;
      const reached = Math.min(last - 1, first - 1 + Math.floor(steps));
      const isFirst = isFirstRound(work);
      work.log.debug({ step, shard }, 'local step');
      link.board.set({
        ...positionOf(work, reached),
        ...(isFirst && { ownSeconds: 0, exchangeSeconds: 0 }),
        learningRate: work.learningRateAt(Math.max(first, reached)),
      });
      // Later rounds keep the last round's values, which cover all shards and the all-reduce.
      if (link.board.get('ownSeconds') > 0 || count === 0) return;
      const accuracy = runtime.hasAccuracy ? metrics.correct / count : Number.NaN;
      link.board.set({ loss: loss / count, accuracy, stepSeconds: (now() - started) / 1000 / steps });
    },
  };
}

function positionOf({ generation, directive }: Observer, step: number) {
  return { generation: generation.number, stage: directive.stage, epoch: directive.epoch, step };
}

function isFirstRound({ link: { board }, directive, generation }: Observer): boolean {
  return board.get('generation') !== generation.number || board.get('stage') !== directive.stage;
}

/** Weight of the latest round in the moving average of step times. */
const smoothing = 0.2;

/**
 * Moving averages of the local and exchange time per step. A generation's or stage's first step is skipped if it is a
 * round of its own, because it includes compilation.
 */
function smoothedTimes(work: Observer, { exchange, ...own }: Seconds) {
  const { board } = work.link;
  if (isFirstRound(work)) return { ownSeconds: 0, exchangeSeconds: 0 };
  const smoothed = (before: number, now: number): number => (before === 0 ? now : before + smoothing * (now - before));
  return {
    ownSeconds: smoothed(board.get('ownSeconds'), sumOf(own)),
    exchangeSeconds: smoothed(board.get('exchangeSeconds'), exchange),
  };
}

function sumOf(seconds: Partial<Seconds>): number {
  return Object.values(seconds).reduce((sum, part) => sum + part, 0);
}
