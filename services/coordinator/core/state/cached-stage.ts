// The cache entry of a finished stage: its metrics and the digests of its states. Another job can continue from it as
// if it had just trained the stage.

import type { Digest } from '@thaw/common/data/digest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { affectsWeights } from '@thaw/job/corrections.ts';
import { lastAcceptedStage } from './accepted-stages.ts';
import type { Effect } from './events.ts';
import { currentStage, type JobState, type StageResult } from './state.ts';

/** Digests of the states that a cached stage requires. */
export function statesOf({ latestState, record }: StageResult): Digest[] {
  const best = record.best?.stored?.digest ?? latestState.digest;
  return best === latestState.digest ? [best] : [latestState.digest, best];
}

/** Digests of the states that a job needs to continue after these cached stages (at least one). */
export function statesAfter(results: readonly StageResult[]): Digest[] {
  const last = results.at(-1);
  const best = lastAcceptedStage(results.map(({ record }) => record))?.best?.stored;
  return [...new Set([last?.latestState, best].flatMap((stored) => stored?.digest ?? []))];
}

/** Caches the stage that has just ended, or after which blocks were just ranked. */
export function cacheStage(state: JobState): Effect[] {
  // A stage's key names one engine and one set of settings, and promises all its epochs.
  if (state.engineChange || state.plan.corrections?.some(affectsWeights) || state.plan.isToFinish) return [];
  const { plan, uid, latestState, head } = state;
  const record = currentStage(state);
  invariant(record.endedAt !== null && latestState !== null, 'a stage has ended and its last state is stored');
  const stageName = plan.stages[record.stage]?.name ?? '';
  const result = { key: record.key, stageName, latestState, ...(head && { head }) };
  // A reused stage still belongs to the job that trained it when blocks are ranked after it.
  const { reused } = record;
  const job = reused ? { name: reused.job, uid: reused.uid } : { name: plan.name, uid };
  return [{ kind: 'keepStage', result: { ...result, job, record: { ...record, reused: null } } }];
}
