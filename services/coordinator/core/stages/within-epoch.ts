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
import { dueRestart, judgeLoss } from './rate-check.ts';
import { judgeSubset } from './subset-validation.ts';

export function onStopped(state: JobState, now: number, sums: EpochSums__Output): Decision {
  const { plan, cursor } = state;
  const validate = (samples: number, parts: number): Decision =>
    evaluate(state, { split: 'validation', restoreDigest: '', parts, subset: { samples, sums } });
  const purpose = purposeOfStop(state);
  switch (purpose) {
    case 'start':
      return validate(plan.samples.validation, plan.parts.validation);
    case 'subset': {
      const { samples = 0, parts = 0 } = stagePlan(state, cursor.stage).subset ?? {};
      return validate(samples, parts);
    }
    case 'rateCheck':
      return continueOrRestart(
        withStage(state, { losses: judgeLoss(currentStage(state), cursor.step, sums) }),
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
  invariant(stage.entry !== undefined, 'a stage that can restart must record its initial state');
  const { name, optimizerState } = stagePlan(state, stage.stage);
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
  return continueEpoch(restarted, null, {
    restoreDigest: stage.entry.digest,
    resetOptimizer: optimizerState === 'reset',
  });
}
