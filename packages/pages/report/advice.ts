// Suggests the most promising way to improve a trained model, based on the run's metrics. The first matching rule wins.
// Pure.

import { mirroredClasses } from '@thaw/common/labels/mirrored-classes.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { mainMetric, metricText } from '@thaw/results/metric-text.ts';
import type { Advice, Report, StageReport } from '@thaw/results/report.ts';
import { isRecipeHead, type ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { EpochRecord, Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { isLowerBetter, modalityOf } from '@thaw/tasks/tasks.ts';
import { highRateAdvice, ruinAdvice, undoneRuinAdvice, usedRate } from './ruin-advice.ts';

interface Finished {
  readonly job: ResolvedJob;
  /** Whether the stages come from a preset. */
  readonly hasPreset: boolean;
  /** Settings of the last stage that was not rolled back. */
  readonly stage: ResolvedStage;
  /** The report of that stage. */
  readonly last: StageReport;
  /** The epoch whose weights were exported. */
  readonly best: EpochRecord;
  readonly classes: readonly string[];
}

type RunMetrics = Pick<Report, 'stages' | 'samples' | 'concerns'> & {
  readonly test?: Pick<Report['test'], 'classes' | 'confusedPairs' | 'accuracy'>;
  /** The dataset's class or tag names, for any task. */
  readonly classes?: readonly string[];
};

/** Returns advice for a finished job, or null if its metrics suggest none. */
export function adviceFor(job: ResolvedJob, metrics: RunMetrics, hasPreset = false): Advice | null {
  const { stages, test } = metrics;
  const index = stages.findLastIndex(({ rolledBack }) => rolledBack === undefined);
  const [stage, last] = [job.stages[index], stages[index]];
  const best = last?.history.find(({ epoch }) => epoch === last.best.epoch);
  if (!stage || !last || !best?.validation) return null;
  const finished = { job, hasPreset, stage, last, best, classes: metrics.classes ?? [] };
  const ruin = ruinAdvice(job, stages, hasPreset);
  if (ruin) return ruin;
  if (metrics.concerns?.some(({ kind }) => kind === 'noBetterThanBaseline' || kind === 'lossWorseThanChance'))
    return failureAdvice(finished, metrics);
  return (
    (isPerfectScore(best.validation) ? null : undoneRuinAdvice(job, stages, hasPreset)) ??
    confusedClassesAdvice(test, shareOfWrongLabels) ??
    convergenceAdvice(finished) ??
    rollbackAdvice(finished, metrics) ??
    overfittingAdvice(finished) ??
    moreEpochsAdvice(finished) ??
    unfreezingAdvice(finished, metrics) ??
    confusedClassesAdvice(test, () => 0.25) ??
    fewSamplesAdvice(finished)
  );
}

/** Names the likeliest cause of a result that is no better than a trivial baseline or than chance. */
function failureAdvice(finished: Finished, metrics: RunMetrics): Advice {
  const isOnlyLoss = metrics.concerns?.every(
    ({ kind }) => kind === 'lossWorseThanChance' || kind === 'leakyOfficialSplit',
  );
  if (isOnlyLoss) {
    const reason = 'the model is overconfident in its errors; check the worst mistakes for wrong labels';
    const { train, output } = finished.job;
    const canCalibrate = train.loss.kind === 'crossEntropy' && output.calibrate === 'none';
    return canCalibrate ? { reason: `${reason}, and calibrate it`, set: ['output.calibrate=temperature'] } : { reason };
  }
  return (
    divergenceAdvice(finished) ??
    (hasMemorized(finished) ? null : highRateAdvice(finished.stage, finished.last)) ??
    undoneRuinAdvice(finished.job, metrics.stages, finished.hasPreset) ??
    fewStepsAdvice(finished) ??
    convergenceAdvice(finished) ??
    moreEpochsAdvice(finished) ??
    weakFeaturesAdvice(finished)
  );
}

/** The factor by which the training loss must rise to rule out noise. */
const riseMin = 1.2;

function divergenceAdvice({ stage, last }: Finished): Advice | null {
  const { history } = last;
  const [first = 0, final = 0] = [history[0]?.loss, history.at(-1)?.loss];
  if (final <= riseMin * first) return null;
  const found = `the training loss rose from ${metricText('loss', first)} to ${metricText('loss', final)}`;
  return { reason: `training diverged: ${found}; try a tenth of the learning rate ${usedRate(stage, last)}` };
}

/** A run with fewer steps has rarely fitted a new head. */
const stepsFew = 100;

function fewStepsAdvice(finished: Finished): Advice | null {
  const { steps, epochs } = finished.last;
  if (steps >= stepsFew || hasMemorized(finished)) return null;
  return {
    reason: `too few steps: stage "${finished.last.name}" updated the weights only ${plural(steps, 'time')}`,
    ...withEpochs(finished, Math.ceil((3 * stepsFew * epochs) / Math.max(1, steps))),
  };
}

function hasMemorized({ last }: Finished): boolean {
  return (last.history.at(-1)?.accuracy ?? 0) >= memorizedAccuracyMin;
}

/** Minimum number of epochs for a trend. */
const trendEpochsMin = 8;
/** Minimum relative fall of both losses over a stage's second half. A decaying learning rate flattens the very end. */
const trendGainMin = 0.1;
/** Above this training accuracy, a falling loss only reflects growing confidence. */
const fittedAccuracy = 0.98;

function convergenceAdvice(finished: Finished): Advice | null {
  const {
    last: { history },
    best,
  } = finished;
  const middle = history[history.length >> 1];
  const isLate = history.indexOf(best) + 1 >= 0.9 * history.length;
  if (history.length < trendEpochsMin || !isLate || !middle?.validation || !best.validation) return null;
  const gain = 1 - best.validation.loss / middle.validation.loss;
  const isFalling = Math.min(gain, 1 - best.loss / middle.loss) >= trendGainMin;
  if (!isFalling || (best.accuracy ?? 0) > fittedAccuracy || isPerfectScore(best.validation)) return null;
  return {
    reason: `training has not converged: the validation loss fell by another ${Math.round(100 * gain)} % in the second half`,
    ...withEpochs(finished, 3 * history.length),
  };
}

function withEpochs({ job, hasPreset, stage }: Finished, epochs: number): Pick<Advice, 'set'> {
  const index = job.stages.indexOf(stage);
  if (stage.length.kind !== 'epochs' || isRecipeHead(job.stages, index)) return {};
  const field = hasPreset || job.stages.length === 1 ? 'epochs' : `train.schedule.stages[${index}].epochs`;
  return { set: [`${field}=${epochs}`] };
}

function weakFeaturesAdvice(finished: Finished): Advice {
  const found = hasMemorized(finished)
    ? 'the model fits the training set but does not generalize'
    : 'more training no longer helps';
  const cause = trainsOnlyHead(finished.stage)
    ? 'the frozen features are probably too weak for this task'
    : 'the data probably has too little signal';
  return { reason: `${found}, so ${cause}; check the labels, add samples, or try another pretrained model` };
}

function trainsOnlyHead({ select }: ResolvedStage): boolean {
  return select.every((pattern) => pattern.startsWith('head/'));
}

/** Explains the first of the final stages that were rolled back, or the one that a fallback has replaced. */
function rollbackAdvice({ job, stage, last, best, classes }: Finished, { stages }: RunMetrics): Advice | null {
  const undone = stages[stages.lastIndexOf(last) + (stage.isFallback ? -1 : 1)];
  if (!undone || isPerfectScore(best.validation)) return null;
  const found = `stage "${undone.name}" was rolled back because it`;
  if (undone.rolledBack?.drop !== undefined)
    return { reason: `${found} forgot the previous task; lower its learning rate or unfreeze fewer layers` };
  // Fresh augmentation raises the training loss, so the two stages' losses cannot be compared.
  if (job.stages.some(({ views }) => views === 'fresh'))
    return {
      reason: `${found} did not improve on the head, which alone is much faster`,
      set: ['train.schedule={preset: linear-probe}'],
    };
  if ((undone.history.at(-1)?.loss ?? 0) >= best.loss)
    return { reason: `${found} raised even the training loss; lower its learning rate` };
  return regularizingAdvice(job, classes, `${found} overfitted: only the training loss improved`);
}

function regularizingAdvice(job: ResolvedJob, classes: readonly string[], reason: string): Advice {
  const isAugmented = job.data.augment.length > 0 || !('flip' in modalityOf(job.task).fields.augment);
  return isAugmented
    ? { reason: `${reason}; more training data or another pretrained model would help most` }
    : { reason, set: [`data.augment=${safeAugmentations(job, classes)}`] };
}

/** A flip reverses the direction of motion, which can decide a video's class even if no class name shows it. */
function safeAugmentations({ task }: ResolvedJob, classes: readonly string[]): string {
  const canFlip = !modalityOf(task).hasTimeRanges && mirroredClasses(classes, 'horizontal').length === 0;
  return canFlip ? '[{crop: {}}, {flip: {}}]' : '[{crop: {}}]';
}

function isPerfectScore(metrics: object | null | undefined): boolean {
  const main = mainMetric(metrics ?? {});
  return main === null || (!isLowerBetter(main.name) && main.value > 0.995);
}

/** Minimum gap between training and validation accuracy that indicates overfitting. */
const gapMin = 0.1;
/** Training accuracy above which the training set counts as memorized. */
const memorizedAccuracyMin = 0.9;

function overfittingAdvice({ job, best, classes }: Finished): Advice | null {
  const { accuracy = 0, validation } = best;
  const validationAccuracy = validation?.accuracy ?? 1;
  const count = validation?.count ?? 1;
  const gap = accuracy - validationAccuracy;
  // Allow two standard errors, because accuracy is noisy on few samples.
  const noiseMargin = 2 * Math.sqrt((validationAccuracy * (1 - validationAccuracy)) / count);
  if (accuracy < memorizedAccuracyMin || gap < Math.max(gapMin, noiseMargin)) return null;
  const points = Math.round(100 * gap);
  const reason = `the model is overfitting: training accuracy is ${points} points above validation accuracy`;
  return regularizingAdvice(job, classes, reason);
}

/** Minimum relative loss improvement in the last epoch for more epochs to be worthwhile. */
const gainMin = 0.03;

function moreEpochsAdvice(finished: Finished): Advice | null {
  const { stage, last, best } = finished;
  const before = last.history.at(-2);
  const isLast = best.epoch === last.history.at(-1)?.epoch && stage.length.kind === 'epochs';
  if (!isLast || !before?.validation || last.epochs < (stage.length.kind === 'epochs' ? stage.length.epochs : 0))
    return null;
  const [loss, earlier] = [best.validation?.loss ?? 0, before.validation.loss];
  if ((earlier - loss) / Math.max(earlier, 1e-9) < gainMin) return null;
  return {
    reason: 'the validation loss was still falling in the last epoch',
    ...withEpochs(finished, 2 * last.epochs),
  };
}

/**
 * Up to this many training texts, full fine-tuning takes only minutes. It is preferred to unfreezing the last blocks,
 * whose stages a small validation set stops early by chance.
 */
const fewTexts = 1000;
/** Minimum number of held-out samples for a perfect score to be credible. Even then the error rate may be up to 3%. */
const perfectMin = 100;

function unfreezingAdvice({ job, hasPreset, best }: Finished, { test, samples }: RunMetrics): Advice | null {
  const isPerfect = [best.validation, test].every(isPerfectScore);
  // A backbone that processes long videos in windows stays frozen.
  const canUnfreeze = !modalityOf(job.task).windows;
  const isHeadOnly = canUnfreeze && (hasPreset || job.stages.length === 1) && job.stages.every(trainsOnlyHead);
  const { train = 0, validation = 0, test: tested = 0 } = samples;
  const heldOut = validation + tested;
  if (!isHeadOnly || (isPerfect && heldOut >= perfectMin)) return null;
  const doubt = isPerfect ? `a perfect score on ${heldOut} held-out samples may be chance: ` : '';
  const reason = `${doubt}only the head was trained;`;
  if (job.model.search) return { reason: `${reason} try LoRA after it`, set: ['train.schedule={preset: lp-lora}'] };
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
