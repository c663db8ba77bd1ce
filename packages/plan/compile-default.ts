// Decides whether a job compiles its backbone. The choice affects the weights, so it follows from the job alone, and never
// from the GPU, the number of trainers or the cache. Pure.

import { nominalSize } from '@thaw/common/data/size-factor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { supportsBuckets } from '@thaw/graph/length-buckets.ts';
import { rankedCount } from '@thaw/graph/stages/ranked.ts';
import { forwardMacs, stepMacs } from '@thaw/models/mac-count.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { sampleCounts } from './plan-job.ts';
import type { PreparedJob } from './prepared-job.ts';

/** An A100 takes about ten minutes for these multiply-accumulates op by op. Compiling and checking take two or three. */
const repayingMacsMin = 1e16;

type Planned = Pick<PreparedJob, 'job' | 'graph' | 'stages' | 'manifest'>;

export function jobRepaysCompilation(planned: Planned): boolean {
  const { job, graph } = planned;
  // The compilation check cannot know which blocks `ranked(n)` will train, and does not run the previous task's model.
  const isCovered = !job.retention && job.stages.every(({ select }) => rankedCount(select) === null);
  return (
    isCovered &&
    job.trainers.gpus > 0 &&
    isVerifiable(graph) &&
    nominalSize(jobMacs(planned)) * sharePerShape(planned) >= repayingMacsMin
  );
}

/** Whether compilation shortens inference on this many samples. */
export function repaysCompilation(graph: Graph, samples: number): boolean {
  return isVerifiable(graph) && samples * modelMacs(graph) >= repayingMacsMin;
}

const modelMacs = (graph: Graph): number => graph.layers.reduce((sum, layer) => sum + forwardMacs(graph, layer), 0);

/** One forward pass over the dataset, and all steps that run layers of the backbone. */
function jobMacs({ job, graph, stages, manifest }: Planned): number {
  const { train, validation, test } = sampleCounts(manifest);
  let macs = (train + validation + test) * modelMacs(graph);
  for (const { stage, plan, partition, trainable } of stages) {
    if (!partition.suffix.some((path) => path.startsWith('backbone/'))) continue;
    const samples = plan.steps * job.data.shards * stage.microBatch;
    macs += samples * stepMacs(graph, partition, new Set(trainable.map(({ name }) => name)));
  }
  return macs;
}

/** Texts in length buckets skip their padding, and each bucket is compiled separately. */
function sharePerShape({ job, graph, manifest }: Planned): number {
  if (!(job.model.preprocessing as Partial<TextSettings>).hasBuckets || !supportsBuckets(graph)) return 1;
  const lengths = Array.from(manifest.sets.train.byteLengths);
  const buckets = new Set(lengths);
  const meanLength = lengths.reduce((sum, length) => sum + length, 0) / lengths.length;
  return meanLength / Math.max(...buckets) / buckets.size;
}

/** In a CNN, bfloat16 changes the gradient by as much as a wrong kernel would, so it would fail the compilation check. */
function isVerifiable({ layers }: Graph): boolean {
  const kinds = new Set(layers.filter(({ path }) => path.startsWith('backbone/')).map(({ kind }) => kind));
  return (kinds.has('Attention') || kinds.has('WindowAttention')) && !kinds.has('BatchNormalization');
}
