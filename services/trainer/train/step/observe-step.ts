// Publishes a completed step to the progress board (for heartbeats and gauges) and to the metrics.

import { objectiveOf } from '@thaw/common/tasks.ts';
import type { ShardContribution } from '../../collective/collective.ts';
import { sumBitsOf } from '../stage/job-context.ts';
import type { Applied } from '../state/update-rule.ts';
import type { EpochWork, SummedStep } from './epoch-work.ts';
import type { StepClock } from './step-clock.ts';

interface DoneStep {
  readonly result: SummedStep;
  readonly applied: Applied | null;
  readonly contributions: readonly ShardContribution[];
  readonly seconds: ReturnType<StepClock['lap']>;
}

/** Reports a step once it was applied. */
export function observeStep(work: EpochWork, { result, applied, contributions, seconds }: DoneStep): void {
  const stepSeconds = Object.values(seconds).reduce((sum, part) => sum + part, 0);
  const { link, directive, generation, context, runtime } = work;
  const hasAccuracy = objectiveOf(context.job.task).learning.isCorrect !== undefined;
  link.board.set({
    ...smoothedTimes(work, seconds),
    gradientBytes: (runtime.layout.length * sumBitsOf(context)) / 8,
    generation: generation.number,
    stage: directive.stage,
    epoch: directive.epoch,
    step: result.step,
    stepSeconds,
    samplesPerSecond: result.count / Math.max(stepSeconds, 1e-9),
    ...(result.count > 0 &&
      Number.isFinite(result.loss) && {
        loss: result.loss / result.count + (applied?.penalty ?? 0),
        accuracy: hasAccuracy ? (result.figures.correct ?? 0) / result.count : Number.NaN,
      }),
    ...(applied && { learningRate: applied.learningRate, gradientNorm: applied.gradientNorm }),
  });
  const samples = contributions.reduce((sum, { count }) => sum + count, 0);
  link.observe({
    kind: 'step',
    samples,
    reducedBytes: result.bytes.sent + result.bytes.received,
    isFinite: Number.isFinite(result.loss) && result.nonFinite.length === 0,
    seconds,
  });
}

/** Weight of the latest step in the moving average of step times. */
const smoothing = 0.2;

/**
 * Moving averages of the local and exchange time per step. The first step of a generation or stage is skipped, because
 * it includes compilation.
 */
function smoothedTimes({ link: { board }, directive, generation }: EpochWork, seconds: DoneStep['seconds']) {
  const isFirst = board.get('generation') !== generation.number || board.get('stage') !== directive.stage;
  if (isFirst) return { ownSeconds: 0, exchangeSeconds: 0 };
  const { exchange, ...own } = seconds;
  const smoothed = (before: number, now: number): number => (before === 0 ? now : before + smoothing * (now - before));
  const ownSeconds = Object.values(own).reduce((sum, part) => sum + part, 0);
  return {
    ownSeconds: smoothed(board.get('ownSeconds'), ownSeconds),
    exchangeSeconds: smoothed(board.get('exchangeSeconds'), exchange),
  };
}
