// Compares pretrained models on a job's data, excluding the test set. Evaluates each model's frozen features with a
// linear probe on the same cross-validation folds.

import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ParsedJob, parseJobFile } from '@thaw/common/job/parse.ts';
import { parametersOf } from '@thaw/common/model/weights/parameters.ts';
import { metricText, metricTitle } from '@thaw/common/results/metric-text.ts';
import { spreadOf } from '@thaw/common/sweep/tested-figures.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { taskNames } from '@thaw/common/task-names.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { findSamples } from '@thaw/datasets/index-data-set.ts';
import { type ChoosingFolds, choosingFolds, type FoldWishes } from '@thaw/datasets/splits/choosing-folds.ts';
import { dataPlace, placed } from '@thaw/plan/job-places.ts';
import { readJobText } from '../arguments/options.ts';
import { progressLine } from '../inference/progress-line.ts';
import { needEngine } from '../processes/needed-parts.ts';
import { sayFetching } from '../view/download-progress.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { candidatesFor, usualComparison } from './candidates.ts';
import type { Comparison } from './comparison-text.ts';
import { type ComparedMetric, comparedMetric, foldFigures } from './fold-figures.ts';
import { type OpenedCandidate, ofNetwork, openCandidates } from './open-candidates.ts';
import { type MeasuredNetwork, ranked } from './ranking.ts';
import { type Seeing, type SeenSamples, seeSamples } from './see-samples.ts';

export interface CompareWishes extends Pick<Seeing, 'processesMax' | 'ending'> {
  readonly sources: readonly string[];
  readonly set: readonly string[];
  readonly folds: number;
  /** Maximum number of samples. The default depends on the modality. */
  readonly samplesMax?: number | undefined;
}

/** Compares the models. `job` is the job file's path as typed. Throws a ThawError with the location of the problem. */
export async function compareNetworks(world: World, job: string, wishes: CompareWishes): Promise<Comparison> {
  const text = await readJobText(path.resolve(world.cwd, job));
  const parsed = parseJobFile(text, job, wishes.set);
  const { task } = parsed.job.spec;
  const metric = requireMetric(parsed);
  const { sources: typed, set, folds, samplesMax = usualComparison(task).samplesMax } = wishes;
  const candidates = candidatesFor(parsed, { typed, set, cwd: world.cwd });
  const { foldOf, available, groups } = await foldsOfJob(world, parsed, { folds, samplesMax });
  const warned = new Set<string>();
  const warn = (warning: string): void => {
    if (!warned.has(warning)) writeText(world.stderr, `warning: ${warning}\n`);
    warned.add(warning);
  };
  const measured: MeasuredNetwork[] = [];
  for (const candidate of await openCandidates(world, job, candidates)) {
    const { source } = candidate;
    const network = await ofNetwork(source, () => measure(world, candidate, { ...wishes, foldOf, metric, warn }));
    measured.push(network);
    const figure = `${metricTitle(metric)} ${metricText(metric, spreadOf(network.figures).mean)}`;
    writeText(world.stderr, `${measured.length} of ${candidates.length}: ${source}, ${figure}\n`);
  }
  const { networks, recommended } = ranked(measured, metric);
  const fields = candidates.find(({ source }) => source === recommended)?.set ?? [];
  const words = ['run', job, ...fields.flatMap((field) => ['--set', field])];
  const command = [world.command, ...words.map((word) => (word === '--set' ? word : shellWord(word)))].join(' ');
  const { name } = parsed.job.metadata;
  return { name, task, metric, folds, samples: foldOf.size, available, groups, networks, recommended, command };
}

function requireMetric({ job: { spec }, where }: ParsedJob): ComparedMetric {
  const metric = comparedMetric(spec);
  if (metric !== null) return metric;
  const known = taskNames.filter((task) => comparedMetric({ ...spec, task }) !== null).join(', ');
  const expected = `expected one of ${known}; a sweep over model.source compares models on any task`;
  throw new ThawError('NotSupported', `${where(['spec', 'task'])}: found ${spec.task}; ${expected}`);
}

function foldsOfJob(world: World, parsed: ParsedJob, wishes: FoldWishes): Promise<ChoosingFolds> {
  const { cwd, cacheDirectory, s3 } = world;
  const baseDirectory = path.dirname(path.resolve(cwd, parsed.fileName));
  const spec = dataSpecOf(parsed.job.spec);
  const deal = async (): Promise<ChoosingFolds> => {
    const { listed } = await findSamples(spec, { baseDirectory, cacheDirectory, s3, fetching: sayFetching(world) });
    return choosingFolds(listed, spec, wishes);
  };
  return placed(parsed, deal, dataPlace);
}

interface Measuring extends Omit<Seeing, 'progress'> {
  readonly metric: ComparedMetric;
  readonly folds: number;
  readonly warn: (warning: string) => void;
}

async function measure(world: World, { source, take }: OpenedCandidate, how: Measuring): Promise<MeasuredNetwork> {
  const { metric, folds, foldOf, ending, warn } = how;
  const prepared = await take();
  const { job, graph, manifest, plan } = prepared;
  for (const warning of plan.warnings ?? []) warn(warning);
  await needEngine(job.trainers, world.env);
  ending.throwIfAborted();
  const line = progressLine(world.stderr, systemClock);
  const progress = (done: number, total: number): void => line.show(`${source}:`, done, total);
  const seen = await seeSamples(world, prepared, { ...how, progress }).finally(() => line.clear());
  const badSamples = foldOf.size - seen.samples.length;
  const found = badWords(seen, { badSamples, noun: modalityOf(job.task).noun });
  if (new Set(seen.samples.map(({ fold }) => fold)).size < folds) {
    const expected = 'expected readable samples in every fold; `thaw data check` lists the bad ones';
    throw new ThawError('DataInvalid', `spec.data.source: ${found}; ${expected}`);
  }
  if (badSamples > 0) warn(`${found}; they are skipped, and \`thaw data check\` lists them`);
  const pause = async (): Promise<void> => {
    await turn();
    ending.throwIfAborted();
  };
  const figures = await foldFigures(seen.samples, { metric, classes: manifest.classes.length, folds }, pause);
  const parameters = parametersOf(graph.layers.filter((layer) => !layer.path.startsWith('head/')));
  return { source, figures, sampleSeconds: seen.sampleSeconds, parameters, computed: seen.computed, badSamples };
}

function badWords({ bad }: SeenSamples, { badSamples, noun }: { badSamples: number; noun: string }): string {
  const [first] = bad.toSorted();
  return `${plural(badSamples, noun)} cannot be read${first === undefined ? '' : ` (${first})`}`;
}
