// Assembles training samples and their features into micro-batches for the engine.

import type { Label } from '@thaw/common/labels/label.ts';
import type { Features, MicroBatch } from '@thaw/engine/engine.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { SampleRef } from '../cache/level.ts';
import { labelsOf } from '../data/labels.ts';
import { lengthsIn } from '../data/text-lengths.ts';
import type { JobContext } from './job-context.ts';

export interface BatchRows {
  /** The samples of the first rows; the rows after them are padding. */
  readonly refs: readonly SampleRef[];
  /** Whether each row's sample could be read. */
  readonly present: readonly boolean[];
  /** Features at the stage's boundary, [microBatch, boundaryFloats]. */
  readonly features: Features;
  readonly microBatch: number;
  readonly epoch: number;
}

/** Builds a micro-batch. `weightOf` returns the loss weight of a sample with the given label. */
export function microBatchOf(
  context: Pick<JobContext, 'job' | 'manifest' | 'graph'>,
  { refs, present, features, microBatch, epoch }: BatchRows,
  weightOf: (label: Label) => number = () => 1,
): MicroBatch {
  const { ids } = context.manifest.sets.train;
  const sampleLabels = Array.from(labelsOf(context, refs));
  // Padding rows get a real sample's label and zero weight.
  const labels = Array.from({ length: microBatch }, (_, row): Label => sampleLabels[row] ?? sampleLabels[0] ?? 0);
  const lengthOf = refs.length > 0 && lengthsIn(context);
  return {
    ...(lengthOf && { length: Math.max(...refs.map(lengthOf)) }),
    features,
    labels,
    weights: Float32Array.from(labels, (label: Label, row) => (refs[row] && present[row] ? weightOf(label) : 0)),
    sampleIds: refs.map(({ index }) => ids.at(index) as string),
    epoch,
  };
}

/**
 * Returns the loss weight function: the class weight if the job sets class weights, or the objective's weight (such as
 * the number of supervised tokens) relative to a typical sample.
 */
export function weightsOf({ job, usualWeight = 1 }: Pick<JobContext, 'job' | 'usualWeight'>): (label: Label) => number {
  const { weightOf } = objectiveOf(job.task).learning;
  if (weightOf) return (label) => weightOf(label) / usualWeight;
  return (label) => (typeof label === 'number' ? (job.train.classWeights?.[label] ?? 1) : 1);
}
