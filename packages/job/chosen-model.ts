// Derives a candidate's model from the model that a job was planned with. Trainers and the export use the same function.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { initialAdapterWeights, withAdapters, withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import { withDropout } from '@thaw/graph/dropout.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { headInput, initialHeadWeights, replaceHead } from '@thaw/graph/head.ts';
import { type HeadCandidate, withBlocksUpTo } from '@thaw/graph/head-search/candidates.ts';
import { pooledWidth, storedShapeOf } from '@thaw/graph/head-search/clip-pooling.ts';
import type { ResolvedJob } from './resolved-job.ts';

interface JobModel {
  readonly job: ResolvedJob;
  readonly graph: Graph;
}

/** The candidate that needs the most memory: the whole backbone with the widest pooling. Null without a search. */
export function largestCandidate({ job, graph }: JobModel): HeadCandidate | null {
  const { cut, search } = job.model;
  const shape = storedShapeOf(graph);
  const [pooling] = search?.poolings.toSorted((a, b) => pooledWidth(shape, b) - pooledWidth(shape, a)) ?? [];
  return pooling ? { cut, pooling } : null;
}

/** The backbone's weights keep their names and shapes. The others come from seededWeights(). */
export function chosenModel({ job, graph }: JobModel, { cut, pooling }: HeadCandidate): JobModel {
  const head = job.model.head.map((layer) => (layer.kind === 'clipPooling' ? { ...layer, pooling } : layer));
  const whole = withoutAdapters(graph);
  const shortened = cut === job.model.cut ? whole : withBlocksUpTo(whole, cut);
  invariant(shortened !== null, `${cut} is the output of a block`);
  const headed = replaceHead(shortened, { cut: headInput(shortened), head, inputShape: inputShapeOf(graph) });
  const { blockSize } = graph;
  const base = { ...withDropout(headed, job.model.dropout ?? {}), ...(blockSize && { blockSize }) };
  return {
    job: { ...job, model: { ...job.model, cut, head } },
    graph: graph.adapters ? withAdapters(base, graph.adapters) : base,
  };
}

/** The initial weights of a model's new head and adapters. */
export function seededWeights({ job, graph }: JobModel): Weights {
  return new Map([...initialHeadWeights(graph, job.train.seed), ...initialAdapterWeights(graph, job.train.seed)]);
}
