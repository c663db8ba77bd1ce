// Checkpoints and halts, which all members perform after the same step. The state is copied, and training continues
// while the comms thread hashes the copy and, on the chosen member, stores it. Every member reports its digest, so a
// mismatch is detected before the checkpoint is committed. Checkpoints are taken when the coordinator sends a plan, or
// at the end of an epoch. A plan may also halt training.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EpochSums } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Plan__Output } from '@thaw/proto/gen/thaw/v1/Plan.ts';
import type { CommsLink } from '../../comms/comms-link.ts';
import type { Blob } from '../../comms/messages.ts';
import type { TrainedStages } from '../stage/training-stage.ts';

export interface Checkpoints {
  /** The number of the highest plan that this member knows, and acknowledges. */
  known(): number;
  /** Takes a checkpoint if one is due. Waits only if two earlier ones are still being stored. */
  afterStep(done: StepDone): Promise<void>;
  /** Whether training halts after this step. It is derived from the announcements, so all members agree. */
  isHaltAgreed(done: Pick<StepDone, 'revision' | 'acknowledgedPlan'>): boolean;
  /** Stores the current state. If this member has stored it or is storing it as a checkpoint, that upload is reused. */
  store(): Promise<Blob>;
}

export interface StepDone {
  readonly term: number;
  readonly revision: number;
  readonly step: number;
  /** The index of this member in the generation. */
  readonly self: number;
  /** The highest plan that every member has acknowledged. */
  readonly acknowledgedPlan: number;
  /** The member that stores the state at the epoch's end; null before the epoch's last step. */
  readonly endStoredBy: number | null;
  /** Sums over the epoch so far. */
  readonly sums: EpochSums;
}

/** How many copies of the state may wait to be stored. */
const inFlightMax = 2;

/**
 * Creates this member's checkpointing. A failed upload fails the link immediately, because there may be no later
 * checkpoint that could report it. `now`: monotonic milliseconds.
 */
export function createCheckpoints(
  link: Pick<CommsLink, 'plan' | 'store' | 'keep' | 'digest' | 'send' | 'observe' | 'fail'>,
  stages: Pick<TrainedStages, 'encode' | 'changes'>,
  now: () => number,
): Checkpoints {
  const inFlight = new Set<Promise<void>>();
  let lastExecutedPlan = 0;
  let newest: { readonly changes: number; readonly blob: Promise<Blob> } | null = null;

  const take = async (done: StepDone, isStoring: boolean): Promise<void> => {
    const { term, revision, step, sums } = done;
    const checkpointFields = { term, revision, step, plan: lastExecutedPlan, sums: { ...sums } };
    const started = now();
    while (inFlight.size >= inFlightMax) await Promise.race(inFlight);
    const bytes = stages.encode();
    const { length } = bytes;
    const stored = isStoring ? link.store(bytes) : link.digest(bytes);
    newest = isStoring ? { changes: stages.changes(), blob: stored } : null;
    const pauseSeconds = (now() - started) / 1000;
    link.observe({ kind: 'snapshot', pauseSeconds, bytes: length });
    const reported = stored
      .then(
        ({ digest }) =>
          link.send({ snapshotTaken: { ...checkpointFields, digest, bytes: isStoring ? length : 0, pauseSeconds } }),
        (thrown: unknown) => link.fail(toThawError(thrown)),
      )
      .finally(() => inFlight.delete(reported));
    inFlight.add(reported);
  };

  return {
    known: () => link.plan()?.number ?? 0,
    async afterStep(done) {
      const { acknowledgedPlan, endStoredBy, self } = done;
      const plan = acknowledgedPlan > lastExecutedPlan ? link.plan() : null;
      lastExecutedPlan = Math.max(lastExecutedPlan, acknowledgedPlan);
      if (endStoredBy !== null) await take(done, endStoredBy === self);
      else if (plan && !(plan.halt && plan.number === acknowledgedPlan))
        await take(done, plan.number === acknowledgedPlan && plan.snapshot?.member === self);
    },
    isHaltAgreed: (done) => isHaltAgreed(link.plan(), done),
    async store() {
      const stored = newest?.changes === stages.changes() ? await newest.blob : null;
      return stored && (await link.keep(stored.digest)) ? stored : link.store(stages.encode());
    },
  };
}

function isHaltAgreed(
  plan: Plan__Output | null,
  { revision, acknowledgedPlan }: Pick<StepDone, 'revision' | 'acknowledgedPlan'>,
): boolean {
  return plan?.halt?.revision === revision && acknowledgedPlan >= plan.number;
}

/** Disables checkpoints, for training outside a job. */
export const noCheckpoints: Pick<Checkpoints, 'known' | 'afterStep' | 'isHaltAgreed'> = {
  known: () => 0,
  afterStep: async () => undefined,
  isHaltAgreed: () => false,
};
