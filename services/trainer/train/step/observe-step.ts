// Publishes a completed round to the progress board (for heartbeats and gauges) and to the metrics. All times are per
// step: a round's time is spread evenly over its steps.

import type { StepPart } from '../../comms/messages.ts';
import type { EpochWork, RoundOutcome } from './epoch-work.ts';

type Seconds = Readonly<Record<StepPart, number>>;
type Observer = Pick<EpochWork, 'link' | 'directive' | 'generation' | 'runtime'>;

export function observeRound(work: Observer, outcome: RoundOutcome, roundSeconds: Seconds): void {
  const { link, directive, generation, runtime } = work;
  const { round, reduced, metrics, applied, learningRate, samples, stepsNonFinite } = outcome;
  const steps = round.last - round.first + 1;
  const seconds = Object.fromEntries(Object.entries(roundSeconds).map(([part, all]) => [part, all / steps])) as Seconds;
  link.board.set({
    ...smoothedTimes(work, seconds),
    gradientBytes: (runtime.layout.length * runtime.bits) / 8,
    generation: generation.number,
    stage: directive.stage,
    epoch: directive.epoch,
    step: round.last,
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

/** Weight of the latest round in the moving average of step times. */
const smoothing = 0.2;

/**
 * Moving averages of the local and exchange time per step. The first round of a generation or stage is skipped, because
 * it includes compilation.
 */
function smoothedTimes({ link: { board }, directive, generation }: Observer, { exchange, ...own }: Seconds) {
  const isFirst = board.get('generation') !== generation.number || board.get('stage') !== directive.stage;
  if (isFirst) return { ownSeconds: 0, exchangeSeconds: 0 };
  const smoothed = (before: number, now: number): number => (before === 0 ? now : before + smoothing * (now - before));
  return {
    ownSeconds: smoothed(board.get('ownSeconds'), sumOf(own)),
    exchangeSeconds: smoothed(board.get('exchangeSeconds'), exchange),
  };
}

function sumOf(seconds: Partial<Seconds>): number {
  return Object.values(seconds).reduce((sum, part) => sum + part, 0);
}
