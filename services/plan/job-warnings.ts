// Warnings about what a job may ask for but its user hardly means, one sentence each.

import type { ParsedJob } from '@thaw/common/job/parse.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import type { Graph } from '@thaw/common/model/graph.ts';
import { networkOutput } from '@thaw/common/model/network-output.ts';
import { selectionProblem } from '@thaw/common/model/stages/select.ts';
import { flipWarnings } from '@thaw/datasets/formats/annotations/keypoints/flip-warnings.ts';
import { mixWarnings } from './mixing.ts';

interface Warned {
  readonly graph: Graph;
  readonly trainSamples: number;
}

export function jobWarnings(parsed: ParsedJob, job: ResolvedJob, { graph, trainSamples }: Warned): string[] {
  return [
    ...engineWarnings(parsed, job),
    ...stepWarnings(job, trainSamples),
    ...mixWarnings(job),
    ...flipWarnings(
      networkOutput(graph).skeleton,
      job.data.augment.some(({ kind }) => kind === 'flip'),
    ),
    ...otherJobsWarnings(job, graph),
  ];
}

/** Warns of other jobs that this one cannot keep features for. They may have another network, or fail by themselves. */
function otherJobsWarnings({ trainers }: ResolvedJob, graph: Graph): string[] {
  const problems = (trainers.cache?.alsoFor ?? []).flatMap((select) => selectionProblem(graph, select) ?? []);
  return problems.map((problem) => `trainers.cache.alsoFor keeps no features for one of its entries: ${problem}`);
}

/** How many times as much processor time wasm takes as TensorFlow, measured by `npm run bench -- engines`. */
const wasmSlowness = '1.3 to 11 times';

function engineWarnings(parsed: ParsedJob, { trainers }: ResolvedJob): string[] {
  if (trainers.engine !== 'wasm') return [];
  const isOwnWish = parsed.job.spec.trainers.engine === 'wasm';
  const why = isOwnWish ? '' : ', because there is no TensorFlow for this machine';
  return [
    `engine wasm${why}: expect ${wasmSlowness} the time that TensorFlow takes on a processor, and weights that differ ` +
      "from TensorFlow's in the last bits",
  ];
}

/** Warns of stages whose steps ask for more samples than there are, which is allowed but hardly meant. */
function stepWarnings({ stages, data }: ResolvedJob, trainSamples: number): string[] {
  const wide = stages.filter(({ microBatch }) => microBatch * data.shards > trainSamples);
  if (wide.length === 0) return [];
  const names = wide.map(({ name }) => `"${name}"`).join(', ');
  const wanted = Math.max(...wide.map(({ microBatch }) => microBatch)) * data.shards;
  return [
    `data.shards x microBatch asks for ${wanted} samples a step and there are ${trainSamples}, so an epoch of ${names} is ` +
      'one step; for more steps lower train.microBatch or data.shards',
  ];
}
