// Reads a sweep file and opens the models and datasets of its jobs.

import path from 'node:path';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { allFolds, foldField } from '@thaw/job/fold.ts';
import { epochsOf } from '@thaw/job/job-plan.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { trainerNeeds } from '@thaw/plan/trainer-needs.ts';
import { regularStages } from '@thaw/schedule/resolved-stage.ts';
import type { SweepShape } from '@thaw/sweep/cost.ts';
import { isSweep, namedJob, type ParsedSweep } from '@thaw/sweep/parse-sweep.ts';
import { sweepKind } from '@thaw/sweep/schema.ts';
import { sweepShape } from '@thaw/sweep/sweep-shape.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { stringify } from 'yaml';
import { announceIfSlow } from '../view/announce-if-slow.ts';
import type { ReadSweep } from './sweep-folder.ts';
import { trialTimes } from './trial-times.ts';

export interface SweepChoice {
  /** Job overrides from the command line. */
  readonly set: readonly string[];
  /** Number of folds, if the file is a job to cross-validate. */
  readonly folds?: number | undefined;
}

/** Reads a sweep file and any job file it references. With `folds`, reads a job file instead. */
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
 * Determines which stages the trials share. Throws if a trial cannot be prepared. `onPrepared` receives every prepared job,
 * starting with the first trial's.
 */
export function prepareSweep(
  world: World,
  given: ReadSweep,
  parsed: ParsedSweep,
  onPrepared: (prepared: PreparedJob) => void = () => undefined,
): Promise<SweepShape> {
  const shape = sweepShape(parsed, async ({ given: job }) => {
    const prepared = await prepareJob({
      jobText: JSON.stringify(job),
      fileName: given.fileName,
      baseDir: given.baseDir,
      cacheDirectory: world.cacheDirectory,
      s3: world.s3,
      hub: world.hub,
      fetching: downloadReporter(world),
    }).catch((thrown: unknown) => {
      throw withoutPosition(thrown, given.fileName);
    });
    onPrepared(prepared);
    const { stages, replicas } = prepared.plan;
    const times = trialTimes(prepared);
    const { processors, memoryBytes } = trainerNeeds(prepared);
    return {
      facts: stageFactsOf(prepared),
      epochs: regularStages(stages).map(epochsOf),
      metric: prepared.job.output.metric,
      // Concurrent trials would use the same GPUs, because each one starts at device 0.
      ...(prepared.job.trainers.gpus === 0 && { needs: { trainers: replicas, processors, memoryBytes } }),
      ...(times && { times }),
    };
  });
  return announceIfSlow(world, 'reading the model and the data of the trials', () => shape);
}

/** A trial's job is generated, so a line and column in it do not exist in the user's file. */
function withoutPosition(thrown: unknown, fileName: string): unknown {
  if (!(thrown instanceof ThawError) || !thrown.message.startsWith(`${fileName}:1:`)) return thrown;
  const message = fileName + thrown.message.slice(fileName.length).replace(/^:1:\d+/, '');
  return new ThawError(thrown.code, message, { data: thrown.data, cause: thrown });
}

/** Returns a digest per stage of all inputs that affect its result and are known before training. */
function stageFactsOf({ plan, graph, modelDigest }: PreparedJob): string[] {
  const { facts, dataDigest, stages } = plan;
  const jobKey = digestOfJson({ facts, dataDigest, graph, modelDigest });
  return regularStages(stages).map((_, stage) =>
    digestOfJson([jobKey, ...stages.slice(0, stage + 1).map((one) => one.facts)]),
  );
}

/** Reads a job file as a sweep over its folds. Throws JobInvalid if the job cannot be split into that many. */
async function readFolds(
  { cwd }: World,
  file: string,
  { folds, set }: { readonly folds: number; readonly set: readonly string[] },
): Promise<ReadSweep> {
  const absolute = path.resolve(cwd, file);
  const text = await readJobText(absolute);
  if (isSweep(text)) {
    const expected = 'expected a job, such as the best.yaml that a sweep writes';
    throw new ThawError('JobInvalid', `--folds: found the ${sweepKind} ${file}; ${expected}`);
  }
  const values = allFolds(folds);
  const { job } = parseJobFile(text, file, [...set, `${foldField}=${values.at(-1)}`]);
  const sweep = {
    kind: sweepKind,
    metadata: { name: `${job.metadata.name}-folds` },
    spec: { job: file, parameters: { [foldField]: { values } }, testAll: true, failuresMax: 0 },
  };
  return {
    text: stringify(sweep),
    fileName: file,
    baseDir: path.dirname(absolute),
    named: { text, fileName: file },
    set,
  };
}
