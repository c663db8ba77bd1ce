// Answers what a user asks of a running job: what it is doing, how many samples are done, what limits it, and how much
// sooner it would end with twice the trainers.

import { sumOf } from '@thaw/common/data/sum.ts';
import { candidatesOf } from '@thaw/graph/head-search/candidates.ts';
import type { JobOutlook__Output } from '@thaw/proto/gen/thaw/v1/JobOutlook.ts';
import type { Bottleneck, Operation } from '@thaw/results/outlook.ts';
import { shardsPerTrainer } from '@thaw/schedule/step-time.ts';
import { isPassDue } from '../membership/group-size.ts';
import type { ScalingLimits } from '../membership/scale-advice.ts';
import { dueStages } from '../state/accepted-stages.ts';
import type { JobState } from '../state/state.ts';
import { type Forecast, noProgress } from './forecast.ts';
import type { Pace } from './pace.ts';
import { evaluatedSamples, samplesPerStep, storedShare } from './position.ts';
import { availableTrainers, stepsLeft } from './remaining-time.ts';

/** What the coordinator's runtime has measured. */
export interface Observations {
  readonly pace: Pace;
  readonly isWaitingForBucket: boolean;
  readonly limits: Omit<ScalingLimits, 'min'>;
  /** The time of the current stage's step with twice the trainers, as a share of its time now. Null until measured. */
  readonly doubledStepShare: number | null;
}

export function jobOutlook(state: JobState, forecast: Forecast, observed: Observations): JobOutlook__Output {
  const operation = observed.isWaitingForBucket ? 'WaitingForBucket' : forecast.position.operation;
  const bottleneck = bottleneckOf(state, operation, observed.pace);
  const samples = samplesOf(state, forecast);
  return {
    operation,
    bottleneck,
    ...samples,
    samplesPerSecond: operation === forecast.position.operation ? samplesPerSecond(state, forecast, observed.pace) : 0,
    doublingSavedSeconds: doublingSavedSeconds(state, forecast, observed),
  };
}

function bottleneckOf({ engine }: JobState, operation: Operation, { limit }: Pace): Bottleneck {
  const device = engine?.engineClass.device === 'GPU' ? 'compute' : 'cpu';
  switch (operation) {
    case 'Searching':
    case 'Preprocessing':
    case 'Extracting':
      if (limit === 'idle' || limit === null) return 'startup';
      return limit === 'compute' ? device : limit;
    case 'Training':
    case 'Validating':
    case 'Testing':
      if (limit === 'idle') return 'startup';
      return limit === null || limit === 'compute' ? device : limit;
    case 'Starting':
      return 'startup';
    case 'WaitingForBucket':
      return 'bucket';
    case 'WaitingForTrainers':
      return 'trainers';
    case 'Exporting':
      return 'disk';
    default:
      return 'none';
  }
}

/** Counts are the highest so far, so that work that is repeated after a failure does not lower them. */
function samplesOf(state: JobState, { position }: Forecast) {
  const { plan, cursor, chunks, progress: highest = noProgress } = state;
  const { operation, extracted, extractedSamples, stepShare } = position;
  const counted = (action: string, share: number, samples: number) => ({
    action,
    samplesDone: Math.round(share * samples),
    samplesPlanned: samples,
  });
  if (state.test || operation === 'Testing')
    return counted('tested', Math.max(highest.tested, position.tested), plan.samples.test);
  if (operation === 'Validating') return counted('validated', position.validated, evaluatedSamples(state));
  if (operation === 'Searching' && plan.headSearch) {
    const [candidates, { headScores }] = [candidatesOf(plan.headSearch).length, state];
    if (headScores) return counted('scored', headScores.length / candidates, candidates);
    return counted('extracted', storedShare(state), plan.headSearch.samples);
  }
  if (isPassDue(state) || operation === 'Extracting') {
    // Only a trainer's report shows which chunks the store still has after a restart.
    const isChecked = !isPassDue(state) || Object.keys(chunks?.assigned ?? {}).length > 0;
    return counted(
      state.passWork?.makesCopies ? 'preprocessed' : 'extracted',
      isChecked ? extracted : Math.max(extracted, Math.min(1, highest.features)),
      extractedSamples,
    );
  }
  const left = stepsLeft({ stages: dueStages(state) }, cursor.stage, stepShare).map(
    (steps, stage) => steps * samplesPerStep(plan, stage),
  );
  const samplesDone = Math.max(highest.trainedSamples, position.trainedSamples);
  const samplesPlanned = Math.max(samplesDone, Math.round(position.trainedSamples + sumOf(left)));
  return { action: 'trained', samplesDone, samplesPlanned };
}

function samplesPerSecond(
  state: JobState,
  { position, parts, secondsLeft, stepSeconds, evaluationRate }: Forecast,
  pace: Pace,
): number {
  const { plan, cursor } = state;
  switch (position.operation) {
    case 'Searching':
      return state.headScores ? 0 : pace.rowsPerSecond * availableTrainers(state);
    case 'Validating':
      return evaluationRate;
    case 'Preprocessing':
    case 'Extracting': {
      const isMeasured = isPassDue(state) ? pace.rowsPerSecond > 0 : position.extracted > 0;
      return isMeasured && parts.features > 0 ? position.extractedSamples / parts.features : 0;
    }
    case 'Training':
      return stepSeconds > 0 ? samplesPerStep(plan, cursor.stage) / stepSeconds : 0;
    case 'Testing':
      return position.tested > 0 ? ((1 - position.tested) * plan.samples.test) / secondsLeft : 0;
    default:
      return 0;
  }
}

function doublingSavedSeconds(
  state: JobState,
  { parts, featureSecondsLeft }: Forecast,
  observed: Observations,
): number {
  const { plan, cursor, idle } = state;
  const { pace, limits, doubledStepShare } = observed;
  const trainers = availableTrainers(state);
  const doubled = Math.min(2 * trainers, limits.max);
  if (doubled <= trainers) return 0;
  const shardShare = shardsPerTrainer(plan.shards, doubled) / shardsPerTrainer(plan.shards, trainers);
  // The trainers of one machine share its cores for decoding.
  const speedup = limits.isOneMachine && pace.limit === 'decoding' ? 1 : pace.passDoubling;
  const featureShare = isPassDue(state) ? speedup ** -Math.log2(doubled / trainers) : shardShare;
  const stages = parts.stages.map(({ seconds, parallelSeconds }, stage) => {
    if (stage === cursor.stage && idle) return 0;
    if (stage === cursor.stage && doubledStepShare !== null) return seconds * (1 - doubledStepShare);
    // The plan of a GPU job also knows the cost of the exchange.
    const fastest = (count: number): number =>
      Math.min(...(plan.stageSeconds?.[stage]?.slice(0, count) ?? [1 / count]));
    return parallelSeconds * (1 - Math.max(shardShare, fastest(doubled) / fastest(trainers) || 1));
  });
  // New trainers gain nothing while they start.
  const startSeconds = limits.startSeconds * (1 - trainers / doubled);
  return Math.max(0, featureSecondsLeft * (1 - featureShare) + sumOf(stages) - startSeconds);
}
