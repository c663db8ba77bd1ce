// Compares pretrained models on a job's data, excluding the test set. Evaluates each model's frozen features with a
// linear probe on the same cross-validation folds.

import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { taskNames } from '@thaw/common/task-names.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { standardizationOf } from '@thaw/graph/standardization.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { metricText, metricTitle } from '@thaw/results/metric-text.ts';
import { spreadOf } from '@thaw/sweep/tested-metrics.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { candidatesFor, defaultComparison } from './candidates.ts';
import type { Comparison } from './comparison-text.ts';
import type { ExtractedFeatures } from './extract-features.ts';
import { foldsOfJob, type TrialOptions, trialFeatures } from './model-trial.ts';
import { type OpenedCandidate, openCandidates, withModelInErrors } from './open-candidates.ts';
import { type ComparedMetric, comparedMetric, foldMetrics } from './probe-scores.ts';
import { type MeasuredModel, ranked } from './ranking.ts';

export interface CompareModelsOptions extends Pick<TrialOptions, 'processesMax' | 'ending'> {
  readonly sources: readonly string[];
  readonly set: readonly string[];
  readonly folds: number;
  /** Maximum number of samples. The default depends on the modality. */
  readonly samplesMax?: number | undefined;
}

/** Compares the models. `job` is the job file's path as typed. Throws a ThawError with the location of the problem. */
export async function compareModels(world: World, job: string, options: CompareModelsOptions): Promise<Comparison> {
  const text = await readJobText(path.resolve(world.cwd, job));
  const parsed = parseJobFile(text, job, options.set);
  const { task } = parsed.job.spec;
  const metric = requireMetric(parsed);
  const { sources: typed, set, folds, samplesMax = defaultComparison(task).samplesMax } = options;
  const candidates = candidatesFor(parsed, { typed, set, cwd: world.cwd });
  const models = candidates.map((candidate) => parseJobFile(text, job, candidate.set).job.spec.model);
  const { foldOf: listed, available, seen, groups } = await foldsOfJob(world, parsed, { folds, samplesMax }, models);
  const warned = new Set<string>();
  const warn = (warning: string): void => {
    if (!warned.has(warning)) writeText(world.stderr, `warning: ${warning}\n`);
    warned.add(warning);
  };
  const measured: MeasuredModel[] = [];
  const opened = await openCandidates(world, { job, text }, candidates);
  const foldOf = await withoutNearDuplicates(world, opened, { ...options, foldOf: listed });
  for (const candidate of opened) {
    const { source } = candidate;
    const model = await withModelInErrors(source, () =>
      measure(world, candidate, { ...options, foldOf, metric, warn }),
    );
    measured.push(model);
    const score = `${metricTitle(metric)} ${metricText(metric, spreadOf(model.figures).mean)}`;
    writeText(world.stderr, `${measured.length} of ${candidates.length}: ${source}, ${score}\n`);
  }
  const { networks, recommended } = ranked(measured, metric);
  const fields = candidates.find(({ source }) => source === recommended)?.set ?? [];
  const words = ['run', job, ...fields.flatMap((field) => ['--set', field])];
  const command = [world.command, ...words.map((word) => (word === '--set' ? word : shellWord(word)))].join(' ');
  const { name } = parsed.job.metadata;
  const copies = listed.size - foldOf.size;
  const counts = {
    samples: foldOf.size,
    available: available - copies,
    ...(seen + copies > 0 && { seen: seen + copies }),
  };
  return { name, task, metric, folds, ...counts, groups, networks, recommended, command };
}

/** Removes the near-duplicates of any model's training samples from the folds. The features that this computes are cached. */
async function withoutNearDuplicates(world: World, candidates: readonly OpenedCandidate[], options: TrialOptions) {
  const foldOf = new Map(options.foldOf);
  for (const { source, take } of candidates.filter(({ hasFingerprints }) => hasFingerprints)) {
    const extract = async () => trialFeatures(world, source, await take(), { ...options, foldOf });
    for (const id of (await withModelInErrors(source, extract)).seen ?? []) foldOf.delete(id);
    if (new Set(foldOf.values()).size === new Set(options.foldOf.values()).size) continue;
    const found = `${options.foldOf.size - foldOf.size} of ${options.foldOf.size} samples are near-duplicates of its training samples`;
    throw new ThawError('DataInvalid', `${source}: ${found}; expected new samples in every fold`);
  }
  return foldOf;
}

function requireMetric({ job: { spec }, where }: ParsedJob): ComparedMetric {
  const metric = comparedMetric(spec);
  if (metric !== null) return metric;
  const known = taskNames.filter((task) => comparedMetric({ ...spec, task }) !== null).join(', ');
  const expected = `expected one of ${known}; a sweep over model.source compares models on any task`;
  throw new ThawError('NotSupported', `${where(['spec', 'task'])}: found ${spec.task}; ${expected}`);
}

interface MeasureOptions extends TrialOptions {
  readonly metric: ComparedMetric;
  readonly folds: number;
  readonly warn: (warning: string) => void;
}

const otherHeadWarning =
  'these scores are for the default linear probe, but this job trains its head differently, so `thaw run` may score lower';

async function measure(
  world: World,
  { source, take }: OpenedCandidate,
  options: MeasureOptions,
): Promise<MeasuredModel> {
  const { metric, folds, foldOf, ending, warn } = options;
  const prepared = await take();
  const { job, graph, manifest, plan } = prepared;
  for (const warning of plan.warnings ?? []) warn(warning);
  if (!standardizationOf(graph)) warn(otherHeadWarning);
  const extracted = await trialFeatures(world, source, prepared, options);
  const badSamples = foldOf.size - extracted.samples.length;
  const found = badSamplesText(extracted, { badSamples, noun: modalityOf(job.task).noun });
  if (new Set(extracted.samples.map(({ fold }) => fold)).size < folds) {
    const expected = 'expected readable samples in every fold; `thaw data check` lists the bad ones';
    throw new ThawError('DataInvalid', `spec.data.source: ${found}; ${expected}`);
  }
  if (badSamples > 0) warn(`${found}; they are skipped, and \`thaw data check\` lists them`);
  const pause = async (): Promise<void> => {
    await turn();
    ending.throwIfAborted();
  };
  const scores = await foldMetrics(extracted.samples, { metric, classes: manifest.classes.length, folds }, pause);
  const parameters = parametersOf(graph.layers.filter((layer) => !layer.path.startsWith('head/')));
  return {
    source,
    figures: scores,
    sampleSeconds: extracted.sampleSeconds,
    parameters,
    computed: extracted.computed,
    badSamples,
  };
}

function badSamplesText(
  { bad }: ExtractedFeatures,
  { badSamples, noun }: { badSamples: number; noun: string },
): string {
  const [first] = bad.toSorted();
  return `${plural(badSamples, noun)} cannot be read${first === undefined ? '' : ` (${first})`}`;
}
