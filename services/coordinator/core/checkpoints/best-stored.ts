// Records the state of a best epoch that a member has uploaded in the background. A better epoch may have followed in
// the meantime, but a checkpoint from before that epoch still needs this state.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { BestStored__Output } from '@thaw/proto/gen/thaw/v1/BestStored.ts';
import { unstoredBestEpoch, withStoredBest } from '../state/best-epoch.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { isDone, type JobState } from '../state/state.ts';
import { withDropped, writeCompleteCheckpoints } from './checkpoints.ts';

export function onBestStored(state: JobState, now: number, report: BestStored__Output): Decision {
  const { revision, epoch, digest, bytes } = report;
  const { pending, directive } = state;
  // A rollback deletes the blobs that were uploaded before it. It also clears the schedules.
  const isCurrent = revision >= (pending.schedules[0]?.revision ?? directive?.revision ?? Number.POSITIVE_INFINITY);
  const all = [state, ...pending.schedules.map(({ schedule }) => schedule)];
  const stage = all.find((progress) => unstoredBestEpoch(progress) === epoch)?.cursor.stage;
  if (!isCurrent || stage === undefined || isDone(state)) return { state: withDropped(state, [report]), effects: [] };
  const stored = { digest: digest as Digest, bytes, epoch };
  const schedules = pending.schedules.map((one) => ({ ...one, schedule: withStoredBest(one.schedule, stored) }));
  const noted: JobState = { ...withStoredBest(state, stored), pending: { ...pending, schedules } };
  return writeCompleteCheckpoints(record(noted, now, { kind: 'stateStored', stage, ...stored, best: true }), now);
}
