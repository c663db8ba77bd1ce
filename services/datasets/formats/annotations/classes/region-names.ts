// Renumbers the classes of packed regions, where lists are joined or a manifest orders them.

import { packRegions, relabelled, unpackRegions } from '@thaw/common/data/regions.ts';
import type { ListedSample, SampleList } from '../../../sample-list.ts';

/** Returns a function that renumbers the classes of another list's samples as in `samples`. Unknown names are added. */
export function joinNames(samples: SampleList, names: readonly string[]): (sample: ListedSample) => ListedSample {
  if (names.length === 0) return (sample) => sample;
  samples.regionNames = [...new Set([...samples.regionNames, ...names])];
  const numbers = names.map((name) => samples.regionNames.indexOf(name));
  return (sample) => ({ ...sample, regions: renumbered(sample.regions, (label) => numbers[label] as number) });
}

/** The same packed regions with other numbers for their classes. */
export function renumbered(regions: Uint8Array | undefined, numberOf: (label: number) => number): Uint8Array {
  return packRegions(relabelled(unpackRegions(regions as Uint8Array), numberOf));
}
