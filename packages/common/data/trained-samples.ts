// A model's record of its training samples, as a set of 64-bit keys (ADR 57).

import type { PrintRecord } from './print-record.ts';

export interface TrainedSamples {
  /** The keys of the samples' contents and groups, sorted and distinct. */
  readonly keys: BigUint64Array;
  /** The table column that has the groups, if there is one. */
  readonly groupColumn?: string | undefined;
  /** Identifies the contents and labels of the run's validation set. */
  readonly validationDigest: string;
  /** The fingerprints of texts, which are stored apart from the model. Trainers take those of images and clips. */
  readonly prints?: PrintRecord | undefined;
}

/** The parts of one or more records by which samples are recognized. Its fingerprints can be of any kind. */
export type SeenSamples = Pick<TrainedSamples, 'keys' | 'prints'>;

/** Returns the sorted, distinct keys of all lists, without 0, which marks an absent key. */
export function keySet(lists: readonly BigUint64Array[]): BigUint64Array {
  const all = new BigUint64Array(lists.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const list of lists) {
    all.set(list, offset);
    offset += list.length;
  }
  return all.sort().filter((key, index) => key !== 0n && key !== all[index - 1]);
}

export function hasKey(keys: BigUint64Array, key: bigint): boolean {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as bigint) < key) low = middle + 1;
    else high = middle;
  }
  return keys[low] === key;
}
