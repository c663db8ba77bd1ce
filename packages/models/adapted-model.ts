// Adds LoRA adapters to the job's model: new ones from the job's settings, or trained ones from a PEFT folder.

import { type Digest, digestOfJson } from '@thaw/common/data/digest.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { adaptersFor } from '@thaw/graph/adapters/adapted-layers.ts';
import { withAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { ResolvedModel } from '@thaw/job/resolved-job.ts';
import { type PeftOptions, readPeftAdapters } from './peft/peft-adapters.ts';
import type { ModelSource } from './sources/model-source.ts';

export interface AdaptedModel {
  readonly graph: Graph;
  /** Weights of previously trained adapters. */
  readonly learned?: AdapterWeights;
}

interface AdapterWeights {
  readonly weights: Weights;
  readonly digest: Digest;
}

/** Adds the initial adapter weights to a model source and updates its digest. */
export function withAdapterWeights(source: ModelSource, { weights, digest }: AdapterWeights): ModelSource {
  return {
    ...source,
    weights: new Map([...source.weights, ...weights]),
    digest: digestOfJson([source.digest, digest]),
  };
}

/** Throws JobInvalid, or any error of readPeftAdapters(). */
export async function adaptedModel(
  graph: Graph,
  rules: NonNullable<ResolvedModel['adapters']>,
  options: Omit<PeftOptions, 'graph'>,
): Promise<AdaptedModel> {
  if ('rank' in rules) return { graph: withAdapters(graph, adaptersFor(graph, rules)) };
  const { adapters, weights, digest } = await readPeftAdapters(rules.source, { ...options, graph });
  return { graph: withAdapters(graph, adapters), learned: { weights, digest } };
}
