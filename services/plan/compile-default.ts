// Decides whether a job compiles its backbone. The choice affects the weights, so it follows from the job alone, and never
// from the GPU, the number of trainers or the cache. Changing it needs a new version of `spec.defaults`. Pure.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { hasSixthDefaults } from '@thaw/job/defaults-version.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { forwardMacs, stepMacs } from '@thaw/models/mac-count.ts';
import { sampleCounts } from './plan-job.ts';
import type { PreparedJob } from './prepared-job.ts';

/** An A100 takes about ten minutes for these multiply-accumulates op by op. Compiling and checking take two or three. */
const repayingMacsMin = 1e16;

export function withCompilation(
  spec: JobSpec,
  prepared: Pick<PreparedJob, 'job' | 'graph' | 'stages'> & { readonly manifest: DataManifest },
): ResolvedJob {
  const { job, graph, stages, manifest } = prepared;
  const repays = (): boolean => {
    const { train, validation, test } = sampleCounts(manifest);
    const trainingMacs = stages.map(({ stage, plan, partition, trainable }) => {
      if (!partition.suffix.some((path) => path.startsWith('backbone/'))) return 0;
      const samples = plan.steps * job.data.shards * stage.microBatch;
      return samples * stepMacs(graph, partition, new Set(trainable.map(({ name }) => name)));
    });
    return repaysCompilation(
      graph,
      train + validation + test,
      trainingMacs.reduce((sum, macs) => sum + macs, 0),
    );
  };
  const compiles = spec.trainers.compile ?? (job.trainers.gpus > 0 && hasSixthDefaults(spec) && repays());
  return compiles ? { ...job, trainers: { ...job.trainers, compile: true } } : job;
}

/** Whether compilation shortens this many forward passes together with the training steps. */
export function repaysCompilation(graph: Graph, forwardPasses: number, trainingMacs = 0): boolean {
  const macs = graph.layers.reduce((sum, layer) => sum + forwardMacs(graph, layer), 0);
  return isVerifiable(graph) && forwardPasses * macs + trainingMacs >= repayingMacsMin;
}

/** In a CNN, bfloat16 changes the gradient by as much as a wrong kernel would, so it would fail the compilation check. */
function isVerifiable({ layers }: Graph): boolean {
  const kinds = new Set(layers.filter(({ path }) => path.startsWith('backbone/')).map(({ kind }) => kind));
  return (kinds.has('Attention') || kinds.has('WindowAttention')) && !kinds.has('BatchNormalization');
}

/** The same job after a failed compilation check, when it needs more GPU memory. */
export function withoutCompilation(prepared: PreparedJob): PreparedJob {
  const { compile: _, ...trainers } = prepared.job.trainers;
  return { ...prepared, job: { ...prepared.job, trainers } };
}
