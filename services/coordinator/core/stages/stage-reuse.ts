// Stage reuse. A finished stage is cached under its key, and a job whose first stages are cached starts after them, as
// if it had just trained them. Training waits for the cache lookup.

import type { Digest } from '@thaw/common/data/digest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { withHead } from '../extraction/head-search.ts';
import { dueStages, lastEpochOf } from '../state/accepted-stages.ts';
import { record } from '../state/event-log.ts';
import type { CoreEvent, Decision } from '../state/events.ts';
import { needsRanking } from '../state/ranking.ts';
import { inputOf, stageKey } from '../state/stage-key.ts';
import type { StageRecord } from '../state/stage-record.ts';
import { isTerminal, type JobState, type StageResult } from '../state/state.ts';
import { countBadSamples } from './bad-samples.ts';
import { retainedEpochs } from './epoch-history.ts';
import { extendCachedStage } from './longer-stage.ts';

/** Key of the stage after these results; null when no stage is left, or when blocks have to be ranked first. */
export function nextKey(
  { plan, engine }: Pick<JobState, 'plan' | 'engine'>,
  results: readonly StageResult[],
): Digest | null {
  const stage = results.length;
  const state = { plan, engine, stages: results.map(({ record }) => record) };
  if (stage === dueStages(state).length || needsRanking(state, stage)) return null;
  return stageKey(state, stage, inputOf(results));
}

/** Adopts the stages found in the cache, which then count as trained. */
export function onStagesFound(
  state: JobState,
  now: number,
  { results, shorter, badSamples }: Extract<CoreEvent, { readonly kind: 'stagesFound' }>,
): Decision {
  if (state.reuseKnown || isTerminal(state)) return { state, effects: [] };
  let next = withHead({ ...state, reuseKnown: true }, now, (results[0] ?? shorter)?.head);
  for (const [index, result] of results.entries()) {
    const fits = result.key === stageKey(next, index, inputOf(results.slice(0, index)));
    invariant(fits, `the result of stage ${index} does not follow from the one before`);
    next = adopt(next, now, result);
  }
  return countBadSamples((shorter && extendCachedStage(next, now, shorter)) ?? next, now, badSamples);
}

function adopt(state: JobState, now: number, { job, record: trained, latestState, key }: StageResult): JobState {
  const stage = state.stages.length;
  const { firstStep, steps, epochsDone, ended, best, startedAt, endedAt } = trained;
  invariant(endedAt !== null && best !== null, 'a cached stage must have ended');
  const epochs = retainedEpochs(trained.epochs, best.epoch, state.plan);
  const adopted: StageRecord = { ...trained, epochs, stage, key, reused: { job: job.name, uid: job.uid } };
  const cursor = {
    ...state.cursor,
    stage,
    epochInStage: epochsDone - 1,
    epoch: lastEpochOf(trained, latestState),
    step: firstStep + steps - 1,
    stageFirstStep: firstStep,
  };
  return record({ ...state, stages: [...state.stages, adopted], cursor, latestState }, now, {
    kind: 'stageReused',
    stage,
    name: state.plan.stages[stage]?.name ?? '',
    job: job.name,
    uid: job.uid,
    trainedAt: new Date(endedAt).toISOString(),
    epochs: epochsDone,
    lastEpoch: cursor.epoch,
    steps,
    reason: ended ?? '',
    bestEpoch: best.epoch,
    bestValue: best.value,
    validation: trained.epochs.find(({ epoch }) => epoch === best.epoch)?.validation ?? null,
    seconds: (endedAt - startedAt) / 1000,
    ...(trained.rolledBack && { rolledBack: trained.rolledBack }),
  });
}
