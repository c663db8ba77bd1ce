// The basic types of the feature cache. A level is one cached representation of the dataset, such as the features at
// one boundary of a model with specific weights, or the decoded samples. A row is one sample's bytes at a level. A ref
// identifies a sample and its augmented view. A block is a fixed-size batch for the frozen prefix, and a fill is a pass
// that computes and caches missing rows.

import { plainView } from '@thaw/common/data/epoch-order.ts';
import type { SetName, TimeRange } from '@thaw/common/data/manifest.ts';
import type { PackLevel } from '@thaw/common/features/pack.ts';
import type { Framing } from '@thaw/tasks/modalities/test-views.ts';

export interface SampleRef {
  readonly set: SetName;
  /** The sample's index in the split's columns. */
  readonly index: number;
  /** Index of the augmented view. */
  readonly view: number;
  /** The temporal window, for samples that are processed in windows; absent otherwise. */
  readonly window?: SampleWindow;
  /** The test-time view; absent for the center crop. */
  readonly framing?: Framing;
  /** Set if the job can do without this read, so that a failure does not make the sample bad. */
  readonly isOptional?: true;
}

export interface SampleWindow {
  /** Number of the window in its file, from 0. */
  readonly number: number;
  /** The window's time range in its file. */
  readonly timeRange: TimeRange;
}

/** Returns a key that is equal for refs with the same sample, split, view, window and framing. */
export function refKey({ set, index, view, window, framing }: SampleRef): string {
  const framed = framing ? `/${framing.moment ?? ''}:${framing.crop ?? ''}` : '';
  return `${set}/${index}/${view}${window ? `/${window.number}` : ''}${framed}`;
}

/** Returns the ref of a sample's test-time view. */
export function framedRef(ref: SampleRef, framing: Framing | undefined): SampleRef {
  return framing ? { ...ref, framing } : ref;
}

export interface Level extends PackLevel {
  /** Set if features are stored as float16. Such a level is never used to compute other levels. */
  readonly isHalf?: true;
  /** Set for compact copies. */
  readonly isCopy?: true;
}

/**
 * The bytes of one sample at a level; 'bad' for a sample that could not be read, which has no features and no weight.
 */
export type Row = Uint8Array | 'bad';

export type Entry = readonly [ref: SampleRef, row: Row];

/** The rows needed from a level, whether or not they are already cached. */
export interface Demand {
  readonly level: Level;
  readonly refs: readonly SampleRef[];
}

/** Whether the job's augmentations, if it has any, apply to a ref. */
export function takesAugmentation({ set, view }: Pick<SampleRef, 'set' | 'view'>): boolean {
  return set === 'train' && view !== plainView && view !== copyView;
}

/** The `view` of a ref whose row is the sample's compact copy. */
const copyView = -2;

export function copyRef({ set, index }: Pick<SampleRef, 'set' | 'index'>): SampleRef {
  return { set, index, view: copyView };
}

export function isCopyRef({ view }: SampleRef): boolean {
  return view === copyView;
}

/** The distinct copies that `refs` are read from. */
export function copyRefs(refs: readonly SampleRef[]): SampleRef[] {
  const copies = refs.filter(usesCopy).map(copyRef);
  return [...new Map(copies.map((ref) => [refKey(ref), ref])).values()];
}

/** The test set and test-time views are read from the originals, as in inference. */
export function usesCopy({ set, framing }: SampleRef): boolean {
  return (set === 'train' || set === 'validation') && !framing;
}
