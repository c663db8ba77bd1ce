// The real upload queue over a counter in place of the training state, and a store that finishes uploads on demand.

import { setImmediate as turn } from 'node:timers/promises';
import type { Blob } from '../../link/messages.ts';
import type { StateSnapshot } from '../../state/train-state.ts';
import { createUploads } from '../uploads.ts';

const stateBytes = 2;

/** The blob of the state after this many changes. */
export function blobOf(changes: number): Blob {
  return { digest: `blob ${changes}`, bytes: stateBytes };
}

export function slowUploads(size: 'small' | 'large' = 'large') {
  /** The lists name each state by its number of changes. */
  const seen = { copied: [] as number[], started: [] as number[], disposed: [] as number[] };
  /** Encoding a snapshot waits for `downloaded`. */
  const state = { changes: 0, isKept: true, downloaded: Promise.resolve() };
  const running: { finish(): void; fail(error: Error): void }[] = [];
  const snapshot = (): StateSnapshot => {
    const { changes } = state;
    seen.copied.push(changes);
    const encode = () => state.downloaded.then(() => Uint8Array.of(changes, 0));
    return { bytes: stateBytes, encode, dispose: () => void seen.disposed.push(changes) };
  };
  const store = ([changes = 0]: Uint8Array): Promise<Blob> =>
    new Promise((resolve, fail) => {
      seen.started.push(changes);
      running.push({ finish: () => resolve(blobOf(changes)), fail });
    });
  const uploads = createUploads({
    link: { store, keep: async () => state.isKept },
    stages: { snapshot, changes: () => state.changes },
    smallStateBytes: size === 'small' ? stateBytes : stateBytes - 1,
  });
  /** Ends the running upload, if there is one, and lets the next one start. */
  const finish = async (error?: Error): Promise<void> => {
    await turn();
    if (error) running.shift()?.fail(error);
    else running.shift()?.finish();
    await turn();
  };
  return { uploads, state, seen, finish };
}
