// Remaps the class indices of packed annotations, when sample lists are merged or a manifest sorts the classes.

import { packRegions, relabelled, unpackRegions } from '@thaw/common/data/regions.ts';
import type { ListedSample, SampleList } from '../../../sample-list.ts';

/** Returns a function that remaps another list's class indices to those of `samples`. Unknown classes are added. */
export function joinNames(samples: SampleList, names: readonly string[]): (sample: ListedSample) => ListedSample {
  if (names.length === 0) return (sample) => sample;
  samples.regionNames = [...new Set([...samples.regionNames, ...names])];
  const numbers = names.map((name) => samples.regionNames.indexOf(name));
  return (sample) => ({ ...sample, regions: renumbered(sample.regions, (label) => numbers[label] as number) });
}

/** Returns the packed annotations with remapped class indices. */
export function renumbered(regions: Uint8Array | undefined, numberOf: (label: number) => number): Uint8Array {
  return packRegions(relabelled(unpackRegions(regions as Uint8Array), numberOf));
}
