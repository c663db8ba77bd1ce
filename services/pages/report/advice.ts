// Suggests the most promising way to improve a trained model, based on the run's metrics. The first matching rule wins.
// Pure.

import type { ResolvedJob, ResolvedStage } from '@thaw/common/job/resolved-job.ts';
import type { EpochRecord, Metrics } from '@thaw/common/results/measurements.ts';
import { isLowerBetter, mainMetric } from '@thaw/common/results/metric-text.ts';
import type { Advice, Report, StageReport } from '@thaw/common/results/report.ts';
import { modalityOf } from '@thaw/common/tasks.ts';

interface Finished {
  readonly job: ResolvedJob;
  /** Settings of the last stage that was not rolled back. */
  readonly stage: ResolvedStage;
  /** The report of that stage. */
  readonly last: StageReport;
  /** The epoch whose weights were exported. */
  readonly best: EpochRecord;
}

type RunMetrics = Pick<Report, 'stages' | 'samples'> & {
  readonly test?: Pick<Report['test'], 'classes' | 'confusedPairs' | 'accuracy'>;
};

/** Returns advice for a finished job, or null if its metrics suggest none. */
export function adviceFor(job: ResolvedJob, metrics: RunMetrics): Advice | null {
  const { stages, test } = metrics;
  const index = stages.findLastIndex(({ rolledBack }) => rolledBack === undefined);
  const [stage, last] = [job.stages[index], stages[index]];
  const best = last?.history.find(({ epoch }) => epoch === last.best.epoch);
  if (!stage || !last || !best?.validation) return null;
  const finished = { job, stage, last, best };
  return (
    confusedClassesAdvice(test, shareOfWrongLabels) ??
    overfittingAdvice(finished) ??
    moreEpochsAdvice(finished) ??
    unfreezingAdvice(finished, metrics) ??
    confusedClassesAdvice(test, () => 0.25) ??
    fewSamplesAdvice(finished)
  );
}

/** Minimum gap between training and validation accuracy that indicates overfitting. */
const gapMin = 0.1;
/** Training accuracy above which the training set counts as memorized. */
const memorizedAccuracyMin = 0.9;

function overfittingAdvice({ job, best }: Finished): Advice | null {
  const { accuracy = 0, validation } = best;
  const validationAccuracy = validation?.accuracy ?? 1;
  const count = validation?.count ?? 1;
  const gap = accuracy - validationAccuracy;
  // Allow two standard errors, because accuracy is noisy on few samples.
  const noiseMargin = 2 * Math.sqrt((validationAccuracy * (1 - validationAccuracy)) / count);
  if (accuracy < memorizedAccuracyMin || gap < Math.max(gapMin, noiseMargin)) return null;
  const points = Math.round(100 * gap);
  const reason = `the model is overfitting: training accuracy is ${points} points above validation accuracy`;
  const isAugmented = job.data.augment.length > 0 || !('flip' in modalityOf(job.task).fields.augment);
  return isAugmented
    ? { reason: `${reason}; more training data would help most` }
    : { reason, set: ['data.augment=[{crop: {}}, {flip: {}}]'] };
}

/** Minimum relative loss improvement in the last epoch for more epochs to be worthwhile. */
const gainMin = 0.03;

function moreEpochsAdvice({ job, stage, last, best }: Finished): Advice | null {
  const before = last.history.at(-2);
  const isLast = best.epoch === last.history.at(-1)?.epoch && stage.length.kind === 'epochs';
  if (!isLast || !before?.validation || last.epochs < (stage.length.kind === 'epochs' ? stage.length.epochs : 0))
    return null;
  const [loss, earlier] = [best.validation?.loss ?? 0, before.validation.loss];
  if ((earlier - loss) / Math.max(earlier, 1e-9) < gainMin) return null;
  const epochs = 2 * last.epochs;
  const reason = 'the validation loss was still falling in the last epoch';
  const index = job.stages.indexOf(stage);
  return {
    reason,
    set: [job.stages.length === 1 ? `epochs=${epochs}` : `train.schedule.stages[${index}].epochs=${epochs}`],
  };
}

/**
 * Up to this many training texts, full fine-tuning takes only minutes. It is preferred to unfreezing the last blocks,
 * whose stages a small validation set stops early by chance.
 */
const fewTexts = 1000;
/** Minimum number of held-out samples for a perfect score to be credible. Even then the error rate may be up to 3%. */
const perfectMin = 100;

function unfreezingAdvice({ job, stage, best }: Finished, { test, samples }: RunMetrics): Advice | null {
  const isPerfect = [best.validation, test].every((metrics) => {
    const main = mainMetric(metrics ?? {});
    return main === null || (!isLowerBetter(main.name) && main.value > 0.995);
  });
  // A backbone that processes long videos in windows stays frozen.
  const canUnfreeze = !modalityOf(job.task).windows;
  const isHeadOnly =
    canUnfreeze && job.stages.length === 1 && stage.select.every((pattern) => pattern.startsWith('head/'));
  const { train = 0, validation = 0, test: tested = 0 } = samples;
  const heldOut = validation + tested;
  if (!isHeadOnly || (isPerfect && heldOut >= perfectMin)) return null;
  const doubt = isPerfect ? `a perfect score on ${heldOut} held-out samples may be chance: ` : '';
  const reason = `${doubt}only the head was trained;`;
  return modalityOf(job.task).canBeInline && train <= fewTexts
    ? {
        reason: `${reason} with so few texts, try fine-tuning all layers`,
        set: ['train.schedule={preset: lp-ft, epochs: 4}'],
      }
    : { reason: `${reason} try unfreezing the last blocks`, set: ['train.schedule={preset: last-blocks}'] };
}

/** Minimum number of confusions between two classes that is unlikely to be chance. */
const confusionsMin = 4;

/** Share of all errors, eight times the chance level, above which label errors are the likeliest cause. */
function shareOfWrongLabels(classes: number): number {
  return Math.max(0.3, 16 / (classes * (classes - 1)));
}

/**
 * Reports the most confused pair of classes, unless there are only two classes. `shareMin` returns the share of all
 * errors that the pair must reach, given the number of classes.
 */
function confusedClassesAdvice(
  { classes = [], confusedPairs = [] }: RunMetrics['test'] = {},
  shareMin: (classes: number) => number,
): Advice | null {
  if (classes.length < 3) return null;
  const total = confusedPairs.reduce((sum, { count }) => sum + count, 0);
  const confusionsByPair = new Map<string, number>();
  for (const { truth, prediction, count } of confusedPairs) {
    const pair = [truth, prediction]
      .sort()
      .map((name) => JSON.stringify(name))
      .join(' and ');
    confusionsByPair.set(pair, (confusionsByPair.get(pair) ?? 0) + count);
  }
  const [[pair, count] = ['', 0]] = [...confusionsByPair].sort(([, one], [, other]) => other - one);
  if (count < confusionsMin || count < shareMin(classes.length) * total) return null;
  const reason = `${count} of ${total} test errors confuse ${pair} (see the report)`;
  return { reason: `${reason}; check for wrong labels, and add samples of both classes` };
}

/** Below this many validation samples, metrics vary by several points between random splits. */
const validationFew = 30;

function fewSamplesAdvice({ best }: Finished): Advice | null {
  const { accuracy = 1, count = validationFew } = best.validation as Metrics;
  if (accuracy > 0.995 || count >= validationFew) return null;
  return {
    reason: `only ${count} validation samples select the best epoch, so the choice is noisy; more samples would help most`,
  };
}
