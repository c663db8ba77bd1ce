// Continues a job whose members have stopped within an epoch: it validates or checks the training loss, and perhaps
// restarts the stage. The epoch's sums travel with the work, and the job's phase stays Training.

import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Metrics, StageRestart } from '@thaw/tasks/evaluation/measurements.ts';
import { epochStart } from '../progress/position.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { currentStage, type JobState, withStage } from '../state/state.ts';
import { nextStop, type Stop } from './epoch-stops.ts';
import { continueEpoch, evaluate, stagePlan } from './progression.ts';
import { dueRestart, judgeLoss, mayDiverge, restartFor } from './rate-check.ts';
import { judgeSubset } from './subset-validation.ts';

export function onStopped(state: JobState, now: number, sums: EpochSums__Output): Decision {
  const { plan, cursor } = state;
  const [stage, ownPlan] = [currentStage(state), stagePlan(state, cursor.stage)];
  // The learning rate is not the cause before the first step.
  const recovery = mayDiverge(ownPlan, stage) && cursor.step >= stage.firstStep && { mayDiverge: { sums } };
  const validate = (reason: string, samples: number, parts: number): Decision =>
    evaluate(
      { ...state, reason },
      { split: 'validation', restoreDigest: '', parts, subset: { samples, sums }, ...recovery },
    );
  const purpose = purposeOfStop(state);
  switch (purpose) {
    case 'start':
      return validate('validating the initial model', plan.samples.validation, plan.parts.validation);
    case 'subset': {
      const { samples = 0, parts = 0 } = ownPlan.subset ?? {};
      return validate('validating on a subset', samples, parts);
    }
    case 'rateCheck':
      return continueOrRestart(
        withStage(state, { losses: judgeLoss(ownPlan, stage, { step: cursor.step, sums }) }),
        now,
        sums,
      );
    default:
      return assertNever(purpose, 'purpose');
  }
}

/** Continues after the validation that onStopped() has started. */
export function onStopValidated(state: JobState, now: number, validation: Metrics, sums: EpochSums__Output): Decision {
  return continueOrRestart(withValidation(state, now, validation), now, sums);
}

/** Abandons a first epoch whose steps or validation were not finite. Without a restart left, the stage ends. */
export function onDiverged(given: JobState, now: number, sums: EpochSums__Output): Decision {
  const state = withStage(given, { steps: 0, epochsDone: 0, epochs: [] });
  const [stage, { step }] = [currentStage(state), state.cursor];
  const restart = restartFor(state.plan, stage, { step, initialLoss: stage.losses?.initial ?? stage.start?.loss ?? 0 });
  if (restart) return restartStage(state, now, restart);
  return continueEpoch(withStage(state, { divergedAt: step }), sums, initialEntry(state));
}

function continueOrRestart(state: JobState, now: number, sums: EpochSums__Output): Decision {
  const restart = dueRestart(state.plan, currentStage(state));
  return restart ? restartStage(state, now, restart) : continueEpoch(state, sums);
}

function withValidation(state: JobState, now: number, validation: Metrics): JobState {
  const { stage, epoch, step } = state.cursor;
  if (purposeOfStop(state) === 'start')
    return record(withStage(state, { start: validation }), now, { kind: 'stageStartEvaluated', stage, validation });
  const before = currentStage(state).subset;
  const subset = judgeSubset(stagePlan(state, stage), before, { step, latest: validation });
  const entry = { stage, epoch, step, validation, ...(before && { baseline: before.baseline }) };
  return record(withStage(state, { subset }), now, { kind: 'subsetEvaluated', ...entry });
}

function purposeOfStop(state: JobState): Stop['purpose'] {
  const stop = nextStop(stagePlan(state, state.cursor.stage), currentStage(state), epochStart(state));
  invariant(stop?.step === state.cursor.step, `a stop is due after step ${state.cursor.step}`);
  return stop.purpose;
}

/** Starts the stage again from its initial state. Steps keep counting, and the unfinished epoch's number is used again. */
function restartStage(state: JobState, now: number, restart: StageRestart): Decision {
  const { losses: _, subset, restarts = [], ...stage } = currentStage(state);
  const { name } = stagePlan(state, stage.stage);
  const [step, firstStep] = [restart.step, restart.step + 1];
  const again = {
    ...stage,
    firstStep,
    restarts: [...restarts, restart],
    ...(subset && { subset: { ...subset, latest: subset.baseline, step, strikes: 0 } }),
  };
  const cursor = { ...state.cursor, stageFirstStep: firstStep, epochStartedAt: now };
  const restarted = record({ ...state, stages: [...state.stages.slice(0, -1), again], cursor }, now, {
    kind: 'stageRestarted',
    stage: stage.stage,
    name,
    ...restart,
  });
  return continueEpoch(restarted, null, initialEntry(state));
}

function initialEntry(state: JobState) {
  const { stage, entry } = currentStage(state);
  invariant(entry !== undefined, 'a stage that can restart must record its initial state');
  return { restoreDigest: entry.digest, resetOptimizer: stagePlan(state, stage).optimizerState === 'reset' };
}
