// Checkpoints and halts, which all members perform after the same step. Every member reports its state's digest, so a
// mismatch is detected before the checkpoint is committed. The chosen member first uploads a copy of the state, while
// training continues. Checkpoints are taken when the coordinator sends a sync point, or at the end of an epoch. A sync point may also
// halt training.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EpochSums } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { Blob } from '../link/messages.ts';
import type { TrainedStages } from '../stage/training-stage.ts';
import type { BestEpoch } from './best-epoch.ts';
import type { StateCopy, Uploads } from './uploads.ts';

export interface Checkpoints {
  /** The number of the highest sync point that this member knows, and acknowledges. */
  newestSyncPoint(): number;
  /** Takes a checkpoint if one is due. It replaces an earlier one whose upload has not started. */
  afterStep(done: StepDone): Promise<void>;
  /** Whether training halts after this step. It is derived from the announcements, so all members agree. */
  isHaltAgreed(done: Pick<StepDone, 'revision' | 'acknowledgedSyncPoint'>): boolean;
  /** Stores the current state. If this member has stored it or is storing it as a checkpoint, that upload is reused. */
  store(): Promise<Blob>;
}

export interface StepDone {
  readonly term: number;
  readonly revision: number;
  readonly step: number;
  /** The index of this member in the generation. */
  readonly rank: number;
  /** The highest sync point that every member has acknowledged. */
  readonly acknowledgedSyncPoint: number;
  /** The member that stores the state before a validation; null after other steps. */
  readonly endStoredBy: number | null;
  /** Sums over the epoch so far. */
  readonly sums: EpochSums;
}

export interface CheckpointOptions {
  readonly link: Pick<CommsLink, 'board' | 'syncPoint' | 'send' | 'observe' | 'fail'>;
  readonly stages: Pick<TrainedStages, 'digest' | 'encodedLength'>;
  readonly uploads: Uploads;
  readonly best: Pick<BestEpoch, 'report'>;
  /** Monotonic milliseconds. */
  readonly now: () => number;
}

/** A failed upload fails the link immediately, because there may be no later checkpoint that could report it. */
export function createCheckpoints({ link, stages, uploads, best, now }: CheckpointOptions): Checkpoints {
  let lastSyncPoint = 0;
  let newest: StateCopy | null = null;

  const take = async ({ term, revision, step, sums }: StepDone, isStoring: boolean): Promise<void> => {
    link.board.spendOn('checkpoints');
    const started = now();
    const fields = { term, revision, step, syncPoint: lastSyncPoint, sums: { ...sums }, stateDigest: stages.digest() };
    if (isStoring) {
      newest?.release();
      newest = await uploads.copy();
    }
    const pauseSeconds = (now() - started) / 1000;
    link.observe({ kind: 'checkpoint', pauseSeconds, bytes: stages.encodedLength() });
    const report = (stored: Blob): void => {
      best.report();
      link.send({ checkpointTaken: { ...fields, ...stored, pauseSeconds } });
    };
    if (isStoring) newest?.upload().then(report, (thrown: unknown) => link.fail(toThawError(thrown)));
    else report({ digest: '', bytes: 0 });
  };

  return {
    newestSyncPoint: () => link.syncPoint()?.number ?? 0,
    async afterStep(done) {
      const { acknowledgedSyncPoint, endStoredBy, rank } = done;
      const syncPoint = acknowledgedSyncPoint > lastSyncPoint ? link.syncPoint() : null;
      lastSyncPoint = Math.max(lastSyncPoint, acknowledgedSyncPoint);
      // This member may already have received a newer sync point than the one that all have acknowledged.
      const agreed = syncPoint?.number === acknowledgedSyncPoint ? syncPoint : null;
      if (endStoredBy !== null) await take(done, endStoredBy === rank);
      else if (syncPoint && !agreed?.halt) await take(done, agreed?.checkpoint?.member === rank);
    },
    isHaltAgreed: (done) => isHaltAgreed(link.syncPoint(), done),
    async store() {
      // The job waits for this state, perhaps within a pod's grace period, so older checkpoints must not start before it.
      if (newest && !newest.isCurrent()) {
        newest.release();
        newest = null;
      }
      uploads.hurry();
      const copy = await uploads.copy();
      newest?.release();
      newest = copy;
      return copy.upload();
    },
  };
}

function isHaltAgreed(
  syncPoint: SyncPoint__Output | null,
  { revision, acknowledgedSyncPoint }: Pick<StepDone, 'revision' | 'acknowledgedSyncPoint'>,
): boolean {
  return syncPoint?.halt?.revision === revision && acknowledgedSyncPoint >= syncPoint.number;
}

/** Disables checkpoints, for training outside a job. */
export const noCheckpoints: Pick<Checkpoints, 'newestSyncPoint' | 'afterStep' | 'isHaltAgreed'> = {
  newestSyncPoint: () => 0,
  afterStep: async () => undefined,
  isHaltAgreed: () => false,
};
