// Warnings about job settings that are valid but probably unintended.

import { manualPage } from '@thaw/common/environment/manual-page.ts';
import { mirroredClassWarnings } from '@thaw/common/labels/mirrored-classes.ts';
import { flipWarnings } from '@thaw/datasets/formats/annotations/keypoints/flip-warnings.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import { selectionProblem } from '@thaw/graph/stages/select.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { batchSizeOf } from '@thaw/schedule/resolved-stage.ts';
import { flipAxes } from '@thaw/tasks/modalities/images/augmentation/flips.ts';
import { mixWarnings } from './mixing.ts';

interface WarningContext {
  readonly graph: Graph;
  readonly trainSamples: number;
  /** The dataset's class or tag names. */
  readonly classes?: readonly string[];
}

export function jobWarnings(
  parsed: ParsedJob,
  job: ResolvedJob,
  { graph, trainSamples, classes = [] }: WarningContext,
): string[] {
  return [
    ...ignoredFieldWarnings(parsed),
    ...engineWarnings(parsed, job),
    ...stepWarnings(job, trainSamples),
    ...mixWarnings(job),
    ...flipWarnings(
      modelOutput(graph).skeleton,
      job.data.augment.some(({ kind }) => kind === 'flip'),
    ),
    ...mirroredClassWarnings(classes, flipAxes(job.data.augment)),
    ...otherJobsWarnings(job, graph),
  ];
}

function ignoredFieldWarnings({ job: { spec } }: ParsedJob): string[] {
  if (spec.defaults === undefined) return [];
  return [
    `spec.defaults: ${spec.defaults} is ignored, and new runs get the current defaults; ${manualPage('upgrading.md')} ` +
      'lists the fields that restore an earlier cost or sampling',
  ];
}

/**
 * Warns about `alsoFor` entries that do not match this model. The other job may use a different model, or be invalid.
 */
function otherJobsWarnings({ trainers }: ResolvedJob, graph: Graph): string[] {
  const problems = (trainers.cache?.alsoFor ?? []).flatMap((select) => selectionProblem(graph, select) ?? []);
  return problems.map((problem) => `trainers.cache.alsoFor caches no features for one of its entries: ${problem}`);
}

/** CPU time of wasm relative to TensorFlow, measured by `npm run bench -- engines`. */
const wasmSlowness = '3 to 24 times';

function engineWarnings(parsed: ParsedJob, { trainers }: ResolvedJob): string[] {
  if (trainers.engine !== 'wasm') return [];
  const isExplicit = parsed.job.spec.trainers.engine === 'wasm';
  const why = isExplicit ? '' : ', because TensorFlow is not available on this machine';
  return [
    `engine wasm${why}: expect ${wasmSlowness} TensorFlow's CPU time, and weights that are not bitwise ` +
      "identical to TensorFlow's",
  ];
}

/** The smallest `train.microBatch` that a job file accepts. */
const microBatchMin = 2;

/** Warns about stages whose global batch covers the whole training set. */
function stepWarnings(job: ResolvedJob, trainSamples: number): string[] {
  const { stages, data } = job;
  const oversizedStages = stages.filter((stage) => batchSizeOf(job, stage) >= trainSamples);
  if (oversizedStages.length === 0) return [];
  const names = oversizedStages.map(({ name }) => `"${name}"`).join(', ');
  const globalBatchSize = Math.max(...oversizedStages.map((stage) => batchSizeOf(job, stage)));
  const lowerable = [
    ...(oversizedStages.some(({ microBatch }) => microBatch > microBatchMin) ? ['train.microBatch'] : []),
    ...(data.shards > 1 ? ['data.shards'] : []),
  ];
  const remedy = lowerable.length > 0 ? `lower ${lowerable.join(' or ')}` : 'add samples or epochs';
  return [
    `the batch size (data.shards x microBatch) is ${globalBatchSize}, and the training set has ${trainSamples} samples, so an ` +
      `epoch of ${names} is one step; for more steps, ${remedy}`,
  ];
}
