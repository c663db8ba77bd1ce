// Uploads copies of the training state while training continues, one at a time and in order. Uploads never pile up: a
// large copy that is released before its turn is skipped, and training waits for small ones.

import { uploadLagMax } from '@thaw/schedule/upload-lag.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { Blob } from '../link/messages.ts';
import type { TrainedStages } from '../stage/training-stage.ts';
import type { StateSnapshot } from '../state/train-state.ts';

export interface Uploads {
  /** Returns a copy of the current state. Copies of the same state share their memory and their upload. */
  copy(): Promise<StateCopy>;
  /** Skips the running upload too, if its large copy is released and still being read from the device. */
  hurry(): void;
}

export interface StateCopy {
  /** Resolves when the coordinator has stored the copy, and never if it is skipped. */
  upload(): Promise<Blob>;
  /** Whether the state is unchanged since the copy. */
  isCurrent(): boolean;
  /** Call it once, when the copy is no longer needed. */
  release(): void;
}

export interface UploadOptions {
  readonly link: Pick<CommsLink, 'store' | 'keep'>;
  readonly stages: Pick<TrainedStages, 'snapshot' | 'changes'>;
  /** The size of the largest state that is never skipped. */
  readonly smallStateBytes?: number | undefined;
}

/** An upload of this size takes some tens of milliseconds. */
const smallStateBytesDefault = 8 * 2 ** 20;
const waitingMax = 2;

interface SharedCopy {
  readonly changes: number;
  /** Null once it is uploaded or freed. */
  snapshot: StateSnapshot | null;
  users: number;
  upload: Promise<Blob> | null;
  stored: Blob | null;
}

interface WaitingUpload {
  readonly copy: SharedCopy;
  start(): Promise<unknown>;
}

export function createUploads({ link, stages, smallStateBytes = smallStateBytesDefault }: UploadOptions): Uploads {
  let waiting: WaitingUpload[] = [];
  /** `lag` counts the copies that were made since the upload started. */
  let running: { readonly done: Promise<void>; lag: number; isHurried: boolean } | null = null;
  let newest: SharedCopy | null = null;

  const startNext = (): void => {
    const done = waiting.shift()?.start().then(startNext, startNext);
    running = done ? { done, lag: 0, isHurried: false } : null;
  };
  const enqueue = (copy: SharedCopy): Promise<Blob> =>
    new Promise((resolve, reject) => {
      const send = async (): Promise<void> => {
        const snapshot = copy.snapshot as StateSnapshot;
        copy.snapshot = null;
        const encoded = await snapshot.encode();
        if (running?.isHurried && copy.users === 0 && snapshot.bytes > smallStateBytes) return skip(copy, snapshot);
        copy.stored = await link.store(encoded);
        resolve(copy.stored);
      };
      waiting.push({ copy, start: () => send().catch(reject) });
      if (!running) startNext();
    });
  const release = (copy: SharedCopy): void => {
    copy.users -= 1;
    if (copy.users > 0 || !copy.snapshot || (copy.upload && copy.snapshot.bytes <= smallStateBytes)) return;
    skip(copy, copy.snapshot);
  };
  const skip = (copy: SharedCopy, snapshot: StateSnapshot): void => {
    waiting = waiting.filter((one) => one.copy !== copy);
    snapshot.dispose();
    copy.snapshot = null;
    if (newest === copy) newest = null;
  };
  const reusable = async (): Promise<SharedCopy | null> => {
    if (newest?.changes !== stages.changes()) return null;
    return !newest.stored || (await link.keep(newest.stored.digest)) ? newest : null;
  };
  const create = async (): Promise<SharedCopy> => {
    while (running && (waiting.length >= waitingMax || running.lag >= uploadLagMax - waitingMax)) await running.done;
    if (running) running.lag += 1;
    newest = { changes: stages.changes(), snapshot: stages.snapshot(), users: 0, upload: null, stored: null };
    return newest;
  };
  return {
    async copy() {
      const copy = (await reusable()) ?? (await create());
      copy.users += 1;
      return {
        upload() {
          copy.upload ??= enqueue(copy);
          return copy.upload;
        },
        isCurrent: () => copy.changes === stages.changes(),
        release: () => release(copy),
      };
    },
    hurry() {
      if (running) running.isHurried = true;
    },
  };
}
