// The last checkpoint of a diverged stage may hold weights that are finite but ruined, which no learning rate repairs. A
// resume that corrects the step size therefore starts from weights that a validation has shown to be good.

import type { StagePlan } from '@thaw/job/job-plan.ts';
import type { BestEpoch } from '@thaw/results/run-summary.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { initialPlateau, isWorse, nextPlateau } from '../stages/judge.ts';
import { lastAcceptedStage } from '../state/accepted-stages.ts';
import type { StageRecord } from '../state/stage-record.ts';
import type { Checkpoint } from '../state/state.ts';

/** Returns the checkpoint after the stage's best epoch, or else before its first step. Null is the start of the job. */
export function rewound(checkpoint: Checkpoint, plan: StagePlan, shown?: BestEpoch): Checkpoint | null {
  const { cursor, stages, latestState } = checkpoint.schedule;
  const [earlier, stage] = [stages.slice(0, -1), stages.at(-1) as StageRecord];
  // A checkpoint at the end of an epoch does not know that epoch's validation.
  if (shown?.step === checkpoint.step && shown.epoch === cursor.epoch) {
    const validated = {
      ...stage,
      best: { epoch: shown.epoch, value: Number(shown.validation[plan.metric]), stored: null },
    };
    if (hasLearned(plan, [...earlier, validated], [shown])) return checkpoint;
  }
  const best = hasLearned(plan, stages) ? stage.best : null;
  // A stage without rollback keeps the last state of the stage before it only until it has a best epoch.
  const continued = plan.onEnter === 'continue' && !stage.best ? latestState : null;
  const state = best?.stored ?? stage.entry ?? continued ?? lastAcceptedStage(earlier)?.best?.stored;
  if (!state) return null;

  const firstEpoch = cursor.epoch - cursor.epochInStage;
  const epoch = best ? best.epoch + 1 : firstEpoch;
  const epochsDone = epoch - firstEpoch;
  const steps = epochsDone * plan.stepsPerEpoch;
  const step = stage.firstStep + steps - 1;
  const epochs = stage.epochs.filter((one) => one.epoch < epoch);
  const value = plan.advanceOn && epochs.at(-1)?.validation?.[plan.advanceOn.metric];
  const plateau =
    plan.advanceOn && value != null ? nextPlateau(plan.advanceOn, null, value) : initialPlateau(plan, earlier);
  const subset = stage.subset && { ...stage.subset, latest: stage.subset.baseline, step, strikes: 0 };
  // The checks of the loss start again with the first epoch.
  const { losses: _, ...unchecked } = stage;
  const schedule = {
    ...checkpoint.schedule,
    cursor: { ...cursor, epoch, epochInStage: epochsDone, step, epochStartedAt: checkpoint.at },
    stages: [
      ...earlier,
      { ...(best ? stage : unchecked), steps, epochsDone, epochs, plateau, best, ...(subset && { subset }) },
    ],
    latestState: state,
  };
  return { ...checkpoint, state, step, sums: noSums, schedule };
}

/** A first stage has no validation to beat, so its training loss must have fallen. */
function hasLearned(plan: StagePlan, stages: readonly StageRecord[], later: readonly BestEpoch[] = []): boolean {
  if (lastAcceptedStage(stages.slice(0, -1))) return !isWorse(plan, stages);
  const { epochs, best } = stages.at(-1) as StageRecord;
  const [first, atBest] = [epochs[0], [...epochs, ...later].find(({ epoch }) => epoch === best?.epoch)];
  // A long stage keeps only its best and its latest epochs.
  return first !== undefined && atBest !== undefined && (first.epoch > 0 || atBest.loss < first.loss);
}
