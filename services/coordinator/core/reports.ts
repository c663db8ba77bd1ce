// Cross-checks the members' reports: states must be identical after an epoch, every part of an evaluation must appear
// once, and the storing member must report a digest. Any mismatch fails the job and names the trainer.

import { canonicalJson, type Digest } from '@thaw/common/data/digest.ts';
import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { Ranked__Output } from '@thaw/proto/gen/thaw/v1/Ranked.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { Trained__Output } from '@thaw/proto/gen/thaw/v1/Trained.ts';
import { stopStepOf } from '@thaw/schedule/rounds.ts';
import { type EvaluationSums, partsProblem, sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import type { ClassifierMetrics, EpochRecord, Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { crossEntropies, retentionOf } from '@thaw/tasks/objectives/classification/metrics.ts';
import { bestTemperature } from '@thaw/tasks/objectives/classification/temperature.ts';
import { tunesThresholds } from '@thaw/tasks/tunes-thresholds.ts';
import { describeDivergence } from './checkpoints/divergence.ts';
import { issueDirective } from './membership/directive.ts';
import { fail, failWith } from './membership/failing.ts';
import { onStateTransferred } from './membership/state-transfer.ts';
import { onHalted, onHaltStored } from './pauses/halting.ts';
import { hasStepEnded, onStepEnded } from './pauses/planned-halt.ts';
import { onPrepared } from './pauses/preparation.ts';
import { retainedEpochs } from './stages/epoch-history.ts';
import { evaluatedModel } from './stages/evaluated-model.ts';
import { addFeatureWork, noFeatureGain } from './stages/feature-gain.ts';
import { exceeds, judgeEpoch } from './stages/judge.ts';
import { emptyValidation, leftOutIn, testLeak } from './stages/near-duplicates.ts';
import {
  afterJudgment,
  afterLastStage,
  chooseThresholds,
  continueAfterEpoch,
  continueAfterRanking,
  enterNextStage,
  evaluateEpoch,
  evaluatePreviousTask,
  isBaseline,
  measureSource,
  rollBackStage,
  stagePlan,
  storeState,
  test,
  validateSource,
} from './stages/progression.ts';
import { exportUnlessWorse } from './stages/start-export.ts';
import { onDiverged, onStopped, onStopValidated } from './stages/within-epoch.ts';
import { chosenEpoch } from './state/accepted-stages.ts';
import { unstoredBestEpoch, withStoredBest } from './state/best-epoch.ts';
import { cacheStage } from './state/cached-stage.ts';
import { record } from './state/event-log.ts';
import { type Decision, followedBy } from './state/events.ts';
import type { Generation } from './state/member.ts';
import { allResults, withResult } from './state/pending.ts';
import { normsProblem, rankBlocks } from './state/ranking.ts';
import type { StoredState } from './state/stage-record.ts';
import {
  type Completions,
  currentStage,
  type EvaluatedSplit,
  isTerminal,
  type JobState,
  type Result,
  sourceEpoch,
  type TrainWork,
  type Work,
  withStage,
} from './state/state.ts';

export function onReport(state: JobState, now: number, from: string, report: Report__Output): Decision {
  const { directive, generation, preparation } = state;
  if (report.revision === preparation?.revision && report.prepared) return onPrepared(state, from);
  const current = directive && generation && report.revision === directive.revision && !isTerminal(state);
  const index = generation?.members.findIndex(({ incarnation }) => incarnation === from) ?? -1;
  if (!current || index < 0) return { state, effects: [] };
  const { work } = directive;
  if (work.kind === 'train' && report.stateReceived) return onStateTransferred(state, work.train, from);
  const problem = reportProblem(state, work, index, report);
  if (problem) {
    const trainer = generation.members[index]?.name ?? from;
    return fail(state, now, { code: 'ProtocolViolation', message: `${trainer} ${problem}`, trainer });
  }
  const noted = withResult(state, from, report);
  if (hasStepEnded(noted)) return onStepEnded(withFeatureWork(noted), now);
  const results = allResults(noted, generation);
  return results ? onAllReported(withFeatureWork(noted), now, work, results) : { state: noted, effects: [] };
}

/** Adds the feature work of the members that have reported; members that leave may not have. */
function withFeatureWork(state: JobState): JobState {
  const works = Object.values(state.pending.results).flatMap(({ features }) => features ?? []);
  return { ...state, featureGain: addFeatureWork(state.featureGain ?? noFeatureGain, works) };
}

/** Validates a single report. Returns the problem as a phrase to follow the trainer's name, or null. */
function reportProblem(state: JobState, work: Work, member: number, report: Report__Output): string | null {
  switch (work.kind) {
    case 'train':
      if (report.halted && state.syncPoint?.kind === 'halt') return null;
      if (!report.trained) return `reported ${report.result}; expected trained`;
      if (!report.trained.sums) return 'reported the end of an epoch without its sums';
      if (report.trained.appliedStep === stopStepOf(work.train)) return null;
      return `reported step ${report.trained.appliedStep} at the end of an epoch that ends with ${stopStepOf(work.train)}`;
    case 'evaluate': {
      if (report.diverged && work.mayDiverge) return null;
      if (!report.evaluated) return `reported ${report.result}; expected evaluated`;
      const { objective, outputs } = evaluatedModel(state.plan, work.split);
      const samples = state.plan.samples[work.split] ?? 0;
      const { partOwners, temperatures } = work;
      return (
        partsProblem(report.evaluated, { member, partOwners }) ??
        objective.evaluation.problem(report.evaluated, { outputs, samples, temperatures })
      );
    }
    case 'pass':
      return `reported ${report.result}; expected its chunks`;
    case 'halt':
      return report.halted ? null : `reported ${report.result}; expected halted`;
    case 'store':
    case 'storeHalted':
      if (!report.stored) return `reported ${report.result}; expected stored`;
      return member === work.member && report.stored.digest === '' ? 'stored no state when asked to' : null;
    case 'rankBlocks':
      return report.ranked ? normsProblem(report.ranked) : `reported ${report.result}; expected ranked`;
    case 'finish':
      return null;
    default:
      return assertNever(work, 'work');
  }
}

function onAllReported(state: JobState, now: number, work: Work, results: readonly Result[]): Decision {
  switch (work.kind) {
    case 'train':
      return onTrained(
        state,
        now,
        work.train,
        results.flatMap(({ trained }) => trained ?? []),
      );
    case 'halt':
      return onHalted(state, now, work, results);
    case 'storeHalted':
      return onHaltStored(state, now, work, results[work.member] as Result);
    case 'evaluate': {
      if (work.mayDiverge && results.some(({ diverged }) => diverged))
        return onDiverged(state, now, work.mayDiverge.sums);
      const emptiness = work.split === 'validation' && emptyValidation(evaluatedIn(results));
      if (emptiness) return failWith(state, now, 'DataInvalid', emptiness);
      if (work.subset) return onStopValidated(state, now, measured(state, 'validation', results), work.subset.sums);
      if (work.split === 'retention') return onPreviousTaskEvaluated(state, now, results);
      if (isBaseline(work))
        return work.split === 'test' ? onSourceTested(state, now, results) : onSourceValidated(state, now, results);
      if (work.isOfServed) return onServedTested(state, now, results);
      if (work.split === 'test') return onTested(state, now, results, work.temperatures);
      if (work.isForThresholds) return onThresholds(state, results);
      return work.temperatures.length > 0
        ? onTemperatureFitted(state, now, results, work.temperatures)
        : onEvaluated(state, now, results);
    }
    case 'store':
      return onStored(state, now, work, results[work.member] as Result);
    case 'rankBlocks':
      return onRanked(state, now, results);
    case 'pass':
    case 'finish':
      return { state, effects: [] };
    default:
      return assertNever(work, 'work');
  }
}

function onTrained(state: JobState, now: number, train: TrainWork, trained: readonly Trained__Output[]): Decision {
  const [lastStep, isEpochOver] = [stopStepOf(train), train.stopStep === undefined];
  const generation = state.generation as Generation;
  const names = generation.members.map(({ name }) => name);
  const withChangedFrozen = names.filter((_, i) => !trained[i]?.frozenIntact);
  if (isEpochOver && withChangedFrozen.length > 0) {
    const message = `after step ${lastStep}, frozen tensors differ from the pretrained weights on ${withChangedFrozen.join(', ')}`;
    return fail(state, now, {
      code: 'FrozenChanged',
      message,
      trainer: withChangedFrozen[0] as string,
      step: lastStep,
    });
  }
  const difference = describeDivergence(names, trained.map(describeReportedState));
  if (difference) return failWith(state, now, 'StateDiverged', `after step ${lastStep}, ${difference}`);
  const reached = { ...state, cursor: { ...state.cursor, step: lastStep }, resumed: { ...state.resumed, at: null } };
  const sums = trained[0]?.sums ?? noSums;
  if (train.mayDiverge && sums.hasDiverged) return onDiverged(reached, now, sums);
  if (!isEpochOver) return onStopped(reached, now, sums);
  const epoch = epochRecord(state, now, trained);
  const stage = currentStage(state);
  const changes = {
    steps: stage.steps + epoch.steps,
    epochsDone: stage.epochsDone + 1,
    epochs: retainedEpochs([...stage.epochs, epoch], stage.best?.epoch, state.plan),
  };
  return evaluateEpoch(
    record(withStage(reached, changes), now, {
      kind: 'epochTrained',
      stage: stage.stage,
      epoch: epoch.epoch,
      step: lastStep,
      loss: epoch.loss,
      ...(epoch.accuracy !== undefined && { accuracy: epoch.accuracy }),
      learningRate: epoch.learningRate,
      seconds: epoch.trainSeconds,
      secondsByPart: epoch.seconds,
      reducedBytes: epoch.reducedBytes,
    }),
    train.mayDiverge ? { mayDiverge: { sums } } : {},
  );
}

function describeReportedState({ stateDigest, sums }: Trained__Output): string {
  return `${stateDigest} (${canonicalJson({ count: sums?.count, ...sums?.totals })})`;
}

function epochRecord(state: JobState, now: number, trained: readonly Trained__Output[]): EpochRecord {
  const [{ sums, stateDigest }] = trained as [Trained__Output];
  const { count, stepsSkipped, learningRate, totals } = sums ?? noSums;
  const total = (name: string): number => (totals[name] ?? 0) / fixedPointScale;
  const { cursor, directive, plan } = state;
  const { isCorrect } = evaluatedModel(plan, 'validation').objective.learning;
  const train = directive?.work.kind === 'train' ? directive.work.train : null;
  const steps = train ? train.lastStep - train.epochFirstStep + 1 : 0;
  const largest = (part: 'data' | 'features' | 'compute' | 'exchange' | 'apply'): number =>
    Math.max(...trained.map(({ seconds }) => seconds?.[part] ?? 0));
  const penalty = total('penalty') / Math.max(steps - stepsSkipped, 1);
  const tflops = trained.reduce((sum, { flopsPerSecond = 0 }) => sum + flopsPerSecond / 1e12, 0);
  return {
    epoch: cursor.epoch,
    steps,
    // Only a stage that diverged in its first round has no samples. It has its initial weights again.
    loss: count > 0 ? total('loss') / count + penalty : (currentStage(state).start?.loss ?? 0),
    penalty,
    ...(isCorrect && { accuracy: total('correct') / Math.max(count, 1) }),
    learningRate,
    stepsSkipped,
    trainSeconds: (now - cursor.epochStartedAt) / 1000,
    seconds: {
      data: largest('data'),
      features: largest('features'),
      compute: largest('compute'),
      exchange: largest('exchange'),
      apply: largest('apply'),
    },
    reducedBytes: trained.reduce((sum, { seconds }) => sum + (seconds?.reducedBytes ?? 0), 0),
    ...(tflops > 0 && { tflopsPerGpu: Number((tflops / trained.length).toPrecision(3)) }),
    stateDigest,
    validation: null,
  };
}

function onEvaluated(state: JobState, now: number, results: readonly Result[]): Decision {
  const { epochs } = currentStage(state);
  const validation = measured(state, 'validation', results);
  const last = epochs.at(-1) as EpochRecord;
  const nearDuplicates = leftOutIn(evaluatedIn(results));
  const next = withStage(state, {
    epochs: [...epochs.slice(0, -1), { ...last, validation }],
    ...(nearDuplicates > 0 && { nearDuplicates }),
  });
  return state.plan.retention ? evaluatePreviousTask(next, { isBefore: false }) : onMeasured(next, now);
}

function measured(state: JobState, split: EvaluatedSplit, results: readonly Result[]): Metrics {
  return metricsIn(state, split, summed(results));
}

function metricsIn({ plan, thresholds }: JobState, split: EvaluatedSplit, sums: EvaluationSums): Metrics {
  const { objective, ...model } = evaluatedModel(plan, split);
  return objective.evaluation.metrics(sums, { ...model, thresholds });
}

function summed(results: readonly Result[]): EvaluationSums {
  return sumEvaluated(evaluatedIn(results));
}

function evaluatedIn(results: readonly Result[]): Evaluated__Output[] {
  return results.flatMap(({ evaluated }) => evaluated ?? []);
}

function onPreviousTaskEvaluated(state: JobState, now: number, results: readonly Result[]): Decision {
  const found = measured(state, 'retention', results) as ClassifierMetrics;
  const { previousTask } = state;
  if (!previousTask)
    return measureSource(
      record({ ...state, previousTask: found }, now, { kind: 'oldTaskMeasured', oldTask: found }),
      now,
    );
  const { epochs } = currentStage(state);
  const last = epochs.at(-1) as EpochRecord;
  const retention = retentionOf(previousTask, found);
  return onMeasured(withStage(state, { epochs: [...epochs.slice(0, -1), { ...last, retention }] }), now);
}

/** Applies best-epoch selection and early stopping once all evaluations of an epoch are done. */
function onMeasured(state: JobState, now: number): Decision {
  const stage = currentStage(state);
  const { epoch, validation, retention } = stage.epochs.at(-1) as EpochRecord;
  invariant(validation !== null, 'an epoch must be validated before it is judged');
  const { maxDrop = null } = state.plan.retention ?? {};
  const { isBest, best, plateau, ended } = judgeEpoch(stagePlan(state, stage.stage), stage, {
    epoch: state.cursor.epoch,
    epochInStage: state.cursor.epochInStage,
    validation,
    ...(retention && { retention: { drop: retention.drop, maxDrop } }),
  });
  const judged = record(withStage(state, { best, plateau, ended }), now, {
    kind: 'epochEvaluated',
    stage: stage.stage,
    epoch,
    validation,
    best: isBest,
    ...(retention && { retention }),
  });
  const { drop = 0 } = retention ?? {};
  if (state.plan.retention?.onExceed === 'rollback' && exceeds(drop, maxDrop)) {
    return rollBackStage(judged, now, { drop, maxDrop });
  }
  const bestHolders = state.generation?.members.map(({ incarnation }) => incarnation) ?? [];
  return afterJudgment(isBest ? { ...judged, bestHolders } : judged, now);
}

function onStored(state: JobState, now: number, work: Extract<Work, { kind: 'store' }>, result: Result): Decision {
  const { digest, bytes } = result.stored ?? { digest: '', bytes: 0 };
  const { stage, epoch } = state.cursor;
  const stored: StoredState = { digest: digest as Digest, bytes, epoch };
  if (state.stages.length === 0)
    return enterNextStage({ ...state, latestState: { ...stored, epoch: sourceEpoch } }, now);
  const best = unstoredBestEpoch(state) === epoch;
  const { storesAfterTest, ...latestState } = { ...withStoredBest(state, stored), latestState: stored };
  // The report of an earlier best epoch was lost with a connection. A new directive makes its member repeat it.
  if (unstoredBestEpoch(latestState) !== null) return issueDirective(state, work);
  const isLogged = state.latestState?.epoch === epoch;
  const noted = isLogged ? latestState : record(latestState, now, { kind: 'stateStored', stage, ...stored, best });
  if (!storesAfterTest) return continueAfterEpoch(noted, now);
  return followedBy({ state: noted, effects: cacheStage(noted) }, (cached) => exportUnlessWorse(cached, now));
}

/**
 * Checks that all members measured the same norms. Integer sums and equal weights give equal norms, so any difference
 * means that a member's results are not bitwise identical.
 */
function onRanked(state: JobState, now: number, results: readonly Result[]): Decision {
  const names = state.generation?.members.map(({ name }) => name) ?? [];
  const measured = results.flatMap(({ ranked }) => ranked ?? []);
  const [first] = measured as [Ranked__Output];
  const differs = measured.findIndex((one) => canonicalJson(one) !== canonicalJson(first));
  if (differs < 0) return continueAfterRanking(state, now, rankBlocks(first));
  const trainer = names[differs] as string;
  const message = `${trainer} and ${names[0]} measured different norms for the same blocks`;
  return fail(state, now, { code: 'StateDiverged', message, trainer });
}

function onTemperatureFitted(
  state: JobState,
  now: number,
  results: readonly Result[],
  temperatures: readonly number[],
): Decision {
  const sums = summed(results);
  const calibration = { temperature: bestTemperature(crossEntropies(sums, temperatures)), samples: sums.count };
  const calibrated = record({ ...state, calibration }, now, { kind: 'calibrated', ...calibration });
  const { objective } = evaluatedModel(state.plan, 'validation');
  return tunesThresholds(objective, sums.count) ? chooseThresholds(calibrated) : test(calibrated);
}

function onThresholds(state: JobState, results: readonly Result[]): Decision {
  const { objective, ...model } = evaluatedModel(state.plan, 'validation');
  if (objective.evaluation.confidenceThreshold) {
    const confidenceThreshold = objective.evaluation.confidenceThreshold.tune(summed(results));
    return test(confidenceThreshold === undefined ? state : { ...state, confidenceThreshold });
  }
  const thresholds = objective.evaluation.thresholds?.(summed(results), model) ?? [];
  return test({ ...state, thresholds });
}

/** Records the pretrained model's test metrics as the baseline. */
function onSourceTested(state: JobState, now: number, results: readonly Result[]): Decision {
  const test = measured(state, 'test', results);
  const baseline = { test, completions: completionsIn(state.plan, results) };
  return validateSource(record({ ...state, baseline }, now, { kind: 'sourceTested', test }));
}

function onSourceValidated(state: JobState, now: number, results: readonly Result[]): Decision {
  invariant(state.baseline !== undefined, 'the pretrained model is tested before it is validated');
  const baseline = { ...state.baseline, validation: measured(state, 'validation', results) };
  return measureSource({ ...state, baseline }, now);
}

/** Records the test metrics of the currently served model, which an earlier run of a repeated job trained. */
function onServedTested(state: JobState, now: number, results: readonly Result[]): Decision {
  const { run = '', thresholds } = state.plan.repeat?.served ?? {};
  const test = measured({ ...state, ...(thresholds && { thresholds }) }, 'test', results);
  return afterLastStage(record({ ...state, servedTest: test }, now, { kind: 'servedTested', run, test }), now);
}

/** The tokens generated for each prompt, each by one member. A prompt without a completion gets an empty list. */
function completionsIn({ prompts = [] }: JobPlan, results: readonly Result[]): Completions {
  const generated = new Map(
    results.flatMap(({ completions = [] }) => completions).map(({ prompt, tokens }) => [prompt, tokens]),
  );
  return prompts.map((_, prompt) => generated.get(prompt) ?? []);
}

function onTested(state: JobState, now: number, results: readonly Result[], temperatures: readonly number[]): Decision {
  const sums = summed(results);
  const metrics = metricsIn(state, 'test', sums);
  const perSample = (sum: number): number => sum / fixedPointScale / Math.max(1, sums.count);
  const [tempered, plain] = crossEntropies(sums, temperatures).map(perSample);
  const crossEntropy = tempered === undefined || plain === undefined ? {} : { crossEntropy: { tempered, plain } };
  const { stage, epoch } = chosenEpoch(state);
  const leak = testLeak(state, evaluatedIn(results));
  const [fingerprints] = results.flatMap((result) => result.fingerprints ?? []);
  const [labelScores] = results.flatMap((result) => result.labelScores ?? []);
  const tested: JobState = {
    ...state,
    test: {
      ...metrics,
      badSamples: sums.badSamples,
      ...leak,
      stage,
      epoch,
      ...crossEntropy,
      ...(state.plan.prompts && { completions: completionsIn(state.plan, results) }),
    },
    pending: {
      ...state.pending,
      testSums: sums,
      ...(fingerprints && { fingerprints }),
      ...(labelScores && { labelScores }),
    },
  };
  const logged = record(tested, now, { kind: 'tested', test: metrics, epoch, ...leak });
  return state.storesAfterTest ? storeState(logged, 'end of a stage') : exportUnlessWorse(logged, now);
}
