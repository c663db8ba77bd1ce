// Extends a cached stage that was trained for fewer epochs, since a longer stage starts with the same epochs. The
// longer stage's early stopping rules are replayed on those epochs, because they might have stopped it sooner.

import type { Digest } from '@thaw/common/data/digest.ts';
import { epochsOf, type StagePlan } from '@thaw/job/job-plan.ts';
import { dueStages } from '../state/accepted-stages.ts';
import { record } from '../state/event-log.ts';
import { needsRanking } from '../state/ranking.ts';
import { epochsKey, inputAfter, inputOf, stageKey } from '../state/stage-key.ts';
import type { StageRecord } from '../state/stage-record.ts';
import type { JobState, StageResult } from '../state/state.ts';
import { initialPlateau, type Judgment, judgeEpoch } from './judge.ts';

/** The cache key for the first epochs of the next stage, or null if they cannot be reused. */
export function nextEpochsKey(
  { plan, engine }: Pick<JobState, 'plan' | 'engine'>,
  results: readonly StageResult[],
): Digest | null {
  const stage = results.length;
  const state = { plan, engine, stages: results.map(({ record: trained }) => trained) };
  // The cache does not store a stage's initial state, which a rollback would need.
  if (stage === dueStages(state).length || plan.retention || needsRanking(state, stage)) return null;
  return epochsKey(state, stage, inputOf(results));
}

/** Enters the next stage after the cached epochs of a shorter one. Returns null if those epochs cannot be reused. */
export function extendCachedStage(state: JobState, now: number, shorter: StageResult): JobState | null {
  const stage = state.stages.length;
  const plan = state.plan.stages[stage];
  const judged = plan ? replayEpochs(plan, shorter.record, state.stages) : null;
  const { record: trained, latestState, job } = shorter;
  if (!plan || !judged || trained.endedAt === null) return null;
  const { firstStep, steps, epochsDone, epochs } = trained;
  const took = trained.endedAt - trained.startedAt;
  const input = state.latestState ? inputAfter(state.stages, state.latestState) : null;
  const opened: StageRecord = {
    ...trained,
    ...judged,
    stage,
    key: stageKey(state, stage, input),
    reused: null,
    endedAt: null,
    ended: null,
    startedAt: now - took,
  };
  const cursor = {
    ...state.cursor,
    stage,
    epochInStage: epochsDone - 1,
    epoch: latestState.epoch,
    step: firstStep + steps - 1,
  };
  const entered = record(
    { ...state, stages: [...state.stages, opened], latestState, cursor: { ...cursor, stageFirstStep: firstStep } },
    now,
    {
      kind: 'stageStarted',
      stage,
      name: plan.name,
      metric: plan.metric,
      epochsMax: epochsOf(plan),
      stepsMax: plan.steps,
    },
  );
  return record(entered, now, {
    kind: 'stageContinued',
    stage,
    job: job.name,
    uid: job.uid,
    epochs: epochsDone,
    lastEpoch: latestState.epoch,
    steps,
    trainedAt: new Date(trained.endedAt).toISOString(),
    bestEpoch: judged.best.epoch,
    validation: epochs.find(({ epoch }) => epoch === judged.best.epoch)?.validation ?? null,
    seconds: took / 1000,
  });
}

type Judged = Pick<Judgment, 'best' | 'plateau'>;

/**
 * Replays this stage's rules on the epochs of a shorter stage. Returns null if the stage would have stopped at one of
 * them, or if an epoch record or its early stopping metric is missing.
 */
function replayEpochs(plan: StagePlan, trained: StageRecord, before: readonly StageRecord[]): Judged | null {
  const { epochs, epochsDone, steps, best } = trained;
  if (epochs.length < epochsDone || steps !== epochsDone * plan.stepsPerEpoch || trained.rolledBack) return null;
  let judged: Pick<StageRecord, 'best' | 'plateau'> = { best: null, plateau: initialPlateau(plan, before) };
  for (const [epochInStage, { epoch, validation }] of epochs.entries()) {
    if (!validation || (plan.advanceOn && validation[plan.advanceOn.metric] === undefined)) return null;
    const next = judgeEpoch(plan, { ...trained, ...judged }, { epoch, epochInStage, validation });
    if (next.ended !== null) return null;
    judged = next;
  }
  const isSame = best !== null && judged.best?.epoch === best.epoch;
  return isSame ? { best, plateau: judged.plateau } : null;
}
