// Remaps the class indices of packed annotations, when sample lists are merged or a manifest sorts the classes.

import { relabeled } from '@thaw/common/labels/annotations.ts';
import type { ListedSample, SampleList } from '../../../sample-list.ts';

/** Returns a function that remaps another list's class indices to those of `samples`. Unknown classes are added. */
export function mergeClasses(samples: SampleList, names: readonly string[]): (sample: ListedSample) => ListedSample {
  if (names.length === 0) return (sample) => sample;
  samples.annotationClasses = [...new Set([...samples.annotationClasses, ...names])];
  const numbers = names.map((name) => samples.annotationClasses.indexOf(name));
  return (sample) => ({ ...sample, regions: remapClasses(sample.regions, (label) => numbers[label] as number) });
}

/** Returns the packed annotations with remapped class indices. */
export function remapClasses(regions: Uint8Array | undefined, numberOf: (label: number) => number): Uint8Array {
  return relabeled(regions as Uint8Array, numberOf);
}
