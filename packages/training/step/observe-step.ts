// Publishes training progress to the progress board (for heartbeats and gauges) and to the metrics. All times are per
// step: a round's time is spread evenly over its steps.

import type { BatchPosition, Round } from '@thaw/schedule/rounds.ts';
import type { StepMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { StepPart } from '../link/messages.ts';
import type { RoundOutcome } from './epoch-work.ts';
import type { RunningEpoch } from './running-epoch.ts';

type Seconds = Readonly<Record<StepPart, number>>;
type Observed = Pick<
  RunningEpoch,
  'link' | 'directive' | 'generation' | 'runtime' | 'shards' | 'log' | 'now' | 'learningRateAt'
>;

/** Keeps the progress moving during a round of local steps. `sums` are those of the shard in this round. */
export type LocalStepObserver = (at: BatchPosition, sums: LocalSums) => void;

interface LocalSums {
  readonly count: number;
  readonly loss: number;
  readonly metrics: StepMetrics;
  /** The norm in the shard's last applied step. */
  readonly gradientNorm: number;
}

interface ObservedRound extends Round {
  readonly isFirst: boolean;
}

/** The first round of a generation or stage includes compilation, so its times are left out of the averages. */
export function isFirstRound({ link, directive, generation }: Observed): boolean {
  return link.board.get('generation') !== generation.number || link.board.get('stage') !== directive.stage;
}

export function localStepObserver(work: Observed, round: Round): LocalStepObserver {
  const observed = { ...round, isFirst: isFirstRound(work), started: work.now() };
  return (at, sums) => observeLocalStep(work, observed, at, sums);
}

export function observeRound(work: Observed, round: ObservedRound, outcome: RoundOutcome, roundSeconds: Seconds): void {
  const { link, runtime } = work;
  const { reduced, metrics, applied, learningRate, samples, stepsNonFinite } = outcome;
  const steps = round.last - round.first + 1;
  const seconds = Object.fromEntries(Object.entries(roundSeconds).map(([part, all]) => [part, all / steps])) as Seconds;
  link.board.set({
    ...(round.isFirst ? unknownTimes : smoothedTimes(work, seconds)),
    gradientBytes: (runtime.layout.length * runtime.bits) / 8,
    ...positionOf(work, round.last),
    stepSeconds: sumOf(seconds),
    samplesPerSecond: reduced.count / Math.max(sumOf(roundSeconds), 1e-9),
    ...(metrics &&
      reduced.count > 0 && {
        ...losses(work, round, reduced.loss / reduced.count + (applied?.penalty ?? 0), reduced.count),
        accuracy: runtime.hasAccuracy ? (metrics.correct ?? 0) / reduced.count : Number.NaN,
      }),
    ...(applied && { learningRate, gradientNorm: applied.gradientNorm }),
  });
  const reducedBytes = reduced.bytes.sent + reduced.bytes.received;
  link.observe({ kind: 'round', steps, stepsNonFinite, samples, reducedBytes, seconds });
}

/** The position follows this member's own shards. The round's last step awaits the all-reduce. */
function observeLocalStep(
  work: Observed,
  round: ObservedRound & { readonly started: number },
  { shard, step }: BatchPosition,
  sums: LocalSums,
): void {
  const { link, shards, runtime, generation } = work;
  const { first, last, isFirst } = round;
  const steps = (shards.indexOf(shard) * (last - first + 1) + step - first + 1) / shards.length;
  const reached = Math.min(last - 1, first - 1 + Math.floor(steps));
  work.log.debug({ step, shard }, 'local step');
  link.board.set({
    ...positionOf(work, reached),
    ...(isFirst && unknownTimes),
    learningRate: work.learningRateAt(Math.max(first, reached)),
  });
  // Later rounds keep the last round's values, which cover all shards and the all-reduce.
  if (!isFirst || sums.count === 0) return;
  const stepSeconds = (work.now() - round.started) / 1000 / steps;
  const batch = ((runtime.stage.shards ?? generation.shardOwners.length) * sums.count) / (step - first + 1);
  link.board.set({
    loss: sums.loss / sums.count,
    accuracy: runtime.hasAccuracy ? sums.metrics.correct / sums.count : Number.NaN,
    gradientNorm: sums.gradientNorm,
    stepSeconds,
    samplesPerSecond: batch / Math.max(stepSeconds, 1e-9),
  });
}

function positionOf({ generation, directive }: Observed, step: number) {
  return { generation: generation.number, stage: directive.stage, epoch: directive.epoch, step };
}

/** With this many samples, the noise of the mean loss is a few percent. */
const smoothedSamplesMax = 512;

/** The round's loss, and the moving average, which starts again with each stage. */
function losses({ link: { board }, directive }: Observed, { first }: Round, loss: number, samples: number) {
  const earlier = first === directive.stageFirstStep ? 0 : board.get('smoothedSamples');
  const smoothedSamples = Math.max(samples, Math.min(smoothedSamplesMax, earlier + samples));
  const share = samples / smoothedSamples;
  return { loss, smoothedLoss: share * loss + (1 - share) * board.get('smoothedLoss'), smoothedSamples };
}

/** Weight of the latest round in the moving average of step times. */
const smoothing = 0.2;
const unknownTimes = { ownSeconds: 0, exchangeSeconds: 0 };

/** Moving averages of the local and exchange time per step. */
function smoothedTimes({ link: { board } }: Observed, { exchange, ...own }: Seconds) {
  const smoothed = (before: number, now: number): number => (before === 0 ? now : before + smoothing * (now - before));
  return {
    ownSeconds: smoothed(board.get('ownSeconds'), sumOf(own)),
    exchangeSeconds: smoothed(board.get('exchangeSeconds'), exchange),
  };
}

function sumOf(seconds: Partial<Seconds>): number {
  return Object.values(seconds).reduce((sum, part) => sum + part, 0);
}
