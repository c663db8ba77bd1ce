// Builds report.json from the job's state alone. Pure.

import type { Column } from '@thaw/common/data/columns.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import { version } from '@thaw/common/system/version.ts';
import { groupedText } from '@thaw/common/text/number-text.ts';
import { fallbackWarning } from '@thaw/job/compilation.ts';
import { describedSamples } from '@thaw/job/job-plan.ts';
import type { CalibratedReport, PreviousTaskReport, Report, StageReport, TestReport } from '@thaw/results/report.ts';
import { type TestedFold, testedFoldVersion } from '@thaw/results/tested-fold.ts';
import { calibrationMetrics, calibrationOf } from '@thaw/tasks/objectives/classification/calibration-and-mistakes.ts';
import { uncertaintyOf } from '@thaw/tasks/objectives/confidence-intervals.ts';
import { evaluatedModel } from '../core/stages/evaluated-model.ts';
import { noFeatureGain } from '../core/stages/feature-gain.ts';
import { servingOf } from '../core/state/accepted-stages.ts';
import { rankingOf } from '../core/state/ranking.ts';
import type { StageRecord } from '../core/state/stage-record.ts';
import type { JobState } from '../core/state/state.ts';
import { stageGain } from './stage-gain.ts';

export interface ReportFacts
  extends Pick<Report, 'weightsDigest' | 'dataDigest' | 'modelDigest' | 'pretrained' | 'seed' | 'loss'>,
    Pick<Report, 'nearDuplicates' | 'missingSamples' | 'completions'> {
  /** Ids of the test set's samples, by their row. */
  readonly testIds: Column<string>;
  /** The encoded annotations of the test set's samples, by row. */
  readonly testRegions?: Column<Uint8Array>;
  /** The keypoint definition, for pose models. */
  readonly skeleton?: Skeleton | undefined;
  readonly classes: readonly string[];
  /** Number of samples per class, by split. */
  readonly classSamples?: Readonly<Record<SplitName, readonly number[]>>;
  /** When the job ended, in Unix milliseconds. */
  readonly endedAt: number;
}

export function buildReport(state: JobState, facts: ReportFacts): Report {
  const { plan, engine, generation, stages } = state;
  invariant(engine !== null && generation !== null, 'a finished job has an engine and a generation');
  const {
    endedAt,
    testIds: _ids,
    testRegions: _regions,
    skeleton: _skeleton,
    classes: _classes,
    classSamples: _samples,
    ...digestsAndSeed
  } = facts;
  const [ranking, serving] = [rankingOf(state), servingOf(state)];
  const fallback = state.compilation && fallbackWarning(state.compilation);
  const warnings = [...(plan.warnings ?? []), ...(fallback ? [fallback] : []), ...partialHeadWarnings(state)];
  return {
    version: 1,
    thawVersion: version,
    task: plan.task,
    name: plan.name,
    uid: state.uid,
    jobDigest: plan.jobDigest,
    ...digestsAndSeed,
    engineClass: engine.engineClass,
    probeDigest: engine.probeDigest,
    ...(state.engineChange && { engineChange: state.engineChange }),
    ...(plan.corrections && { corrections: plan.corrections }),
    ...(state.compilation && { compilation: state.compilation }),
    ...(plan.reading && { reading: plan.reading }),
    ...(warnings.length > 0 && { warnings }),
    trainers: generation.members.map(({ name }) => name).sort(),
    shards: plan.shards,
    generations: generation.number,
    steps: state.cursor.step,
    stepsReused: stages.reduce((sum, { reused, steps }) => sum + (reused ? steps : 0), 0),
    ...resumesOf(state),
    seconds: {
      total: (endedAt - state.startedAt) / 1000,
      training: stages.reduce((sum, stage) => sum + (stage.reused ? 0 : stageSeconds(stage)), 0),
    },
    stages: stages.map((stage) => stageReport(state, stage)),
    ...(state.head && { head: state.head }),
    ...(ranking && { ranking }),
    test: testReport(state, facts),
    ...(state.baseline && { baseline: state.baseline.test }),
    ...(serving && { serving }),
    ...previousTaskReport(state),
    samples: plan.samples,
    badSamples: state.badSamples,
    featureCache: state.featureGain ?? noFeatureGain,
  };
}

/** `--finish` trains nothing more, so it can export a head that has seen only a part of the data. */
function partialHeadWarnings({ plan, test }: JobState): string[] {
  const limit = test && plan.stages[test.stage]?.sampleLimit;
  if (!limit) return [];
  const part = `${groupedText(limit.train)} of ${groupedText(plan.samples.train)} training samples`;
  return [`the run was finished early, so the exported head was trained on only ${part}`];
}

