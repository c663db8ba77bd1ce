// Best-epoch selection and early stopping. On a tie, the earlier epoch stays best. An epoch that exceeds the allowed
// accuracy drop on the previous task ends the stage, and counts as best only if it is the stage's first epoch.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { epochsOf, type StagePlan } from '@thaw/job/job-plan.ts';
import type { AdvanceRule } from '@thaw/schedule/resolved-stage.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import { acceptedValue } from '../state/accepted-stages.ts';
import type { PlateauState, StageRecord } from '../state/stage-record.ts';
import { harmOf, varianceOf } from './subset-validation.ts';

export interface EvaluatedEpoch {
  readonly epoch: number;
  readonly epochInStage: number;
  readonly validation: Metrics;
  /** Accuracy drop on the previous task, if the job measures it. `maxDrop` is null if the drop is only monitored. */
  readonly retention?: { readonly drop: number; readonly maxDrop: number | null };
}

export interface Judgment {
  readonly isBest: boolean;
  readonly best: NonNullable<StageRecord['best']>;
  readonly plateau: StageRecord['plateau'];
  /** Human-readable reason why the stage ends, or null if it continues. */
  readonly ended: string | null;
}

export function judgeEpoch(plan: StagePlan, stage: StageRecord, evaluated: EvaluatedEpoch): Judgment {
  const { epoch, epochInStage, validation } = evaluated;
  const value = measured(validation, plan.metric);
  const forgotten = forgottenTooMuch(evaluated);
  const isTooEarly = epochInStage < (plan.advanceOn?.minEpochs ?? 0);
  const improves =
    stage.best === null || isTooEarly || better(isLowerBetter(plan.metric) ? 'min' : 'max', value, stage.best.value, 0);
  const isBest = improves && (stage.best === null || forgotten === null);
  const best = isBest ? { epoch, value, stored: null } : (stage.best as NonNullable<StageRecord['best']>);
  const plateau = plan.advanceOn
    ? nextPlateau(plan.advanceOn, isTooEarly ? null : stage.plateau, measured(validation, plan.advanceOn.metric))
    : null;
  const ended = forgotten ?? harmOf(stage) ?? endOf(plan, epochInStage, plateau);
  return { isBest, best, plateau, ended };
}

/** Largest rounding error of an accuracy, which is a quotient of two counts. */
const roundingMax = 1e-9;

/** Whether an epoch has forgotten more than the job allows. */
export function exceeds(drop: number, maxDrop: number | null): maxDrop is number {
  return maxDrop !== null && drop > maxDrop + roundingMax;
}

function forgottenTooMuch({ retention }: EvaluatedEpoch): string | null {
  const { drop, maxDrop } = retention ?? { drop: 0, maxDrop: null };
  if (!exceeds(drop, maxDrop)) return null;
  const points = (share: number): string => String(Number((100 * share).toFixed(2)));
  return `accuracy on the previous task fell by ${points(drop)} points; retention.maxDrop allows ${points(maxDrop)}`;
}

function endOf(plan: StagePlan, epochInStage: number, plateau: PlateauState | null): string | null {
  const { advanceOn } = plan;
  if (advanceOn && plateau && plateau.stale >= advanceOn.patience) {
    const by = advanceOn.minDelta > 0 ? ` by ${advanceOn.minDelta}` : '';
    return `${advanceOn.metric} has not improved${by} for ${plural(advanceOn.patience, 'epoch')}`;
  }
  return epochInStage + 1 >= epochsOf(plan) ? `all ${plan.steps} steps are done` : null;
}

/** The early stopping state before a stage's first epoch. `before` lists the earlier stages. */
export function initialPlateau({ advanceOn }: StagePlan, before: readonly StageRecord[]): PlateauState | null {
  const best = advanceOn?.baseline && acceptedValue(before, advanceOn.metric);
  return best === undefined ? null : { best, stale: 0 };
}

/** Updates the count of consecutive epochs without improvement. */
export function nextPlateau(rule: AdvanceRule, state: PlateauState | null, value: number): PlateauState {
  if (state === null || better(rule.mode, value, state.best, rule.minDelta)) return { best: value, stale: 0 };
  return { best: state.best, stale: state.stale + 1 };
}

function better(mode: 'min' | 'max', value: number, best: number, minDelta: number): boolean {
  return mode === 'min' ? value < best - minDelta : value > best + minDelta;
}

function measured(validation: Metrics, metric: string): number {
  const value = validation[metric];
  invariant(value !== undefined, `the metric ${metric} was not measured`);
  return value;
}

/** Whether the best epoch of the last of these stages is worse than its initial model, or else than the previous stage's. */
export function isWorse({ metric, onWorse }: StagePlan, stages: readonly StageRecord[]): boolean {
  const { best, start, epochs = [], divergedAt } = stages.at(-1) ?? {};
  if (divergedAt !== undefined) return true;
  const value = start?.[metric] ?? acceptedValue(stages.slice(0, -1), metric);
  if (!best || value === undefined) return false;
  if (best.value === value) return onWorse === 'rollbackTies';
  if (isLowerBetter(metric)) return best.value > value;
  const atBest = epochs.find(({ epoch }) => epoch === best.epoch)?.validation;
  return best.value < value || Boolean(start && atBest && isChanceLead(metric, start, atBest));
}

/** The best of several epochs often leads by chance, so a lead within one standard error needs a lower loss too. */
function isChanceLead(metric: string, start: Metrics, best: Metrics): boolean {
  const initial = measured(start, metric);
  return best.loss >= start.loss && measured(best, metric) - initial < Math.sqrt(varianceOf(initial, start.count));
}
