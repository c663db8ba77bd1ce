// Where a job is: its operation, and how much of its extraction, training and test is done. A position can move back,
// for example when steps are repeated after a failure.

import { splitNames } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { type JobPlan, totalSteps } from '@thaw/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { Operation } from '@thaw/results/outlook.ts';
import { stageSamples } from '@thaw/schedule/resolved-stage.ts';
import { countUnfinished } from '../extraction/chunks.ts';
import { passChunks, searchStepOf } from '../extraction/head-search.ts';
import { isPassDue } from '../membership/group-size.ts';
import { dueStages } from '../state/accepted-stages.ts';
import { isDone, type JobState } from '../state/state.ts';

type Beats = readonly Heartbeat__Output[];

export interface Position {
  readonly operation: Exclude<Operation, 'Indexing' | 'WaitingForBucket'>;
  /** The fraction of the current stage's features that is extracted, and the number of their samples. */
  readonly extracted: number;
  readonly extractedSamples: number;
  /** The last step that any trainer has applied. */
  readonly step: number;
  /** The fraction of the maximum steps that is done. Finished stages count in full, even if they ended early. */
  readonly stepShare: number;
  /** In total, and in each stage that has started. */
  readonly trainedSamples: number;
  readonly trainedByStage: readonly number[];
  /** The fractions of the running validation and of the test that are done. */
  readonly validated: number;
  readonly tested: number;
}

export function positionOf(state: JobState, beats: Beats): Position {
  const { plan, cursor, stages } = state;
  const step = currentStep(state, beats);
  const stepsInStage = stages.length === 0 ? 0 : Math.max(0, step - cursor.stageFirstStep + 1);
  const stepsBefore = sumOf(plan.stages.slice(0, cursor.stage).map(({ steps }) => steps));
  const operation = operationOf(state, beats);
  const isTrained = operation === 'Testing' || operation === 'Exporting' || operation === 'Succeeded';
  const trained = stages.map(
    ({ stage, steps, endedAt }) => (endedAt === null ? stepsInStage : steps) * samplesPerStep(plan, stage),
  );
  return {
    operation,
    ...extraction(state, beats),
    step,
    stepShare: isTrained ? 1 : Math.min(1, (stepsBefore + stepsInStage) / totalSteps({ stages: dueStages(state) })),
    trainedSamples: Math.round(sumOf(trained)),
    trainedByStage: trained,
    validated: operation === 'Validating' ? evaluatedShare(state, beats) : 0,
    tested: testedShare(state, beats),
  };
}

export function operationOf(state: JobState, beats: Beats): Position['operation'] {
  const { phase, stages, directive, generation } = state;
  const work = directive?.work;
  switch (phase) {
    case 'Gathering':
      return generation === null ? 'Starting' : 'WaitingForTrainers';
    case 'Training':
    case 'Evaluating':
    case 'Storing':
      if (state.test) return 'Exporting';
      // Baselines of the pretrained model come before the first stage.
      if (stages.length === 0) return 'Starting';
      if (work?.kind === 'evaluate' && (work.split === 'test' || work.temperatures.length > 0 || work.isForThresholds))
        return 'Testing';
      if (work?.kind === 'evaluate') return 'Validating';
      if (work?.kind === 'pass' && searchStepOf(state)) return 'Searching';
      if (work?.kind === 'pass') return state.passWork?.makesCopies ? 'Preprocessing' : 'Extracting';
      return work?.kind === 'train' && beats.some(isFilling) ? 'Extracting' : 'Training';
    default:
      return phase;
  }
}

/** Whether a trainer computes features that its cache lacks, as it does for a stage that the pass does not cover. */
export function isFilling({ phase, done, total }: Heartbeat__Output): boolean {
  return phase === 'features' && done < total;
}

