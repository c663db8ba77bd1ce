// A member's copy of the stage's best epoch: its state until that is stored, and in the last stage its weights for the
// test. Every member has one, so that any of them can take over the upload.

import { invariant, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { WeightsSnapshot } from '@thaw/engine/engine.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { Blob } from '../link/messages.ts';
import type { TrainedStages } from '../stage/training-stage.ts';
import type { StateCopy, Uploads } from './uploads.ts';

export interface BestEpoch {
  /** Notes that the current state is the end of an epoch, which a later directive may name as the best. */
  trained(end: EpochEnd): void;
  /** Copies, uploads or frees the best epoch, as a directive asks. Call it before the directive changes the state. */
  follow(directive: Pick<Directive__Output, 'best' | 'revision'>, rank: number): Promise<void>;
  /** Repeats the report of a finished upload, which a broken connection may have lost. */
  report(): void;
  /** Resolves when this member's upload, if it has one, is reported. */
  uploaded(): Promise<void>;
  weights(): WeightsSnapshot | null;
}

interface EpochEnd {
  readonly epoch: number;
  readonly step: number;
}

interface Copy extends EpochEnd {
  state: StateCopy | null;
  readonly weights: WeightsSnapshot | null;
  /** Revision of the last directive that asked this member for the upload. */
  revision: number;
  upload: Promise<void> | null;
  stored: Blob | null;
}

export function createBestEpoch(
  link: Pick<CommsLink, 'send' | 'fail'>,
  stages: Pick<TrainedStages, 'changes' | 'snapshotWeights'>,
  uploads: Uploads,
): BestEpoch {
  let lastEnd: (EpochEnd & { readonly changes: number }) | null = null;
  let copy: Copy | null = null;

  const send = ({ revision, epoch, step, stored }: Copy): void => {
    if (stored) link.send({ bestStored: { revision, epoch, step, ...stored } });
  };
  const report = (): void => {
    if (copy?.state) send(copy);
  };
  const upload = async (of: Copy, state: StateCopy): Promise<void> => {
    of.stored = await state.upload();
    send(of);
  };
  return {
    trained(end) {
      lastEnd = { ...end, changes: stages.changes() };
    },
    async follow({ best, revision }, rank) {
      if (copy && copy.epoch !== best?.epoch) {
        copy.state?.release();
        copy.weights?.dispose();
        copy = null;
      }
      if (!best) return;
      if (!copy && lastEnd?.epoch === best.epoch && lastEnd.changes === stages.changes()) {
        const weights = best.isTested ? stages.snapshotWeights() : null;
        copy = { ...lastEnd, state: await uploads.copy(), weights, revision, upload: null, stored: null };
      }
      if (copy && best.member === undefined) {
        copy.state?.release();
        copy.state = null;
      }
      if (best.member !== rank) return;
      invariant(copy?.state != null, `this member has no copy of epoch ${best.epoch} to upload`);
      copy.revision = revision;
      report();
      copy.upload ??= upload(copy, copy.state).catch((thrown: unknown) => link.fail(toThawError(thrown)));
    },
    report,
    uploaded: () => (copy?.state && copy.upload) || Promise.resolve(),
    weights: () => copy?.weights ?? null,
  };
}
