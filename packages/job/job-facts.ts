// The facts about a job's model and dataset from which its defaults follow.

import { nominalSize } from '@thaw/common/data/size-factor.ts';
import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';
import type { DropoutRates } from '@thaw/graph/dropout.ts';
import type { StoredFeatures } from '@thaw/graph/stored-features.ts';
import type { ResolvedSamples } from '@thaw/tasks/modalities/modality.ts';
import type { TrainingLabels } from '@thaw/tasks/objectives/objective.ts';
import type { DataFormat, ResolvedJob, ResolvedModel } from './resolved-job.ts';
import type { RuleContext } from './rules/rule.ts';

/** Inputs to resolution that come from the model, the dataset and the coordinator's machine. */
export interface JobFacts extends Pick<RuleContext, 'trace'> {
  readonly labels: TrainingLabels;
  /** Name of the last layer before the model's classifier. */
  readonly defaultCut: string;
  /** Whether `model.cut` gives features that the architecture's own head and feature reduction do not suit. */
  readonly hasOwnCut?: boolean | undefined;
  /** Shape of the backbone's output, which is the new head's input. */
  readonly features: readonly number[];
  /** The architecture's default head at its default cut, if it has one. */
  readonly usualHead?: readonly HeadChoice[] | undefined;
  /** The default reduction of cached clip features at the default cut; absent if they are cached in full. */
  readonly usualFeatures?: StoredFeatures | undefined;
  /** The architecture's default learning rate, if it differs from the general default. */
  readonly usualRate?: number | undefined;
  /** Export formats that support the model's layers; absent if all do, as for Keras layers. */
  readonly formats?: ResolvedJob['output']['formats'];
  /** The preprocessing settings and augmentations, as resolved by the task's modality. */
  readonly samples: ResolvedSamples;
  /** Default globs for the layers that get adapters. */
  readonly adaptedLayers: readonly string[];
  /** The dropout rates in the model's own config; absent if Thaw knows of none. */
  readonly dropout?: DropoutRates | undefined;
  /** Number of backbone blocks with trainable weights, for presets. */
  readonly blocks: number;
  /** The model's upper limit for the default micro-batch size, if any. */
  readonly microBatchMax?: number | undefined;
  readonly isTransformer?: boolean | undefined;
  /** Whether the job continues training the model's own head. */
  readonly hasPretrainedHead?: boolean | undefined;
  /** Set if the run chooses the backbone's depth or the head's pooling. */
  readonly search?: ResolvedModel['search'];
  readonly format: DataFormat;
  /** Whether TensorFlow is installed or downloadable. This resolves `engine: auto`. */
  readonly hasTensorflow: boolean;
}

/** Inputs to stage resolution. Labels are available only after the dataset is read. */
export type StageFacts = Pick<JobFacts, 'blocks'> & Partial<JobFacts>;

/** The size of the training set, as the rules see it. 0 until the dataset is read. */
export function trainSizeOf(labels: StageFacts['labels']): number {
  return nominalSize(labels?.values.length ?? 0);
}
