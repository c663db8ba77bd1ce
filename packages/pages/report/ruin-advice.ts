// Advice after a stage has ruined the model. More epochs would repeat the damage, so this precedes all other advice. Pure.

import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { mainMetric, metricText } from '@thaw/results/metric-text.ts';
import type { Advice, StageReport } from '@thaw/results/report.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';

/** Names the first stage that has ruined the model, unless a later one has repaired it. */
export function ruinAdvice(job: ResolvedJob, reports: readonly StageReport[], hasPreset: boolean): Advice | null {
  const kept = reports.filter(({ rolledBack }) => rolledBack === undefined);
  const resultOf = (report?: StageReport) =>
    report === kept.at(-1) && job.output.weights === 'last' ? report?.history.at(-1)?.validation : bestOf(report);
  for (const [position, report] of kept.entries()) {
    const index = reports.indexOf(report);
    const stage = job.stages[index];
    const before = report.start ?? bestOf(kept[position - 1]);
    const drop = dropText(before, resultOf(report));
    if (!stage || !drop || !dropText(before, resultOf(kept.at(-1)))) continue;
    const found = `stage "${report.name}" ruined the model at a learning rate of ${usedRate(stage, report)}: ${drop}`;
    if (hasPreset) return { reason: `${found}; lower the learning rate` };
    return {
      reason: `${found}; lower its learning rate, and roll it back if it still does harm`,
      set: [lowerRateSetting(stage, report, index), `train.schedule.stages[${index}].onWorse=rollback`],
    };
  }
  return null;
}

/** Explains a last stage whose damage was undone. One with fresh augmentation has advice of its own. */
export function undoneRuinAdvice(job: ResolvedJob, reports: readonly StageReport[], hasPreset: boolean): Advice | null {
  const index = reports.findLastIndex(({ rolledBack }) => rolledBack === undefined) + 1;
  const [stage, report] = [job.stages[index], reports[index]];
  const drop = dropText(report?.start ?? bestOf(reports[index - 1]), bestOf(report));
  if (!stage || !report || !drop || stage.views === 'fresh') return null;
  const found = `stage "${report.name}" was rolled back because ${drop}`;
  return {
    reason: `${found}; lower its learning rate of ${usedRate(stage, report)}`,
    ...(!hasPreset && { set: [lowerRateSetting(stage, report, index)] }),
  };
}

/** Above this rate, an adaptive optimizer destroys pretrained features within a few steps. */
const ruinousRate = 3e-3;

/** For a failed run in which no earlier stage shows what the pretrained layers were worth. */
export function highRateAdvice(stage: ResolvedStage, report: StageReport): Advice | null {
  const rate = usedRate(stage, report);
  const unfreezes = stage.select.some((pattern) => !pattern.startsWith('head/'));
  if (!unfreezes || !isAdaptive(stage) || rate < ruinousRate) return null;
  const found = `stage "${report.name}" has probably ruined the pretrained layers at a learning rate of ${rate}`;
  return { reason: `${found}; try ${lowerRate(stage, report)}, after a head stage` };
}

/** The peak learning rate of a stage's last attempt. */
export function usedRate(stage: ResolvedStage, { restarts }: StageReport): number {
  return Math.min(stage.learningRate, restarts?.at(-1)?.nextLearningRate ?? Number.POSITIVE_INFINITY);
}

function isAdaptive({ optimizer }: ResolvedStage): boolean {
  return optimizer.kind !== 'sgd' && optimizer.kind !== 'momentum';
}

/** A tenth of an absurd rate would ruin the model again. */
function lowerRate(stage: ResolvedStage, report: StageReport): number {
  return Number(Math.min(usedRate(stage, report) / 10, isAdaptive(stage) ? 1e-4 : 1e-2).toPrecision(2));
}

function lowerRateSetting(stage: ResolvedStage, report: StageReport, index: number): string {
  return `train.schedule.stages[${index}].learningRate=${lowerRate(stage, report)}`;
}

function bestOf(report?: StageReport): Metrics | null | undefined {
  return report?.history.find(({ epoch }) => epoch === report.best.epoch)?.validation;
}

/** Relative changes of the main metric. The smaller one counts only if the loss has risen too. */
const dropMin = { alone: 0.25, withLoss: 0.05 };
const lossRiseMin = 1.2;

/** Describes a drop that is too large for noise; null if there is none. */
function dropText(before: Metrics | null | undefined, after: Metrics | null | undefined): string | null {
  if (!before || !after) return null;
  const { name, title } = mainMetric(before) ?? { name: 'loss', title: 'loss' };
  const [from, to] = [before[name], after[name]];
  if (from === undefined || to === undefined) return null;
  const drop = (isLowerBetter(name) ? to - from : from - to) / Math.max(Math.abs(from), 1e-9);
  if (drop < (after.loss >= lossRiseMin * before.loss ? dropMin.withLoss : dropMin.alone)) return null;
  return `the validation ${title} went from ${metricText(name, from)} to ${metricText(name, to)}`;
}
