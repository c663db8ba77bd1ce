// `--finish` ends a stopped run where it is. A checkpoint precedes the validation of its epoch, and a crash can lose it, so
// the run first catches up with the last epoch that was shown as the best.

import { sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { chosenEpoch } from '../state/accepted-stages.ts';
import { currentStage, type JobState, sourceEpoch } from '../state/state.ts';

export function isFinishDue({ plan, stages }: JobState): boolean {
  if (!plan.isToFinish) return false;
  const validated = stages.flatMap(({ epochs }) => epochs).findLast(({ validation }) => validation !== null);
  return (validated?.epoch ?? sourceEpoch) >= (plan.shownBestEpoch ?? sourceEpoch);
}

export function endedEarly(state: JobState): JobState {
  const stage = currentStage(state);
  const ended = stage.ended ?? 'finished early on request';
  return { ...state, stages: [...state.stages.slice(0, -1), { ...stage, ended }] };
}

/** Drops the checkpoint's epoch, and its stage if that has no other. With `weights: last`, a remaining stage keeps the steps. */
export function withoutUnvalidatedEpoch(state: JobState): JobState {
  const { resumed, cursor, plan, latestState } = state;
  const stages = state.stages.filter(({ best }) => best !== null);
  const dropped: JobState = { ...state, stages, resumed: { ...resumed, at: null } };
  if (plan.weights === 'best' || !resumed.at || !latestState || stages.length < state.stages.length) return dropped;
  return { ...dropped, latestState: { ...latestState, digest: resumed.at.state, epoch: cursor.epoch } };
}

/** Records a test of no samples for the selected weights. It has no metrics. */
export function withEmptyTest(state: JobState): JobState {
  const { stage, epoch } = chosenEpoch(state);
  const test = { loss: 0, count: 0, badSamples: 0, stage, epoch };
  return { ...state, test, pending: { ...state.pending, testSums: sumEvaluated([]) } };
}
