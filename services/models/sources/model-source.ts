// What a pretrained model consists of, wherever it was read, and the options of reading one.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import type { JobFacts } from '@thaw/common/job/resolve.ts';
import type { JobSpec } from '@thaw/common/job/schema/job.ts';
import type { TokenizerFiles } from '@thaw/common/modalities/modality.ts';
import type { Graph, Tensor, Weights } from '@thaw/common/model/graph.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import type { PretrainedFiles } from '@thaw/common/results/report.ts';
import type { MayFetch } from '@thaw/fetching/fetching.ts';
import type { OriginModule } from '../peft/peft-modules.ts';

export interface ModelSource {
  /** The network at the model's own input size, which replaceHead() changes. */
  readonly graph: Graph;
  readonly weights: Weights;
  /** Digest of topology, list of weights and weight bytes as they were read. */
  readonly digest: Digest;
  /** How the model wants its samples, when the source says so. */
  readonly preprocessing?: object;
  /** What a Keras file calls its network. */
  readonly modelName?: string | undefined;
  /** Name of the last layer before the classifier, or of the one that the head of a Thaw result was put on. */
  readonly defaultCut: string;
  /** Names of the classes of its classifier, where the source says so. */
  readonly labels?: readonly string[];
  /** Where the model comes from, in a sentence, for the model card. */
  readonly origin: string;
  /** What was taken from a hub; absent for other models. */
  readonly pretrained?: PretrainedFiles;
  /** The tokenizer of a network for texts. */
  readonly tokenizer?: TokenizerFiles;
  /** config.json of a network of transformers. */
  readonly transformersConfig?: object;
  /** What transformers drops when it trains the network. */
  readonly dropout?: JobFacts['dropout'];
  /** PyTorch's modules by the names of its layers, for a network of torch/families.ts. */
  readonly torchModules?: ReadonlyMap<string, OriginModule>;
  /** The head that its own classifiers have, where a job names neither cut nor head. */
  readonly usualHead?: JobFacts['usualHead'];
  /** What is usually stored of a clip at the default cut; absent where everything is. */
  readonly usualFeatures?: JobFacts['usualFeatures'];
  /** The learning rate that suits a head on it, where the usual one does not. */
  readonly usualRate?: number;
  /** What answers for each token, where its own task is one of tokens. */
  readonly ownHead?: OwnHead;
  /** It was made for pictures and sees frames now; what followed the cut is left out. */
  readonly isInflated?: true;
  /** What the user must not overlook, a sentence each. */
  readonly warnings?: readonly string[];
}

export interface OpenOptions extends MayFetch, HubOptions {
  /** Relative `file:` paths start here. */
  readonly baseDirectory: string;
  /** Examples, and what is fetched, are written here. */
  readonly cacheDirectory?: string | undefined;
  /** False for a command that leaves no digests in the cache folder. */
  readonly keepsDigests?: boolean | undefined;
  /** Credentials and place for s3: sources; without them public buckets of AWS can be read. */
  readonly s3?: S3Environment | undefined;
  /** Shape of one sample, where the model leaves it open; for a network of pictures its last three numbers count. */
  readonly inputShape?: readonly number[] | undefined;
  /** Frames of a clip, where the job names them. */
  readonly frames?: number | undefined;
  /** Whether each text comes with another one, as a question does: some networks know the two apart by types. */
  readonly arePairs?: boolean | undefined;
  /** Whether the network is to answer in conversations, for which more of its files are read. */
  readonly isChat?: boolean | undefined;
  /** Weights for a builtin, which has none of its own. */
  readonly weights?: ModelWeights | undefined;
  /** The seed of random weights. */
  readonly seed?: number;
}

export type ModelWeights = NonNullable<JobSpec['model']['weights']>;

export interface HubOptions {
  /** Address of the hub and the account to ask it with. */
  readonly hub?: HubEnvironment | undefined;
  /** Commit to take instead of the source's revision, so that a resumed run has the model that it began with. */
  readonly commit?: string | undefined;
}

export interface OwnHead {
  readonly kind: Objective['labels'];
  /** Names of the head's outputs; empty for a task whose heads all have the same outputs. */
  readonly labels: readonly string[];
  /** Weights of shape [width, outputs]. */
  readonly kernel: Tensor;
  readonly bias: Tensor;
}