function resumesOf({ resumed: { times, stepsRedone } }: JobState): Pick<Report, 'resumes'> {
  return times > 0 ? { resumes: { times, stepsRedone } } : {};
}

function previousTaskReport({ previousTask, plan, stages, test }: JobState): { readonly oldTask?: PreviousTaskReport } {
  if (!previousTask || !plan.retention) return {};
  const tested = stages.flatMap(({ epochs }) => epochs).find(({ epoch }) => epoch === test?.epoch);
  const { maxDrop, onExceed } = plan.retention;
  return { oldTask: { before: previousTask, after: tested?.retention ?? null, maxDrop, onExceed } };
}

function stageReport(state: JobState, stage: StageRecord): StageReport {
  const { epochs, best, reused, endedAt, rolledBack, restarts, start } = stage;
  const bestEpoch = epochs.find(({ epoch }) => epoch === best?.epoch);
  const { name = '', metric = 'loss' } = state.plan.stages[stage.stage] ?? {};
  const gain = stageGain(state, stage);
  return {
    name,
    ...describedSamples(state.plan, state.plan.stages[stage.stage]),
    steps: stage.steps,
    epochs: stage.epochsDone,
    ended: stage.ended ?? '',
    ...(rolledBack && { rolledBack }),
    ...(restarts && { restarts }),
    ...(start && { start }),
    seconds: stageSeconds(stage),
    reused: reused && { ...reused, trainedAt: new Date(endedAt ?? 0).toISOString() },
    best: { epoch: best?.epoch ?? 0, metric, value: best?.value ?? 0 },
    validation: bestEpoch?.validation ?? null,
    ...(gain && { gain }),
    history: epochs,
  };
}

function stageSeconds({ startedAt, endedAt }: StageRecord): number {
  return ((endedAt ?? startedAt) - startedAt) / 1000;
}

function testReport(state: JobState, facts: ReportFacts): TestReport {
  const { testIds: ids, testRegions: regions, classes: names, classSamples: samples, skeleton } = facts;
  const { test, pending, plan, thresholds, confidenceThreshold } = state;
  const { testSums: sums } = pending;
  invariant(test !== null && sums !== null, 'the test set was evaluated');
  const { stage: _, crossEntropy: _entropy, completions: _completions, ...metrics } = test;
  if (plan.lacksSamples) return { ...metrics, worstMistakes: [] };
  const { objective, ...model } = evaluatedModel(plan, 'test');
  const tested = {
    ...model,
    names,
    ids,
    thresholds,
    confidenceThreshold,
    skeleton,
    ...(regions && { regions }),
    ...(samples && { samples }),
  };
  const uncertainty = uncertaintyOf(objective, sums, tested);
  const trivialBaseline = sums.count > 0 ? objective.evaluation.trivialBaseline?.(sums, tested) : undefined;
  const chanceLoss = objective.evaluation.chanceLoss?.(facts.loss, model);
  return {
    ...metrics,
    ...(uncertainty && { uncertainty }),
    ...(trivialBaseline && { trivialBaseline }),
    ...(chanceLoss !== undefined && { chanceLoss }),
    ...objective.evaluation.details(sums, tested),
    ...calibratedReport(state),
  };
}

/** The test totals of one cross-validation fold. `names` are the class names. */
export function testedFold({ plan, pending }: JobState, names: readonly string[]): TestedFold {
  const { objective: _objective, ...model } = evaluatedModel(plan, 'test');
  invariant(pending.testSums !== null, 'the test set was evaluated');
  const { task } = plan;
  const { jackknife: _jackknife, ...sums } = pending.testSums;
  return { version: testedFoldVersion, task, names, ...model, sums: { ...sums, kept: {} } };
}

function calibratedReport({ calibration, test, pending }: JobState): { readonly calibrated?: CalibratedReport } {
  const { testSums: sums } = pending;
  if (calibration === undefined || test?.crossEntropy === undefined || sums === null) return {};
  const tempered = calibrationOf(sums, 'temperedConfidence');
  return {
    calibrated: {
      ...calibration,
      crossEntropyBefore: test.crossEntropy.plain,
      crossEntropyAfter: test.crossEntropy.tempered,
      calibration: tempered,
      errorBefore: calibrationMetrics(calibrationOf(sums, 'confidence')).error,
      errorAfter: calibrationMetrics(tempered).error,
    },
  };
}
