// A pretrained model from any source, and the options for opening one.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { JobFacts } from '@thaw/job/job-facts.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { PretrainedFiles } from '@thaw/results/report.ts';
import type { TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import type { OriginModule } from '../peft/peft-modules.ts';

export interface ModelSource {
  /** The graph at the model's native input size, which replaceHead() can change. */
  readonly graph: Graph;
  readonly weights: Weights;
  /** Digest of topology, list of weights and weight bytes as they were read. */
  readonly digest: Digest;
  /** Input preprocessing, if the source specifies it. */
  readonly preprocessing?: object;
  /** Model name from the source file, used to suggest a preprocessing preset. */
  readonly modelName?: string | undefined;
  /** Name of the last layer before the classifier, or before the head of a model trained by Thaw. */
  readonly defaultCut: string;
  /** Class names of the classifier, if the source specifies them. */
  readonly labels?: readonly string[];
  /** Where the model comes from, in a sentence, for the model card. */
  readonly origin: string;
  /** Files downloaded from the Hugging Face Hub; absent for other sources. */
  readonly pretrained?: PretrainedFiles;
  /** Tokenizer of a text model. */
  readonly tokenizer?: TokenizerFiles;
  /** config.json of a transformers model. */
  readonly transformersConfig?: object;
  /** Dropout rates that transformers uses when it trains the model. */
  readonly dropout?: JobFacts['dropout'];
  /** PyTorch modules by layer name, for the families in torch/families/. */
  readonly torchModules?: ReadonlyMap<string, OriginModule>;
  /** Default head, as in the model's own classifiers. Used if the job sets neither cut nor head. */
  readonly usualHead?: JobFacts['usualHead'];
  /** Default reduction of a clip's features at the default cut before caching; absent if all are cached. */
  readonly usualFeatures?: JobFacts['usualFeatures'];
  /** Default learning rate for a head on this model, if the general default is unsuitable. */
  readonly usualRate?: number;
  /** Default frame size for a large dataset, if the usual one is chosen for CPUs. */
  readonly largeDatasetSize?: number;
  /** Set if the model is more accurate on center crops than on squashed frames. */
  readonly keepsCrop?: true;
  /** The pretrained per-token head, if the model was trained for NER or question answering. */
  readonly ownHead?: PretrainedHead;
  /** Class names of a pretrained detector with object queries. Absent if the job does not keep its heads. */
  readonly detectorClasses?: readonly string[] | undefined;
  /** Set if an image model was inflated to take clips. Layers after the cut are dropped. */
  readonly isInflated?: true;
  /** Warnings for the user, one sentence each. */
  readonly warnings?: readonly string[];
}

export interface OpenOptions extends WithDownloadListener, HubOptions {
  /** Relative `file:` paths start here. */
  readonly baseDirectory: string;
  /** Cache folder for examples and downloads. */
  readonly cacheDirectory?: string | undefined;
  /** Set to false to prevent digests from being written to the cache folder. */
  readonly keepsDigests?: boolean | undefined;
  /** Credentials and endpoint for buckets. Public AWS buckets work without them. */
  readonly s3?: S3Environment | undefined;
  /** Sample shape, for a model with dynamic dimensions. Image models use the last three numbers. */
  readonly inputShape?: readonly number[] | undefined;
  /** Frames per clip, if the job sets them. */
  readonly frames?: number | undefined;
  /** Whether samples are text pairs, as in question answering. Some models distinguish the two by token type IDs. */
  readonly arePairs?: boolean | undefined;
  /** Whether a text encoder without a trained classifier averages its tokens, instead of using the first. */
  readonly poolsMean?: boolean | undefined;
  /** Whether the model is used for chat, which needs additional files. */
  readonly isChat?: boolean | undefined;
  /** Weights for a builtin, which has none of its own. */
  readonly weights?: ModelWeights | undefined;
  /** The seed of random weights. */
  readonly seed?: number;
}

export type ModelWeights = NonNullable<JobSpec['model']['weights']>;

export interface HubOptions {
  /** URL and credentials of the Hugging Face Hub. */
  readonly hub?: HubEnvironment | undefined;
  /** Commit that overrides the source's revision, so that a resumed run uses the model that it started with. */
  readonly commit?: string | undefined;
}

export interface PretrainedHead {
  /** The label type of the head's task: `entities` for NER, or `answers` for question answering. */
  readonly kind: LabelKind;
  /** Names of the head's outputs; empty for a task whose heads all have the same outputs. */
  readonly labels: readonly string[];
  /** Weights of shape [width, outputs]. */
  readonly kernel: Tensor;
  readonly bias: Tensor;
}
