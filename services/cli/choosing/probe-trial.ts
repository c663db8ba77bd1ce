// Compares two frozen backbones by a cross-validated linear probe on a few samples. The features go through the job's own
// feature cache, so training reuses those of the chosen backbone.

import { isWithin, parseJobFile } from '@thaw/common/job/parse.ts';
import { setField } from '@thaw/common/job/set-fields.ts';
import type { StatedSampling } from '@thaw/common/modalities/clips/settings.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { labelRulesOf, modalityOf } from '@thaw/common/tasks.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { prepareFile } from '../commands/prepare-file.ts';
import { foldsOfJob } from '../comparing/compare-models.ts';
import { extractFeatures } from '../comparing/extract-features.ts';
import { progressLine } from '../inference/progress-line.ts';
import { ensureEngine } from '../processes/ensure-components.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import type { ModelTrial, NewJob, TrialResult } from './model-trial.ts';
import { probeOf } from './probe-scores.ts';

/**
 * The lead that the alternative needs. A smaller one is within the noise of so few samples, and the defaults are better
 * where a probe cannot show it: V-JEPA 2 on new scenes, and a CNN's feature pyramid on thin structures.
 */
const leadMin = 0.05;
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
  const scoreOf = async (prepared: PreparedJob): Promise<number> => {
    await ensureEngine(prepared.job.trainers, world.env);
    const line = progressLine(world.stderr, systemClock);
    const progress = (done: number, total: number): void => line.show(`${prepared.job.model.source}:`, done, total);
    const options = { foldOf, points: probe.points, progress, ending: new AbortController().signal };
    const { samples } = await extractFeatures(world, prepared, options).finally(() => line.clear());
    return probe.score(samples, prepared.manifest);
  };
  const [usualScore, otherScore] = [await scoreOf(usual), await scoreOf(other)];
  const percent = (score: number): string => `${Math.round(100 * score)}%`;
  const scores = `${percent(otherScore)} with ${alternative} and ${percent(usualScore)} with ${guessed.model}`;
  const isBetter = otherScore - usualScore > leadMin;
  const tie = !isBetter && otherScore > usualScore ? `; a lead of up to ${100 * leadMin} points may be chance` : '';
  return { finding: `a linear probe's ${probe.metric} on ${counted} is ${scores}${tie}`, isBetter };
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
