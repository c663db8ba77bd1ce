// Reads the file of a sweep, and opens model and data of its jobs.

import path from 'node:path';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { epochsOf } from '@thaw/common/job/job-plan.ts';
import { namedJob, type ParsedSweep } from '@thaw/common/sweep/parse-sweep.ts';
import type { SweepShape } from '@thaw/common/sweep/price.ts';
import { sweepShape } from '@thaw/common/sweep/sweep-shape.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { trainerNeeds } from '@thaw/plan/trainer-needs.ts';
import { readJobText } from '../arguments/options.ts';
import { sayFetching } from '../view/download-progress.ts';
import { saidIfSlow } from '../view/said-if-slow.ts';
import type { World } from '../world.ts';
import { readFolds } from './read-folds.ts';
import type { ReadSweep } from './sweep-folder.ts';
import { trialTimes } from './trial-times.ts';

export interface SweepChoice {
  /** Fields of the job that the command line gives. */
  readonly set: readonly string[];
  /** Number of folds where the file is that of a job, which is cross-validated. */
  readonly folds?: number | undefined;
}

/** Reads the file of a sweep, and the job file that it may name; or with `folds` that of a job. */
export async function readSweepFile(world: World, file: string, { set, folds }: SweepChoice): Promise<ReadSweep> {
  if (folds !== undefined) return readFolds(world, file, { set, folds });
  const absolute = path.resolve(world.cwd, file);
  const text = await readJobText(absolute);
  const job = namedJob(text, file);
  if (job === null) return { text, fileName: file, baseDir: path.dirname(absolute), named: null, set };
  const jobFile = path.resolve(path.dirname(absolute), job.replace(/^file:/, ''));
  const named = { text: await readJobText(jobFile), fileName: path.relative(world.cwd, jobFile) };
  return { text, fileName: file, baseDir: path.dirname(jobFile), named, set };
}

/**
 * Finds out what the trials have in common. Throws what keeps one of them from being prepared. `seen`: gets every job
 * that is prepared for it, the first trial's before the others.
 */
export function prepareSweep(
  world: World,
  given: ReadSweep,
  parsed: ParsedSweep,
  seen: (prepared: PreparedJob) => void = () => undefined,
): Promise<SweepShape> {
  const shape = sweepShape(parsed, async ({ given: job }) => {
    const prepared = await prepareJob({
      ...{ jobText: JSON.stringify(job), fileName: given.fileName, baseDir: given.baseDir },
      ...{ cacheDirectory: world.cacheDirectory, s3: world.s3, hub: world.hub, fetching: sayFetching(world) },
    });
    seen(prepared);
    const { stages, replicas } = prepared.plan;
    const times = trialTimes(prepared);
    const { processors, memoryBytes } = trainerNeeds(prepared);
    return {
      ...{ facts: stageFactsOf(prepared), epochs: stages.map(epochsOf), metric: prepared.job.output.metric },
      // Trials at the same time would take the same cards, because each of them counts from the first one.
      ...(prepared.job.trainers.gpus === 0 && { needs: { trainers: replicas, processors, memoryBytes } }),
      ...(times && { times }),
    };
  });
  return saidIfSlow(world, 'reading the model and the data of the trials', () => shape);
}

/** For each stage a digest of all that decides its result and can be told before training. */
function stageFactsOf({ plan, graph, modelDigest }: PreparedJob): string[] {
  const { facts, dataDigest, stages } = plan;
  const ofJob = digestOfJson({ facts, dataDigest, graph, modelDigest });
  return stages.map((_, stage) => digestOfJson([ofJob, ...stages.slice(0, stage + 1).map((one) => one.facts)]));
}
