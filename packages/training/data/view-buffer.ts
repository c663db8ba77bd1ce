// Holds the views of a video that were decoded together with an earlier block, until their own block is loaded. One
// decoder run then serves all views. The buffer never changes a row: a view that it lacks is decoded again.

import type { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { followingMax } from '../cache/input-level.ts';
import { refKey, type SampleRef } from '../cache/level.ts';

export type ViewOutcome = Uint8Array | BadSample;

export interface ReservedView {
  readonly ref: SampleRef;
  /** Stores the view, or undefined if it was not read. Only the first call counts. */
  readonly settle: (outcome: ViewOutcome | undefined) => void;
}

export interface ViewBuffer {
  /** Removes a view. Returns undefined unless it is reserved. */
  take(ref: SampleRef): Promise<ViewOutcome | undefined> | undefined;
  /** Reserves those of `refs` that are new and fit. The caller must settle each of them. */
  reserve(refs: readonly SampleRef[]): ReservedView[];
}

export const bufferedBytesMax = 64 * 2 ** 20;
/** A view is discarded if this many others are requested before it, because its block was canceled. */
export const viewAgeMax = 2 * followingMax;

/** A full buffer refuses new views. Evicting the older ones, which are needed sooner, would decode them repeatedly. */
export function viewBuffer(rowBytes: number): ViewBuffer {
  const views = new Map<string, { readonly outcome: Promise<ViewOutcome | undefined>; readonly since: number }>();
  let requests = 0;
  return {
    take(ref) {
      if (views.size === 0) return undefined;
      const found = views.get(refKey(ref));
      views.delete(refKey(ref));
      requests += 1;
      for (const [key, { since }] of views) {
        if (requests - since < viewAgeMax) break;
        views.delete(key);
      }
      return found?.outcome;
    },
    reserve(refs) {
      const reserved: ReservedView[] = [];
      for (const ref of refs) {
        if (views.has(refKey(ref)) || (views.size + 1) * rowBytes > bufferedBytesMax) continue;
        const outcome = new Promise<ViewOutcome | undefined>((settle) => reserved.push({ ref, settle }));
        views.set(refKey(ref), { outcome, since: requests });
      }
      return reserved;
    },
  };
}

/** Returns those of `following` that are views of the samples in `refs`. Windows have no frames in common. */
export function siblingsOf(refs: readonly SampleRef[], following: readonly SampleRef[]): SampleRef[] {
  const indices = new Set(refs.map(({ index }) => index));
  return following.filter(
    ({ set, index, window }) =>
      indices.has(index) && !window && refs.some((ref) => ref.index === index && ref.set === set),
  );
}
