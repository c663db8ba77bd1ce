// Compares two frozen backbones by a cross-validated linear probe on a few samples. The features go through the job's own
// feature cache, so training reuses those of the chosen backbone.

import { plural } from '@thaw/common/text/number-text.ts';
import { isWithin, parseJobFile } from '@thaw/job/parse.ts';
import { setField } from '@thaw/job/set-fields.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import { labelRulesOf, modalityOf } from '@thaw/tasks/tasks.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { prepareFile } from '../commands/prepare-file.ts';
import { foldsOfJob, type ModelTrial, type NewJob, type TrialResult, trialFeatures } from './model-trial.ts';
import { probeOf } from './probe-scores.ts';

/**
 * The lead that the alternative needs. A smaller one is within the noise of so few samples, and the defaults are better
 * where a probe cannot show it: V-JEPA 2 on new scenes, and a CNN's feature pyramid on thin structures.
 */
const leadMin = 0.05;
/** From this score on, the default model has nothing to gain. */
const saturatedMin = 0.98;
const folds = 4;
const trainSamplesMin = 16;
/** A trial covers this many of the most frequent classes, so that each has enough samples. */
const classesMax = 12;
const imagesMax = 24;
/** The default backbone encodes this many segments, unless that leaves fewer than the minimum of videos. */
const [segmentsMax, videosMin] = [128, 48];

export function probeTrial(alternative: string): ModelTrial {
  return { alternative, run: (world, job) => compare(world, job, alternative) };
}

async function compare(world: World, job: NewJob, alternative: string): Promise<TrialResult> {
  const { guessed, file, textFor } = job;
  const { noun } = modalityOf(guessed.task);
  if (guessed.trainSamples < trainSamplesMin)
    return { finding: 'the training set is too small to compare backbones', isBetter: false };
  const set = job.set.filter(affectsFeatures);
  const prepare = (model: string) => prepareFile(world, file, { jobText: textFor(model), set });
  const [usual, other] = [await prepare(guessed.model), await prepare(alternative)];
  const parsed = parseJobFile(textFor(guessed.model), file, set);
  const { foldOf } = await foldsOfJob(world, parsed, { folds, samplesMax: samplesMaxOf(usual), classesMax });
  const counted = plural(foldOf.size, noun);
  writeText(world.stderr, `comparing ${guessed.model} with ${alternative} on ${counted}\n`);
  const probe = probeOf(guessed.task);
  const options = { foldOf, points: probe.points, ending: new AbortController().signal };
  const featuresOf = async (prepared: PreparedJob) =>
    (await trialFeatures(world, prepared.job.model.source, prepared, options)).samples;
  const samples = await featuresOf(other);
  const blank = samples.map((sample) => ({ ...sample, features: sample.features.map(() => 0) }));
  const { finding, isBetter } = await verdict({
    other: { model: alternative, score: await probe.score(samples, other.manifest) },
    chance: await probe.score(blank, other.manifest),
    usual: { model: guessed.model, score: async () => probe.score(await featuresOf(usual), usual.manifest) },
  });
  return { finding: `a linear probe's ${probe.metric} on ${counted} is ${finding}`, isBetter };
}

interface Scores {
  readonly other: { readonly model: string; readonly score: number };
  /** The score without features. */
  readonly chance: number;
  /** The default model, which for videos takes far longer than the alternative. */
  readonly usual: { readonly model: string; score(): Promise<number> };
}

/** Scores the default model only if the alternative is neither saturated nor at chance level. */
async function verdict({ other, chance, usual }: Scores): Promise<TrialResult> {
  const percent = (score: number): string => `${Math.round(100 * score)}%`;
  const first = `${percent(other.score)} with ${other.model}`;
  if (other.score - chance <= leadMin) return { finding: `${first}, which is chance level`, isBetter: false };
  if (other.score >= saturatedMin) return { finding: first, isBetter: true };
  const usualScore = await usual.score();
  const isBetter = other.score - usualScore > leadMin;
  const tie = !isBetter && other.score > usualScore ? `; a lead of up to ${100 * leadMin} points may be chance` : '';
  return { finding: `${first} and ${percent(usualScore)} with ${usual.model}${tie}`, isBetter };
}

function samplesMaxOf({ job }: PreparedJob): number {
  const { segments = 1 }: StatedSampling = job.model.preprocessing;
  return labelRulesOf(job.task).region === 'pixels'
    ? imagesMax
    : Math.max(videosMin, Math.floor(segmentsMax / segments));
}

/** Whether a `--set` argument changes the samples or their frozen features. The others could leave no layer frozen. */
function affectsFeatures(argument: string): boolean {
  const { path } = setField(argument);
  const isIn = (...field: string[]): boolean => isWithin(path, ['spec', ...field]);
  const isAugmentation = isIn('data', 'augment') || isIn('data', 'views');
  return (isIn('data') && !isAugmentation) || isIn('model', 'input') || isIn('trainers') || isIn('train', 'seed');
}