/** The pass counts stored chunks, so its share does not depend on the trainers. */
function extraction(state: JobState, beats: Beats): Pick<Position, 'extracted' | 'extractedSamples'> {
  const { plan, stages, directive } = state;
  const part = plan.stages[state.cursor.stage]?.sampleLimit;
  // A head on a part of the data is not tested, but its pass makes the copies of all other samples.
  const counts = part
    ? { ...(state.passWork?.makesCopies ? plan.samples : part), test: 0 }
    : (plan.windows ?? plan.samples);
  const extractedSamples = sumOf(splitNames.map((split) => counts[split]));
  if (isDone(state) || (directive?.work.kind === 'evaluate' && stages.length > 0))
    return { extracted: 1, extractedSamples };
  if (isPassDue(state)) return { extracted: passShare(state, extractedSamples), extractedSamples };
  const filling = beats.filter(isFilling);
  if (filling.length > 0) {
    const total = sumOf(filling.map((beat) => beat.total));
    return { extracted: sumOf(filling.map(({ done }) => done)) / total, extractedSamples: total };
  }
  const hasPassed = state.isPassOver && stages.length <= 1;
  const hasWorked = stages.at(-1)?.epochsDone || beats.some(({ phase }) => !['', 'loading', 'idle'].includes(phase));
  return { extracted: Number(Boolean(hasPassed || (stages.length > 0 && hasWorked))), extractedSamples };
}

/** The samples of a head search count as the first ones of the pass. */
function passShare(state: JobState, samples: number): number {
  const { plan } = state;
  const copies = plan.samples.train + plan.samples.validation;
  const searched = plan.headSearch ? Math.min(1, plan.headSearch.samples / Math.max(samples, copies)) : 0;
  const stored = storedShare(state);
  const step = searchStepOf(state);
  if (step === null) return Math.max(searched, stored);
  return step === 'candidates' ? searched * stored : searched;
}

/** The chunks that count toward the progress of the pass, or of a step of the head search. */
export function countedChunks(state: JobState): number {
  return state.passWork?.chunks || passChunks(state);
}

export function storedShare(state: JobState): number {
  return state.chunks ? Math.max(0, 1 - countUnfinished(state.chunks) / countedChunks(state)) : 0;
}

function testedShare(state: JobState, beats: Beats): number {
  const { test, directive, stages } = state;
  if (test) return 1;
  const work = directive?.work;
  if (work?.kind !== 'evaluate' || work.split !== 'test' || work.isOfServed || stages.length === 0) return 0;
  return evaluatedShare(state, beats);
}

/** The number of samples in the current evaluation. */
export function evaluatedSamples({ directive, plan }: JobState): number {
  const work = directive?.work;
  return work?.kind === 'evaluate' ? (work.subset?.samples ?? work.subsetSamples ?? plan.samples[work.split] ?? 0) : 0;
}

function evaluatedShare(state: JobState, beats: Beats): number {
  const running = sumOf(evaluating(state, beats).map(({ done, total }) => (done < total ? done : 0)));
  const parts = Object.values(state.pending.results).flatMap(({ evaluated }) => evaluated?.parts ?? []);
  const reported = sumOf(parts.map(({ count, badSamples, leftOut = 0 }) => count + badSamples + leftOut));
  return Math.min(1, (running + reported) / Math.max(1, evaluatedSamples(state)));
}

/** The heartbeats of the current evaluation. Others may still describe the one before. */
export function evaluating({ directive }: JobState, beats: Beats): Beats {
  return beats.filter(({ phase, usage }) => phase === 'evaluate' && usage?.revision === directive?.revision);
}

export function samplesPerStep({ samples, stages }: JobPlan, stage: number): number {
  return stageSamples(samples, stages[stage]).train / (stages[stage]?.stepsPerEpoch ?? 1);
}

/** The last step that any trainer has applied, within the current directive. */
function currentStep({ cursor, directive }: JobState, beats: Beats): number {
  const last = directive && 'train' in directive.work ? directive.work.train.lastStep : cursor.step;
  return Math.min(last, Math.max(cursor.step, ...beats.map(({ step }) => step)));
}

/** First step of the epoch that the cursor is in; only a stage's last epoch may be short. */
export function epochStart({ cursor, plan }: JobState): number {
  const stage = plan.stages[cursor.stage];
  return cursor.stageFirstStep + cursor.epochInStage * (stage?.stepsPerEpoch ?? 0);
}
