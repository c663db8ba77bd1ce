// Formats a run's events for the terminal and the live page.

import { classSizesText } from '@thaw/common/data/class-counts.ts';
import { readingLines } from '@thaw/common/data/data-reading.ts';
import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import {
  bytesText,
  durationText,
  metricValueText,
  plural,
  secondsText,
  shareText,
  shortText,
} from '@thaw/common/text/number-text.ts';
import { compileModeNames, fallbackWarning } from '@thaw/job/compilation.ts';
import { correctionText } from '@thaw/job/corrections.ts';
import type {
  ClassifierMetrics,
  Metrics,
  Retention,
  RolledBack,
  StageRestart,
} from '@thaw/tasks/evaluation/measurements.ts';
import { idleText, slowExchangeText } from './advice-text.ts';
import { epochInStage, epochText } from './epoch-numbers.ts';
import { chosenHeadText } from './head-text.ts';
import type { JobEvent } from './job-event.ts';
import { leakLabel, lossSummary, metricsSummary } from './metric-text.ts';
import type { RunSummary } from './run-summary.ts';
import { notTestedText } from './undefined-metrics.ts';

export interface EventText {
  readonly text: string;
  readonly tone: Tone;
  /** Whether the text must be wrapped rather than truncated. */
  readonly isProse: boolean;
}

export type Tone = 'plain' | 'bold' | 'dim' | 'good' | 'warning';

const samplesInLine = 3;
const blocksInLine = 8;

/** Events that the live view already reflects, and that only logs print. */
const minorKinds: ReadonlySet<JobEvent['kind']> = new Set(['trainerJoined', 'generationStarted']);

export function isMinor({ kind }: JobEvent): boolean {
  return minorKinds.has(kind);
}

/** Formats an event. `run` must already include this event. */
export function eventText(event: JobEvent, run: RunSummary): EventText {
  switch (event.kind) {
    case 'jobStarted':
      return startedText(event);
    case 'jobResumed':
      return prose(resumedText(event, run), event.damaged ? 'warning' : 'good');
    case 'trainerJoined':
    case 'trainerReady':
    case 'trainerLost':
    case 'trainerLeft':
    case 'coordinatorReplaced':
    case 'trainersIdle':
    case 'trainersScaled':
    case 'trainingPaused':
    case 'jobSuspended':
    case 'jobUnsuspended':
    case 'trainerLeaving':
    case 'trainerRefused':
    case 'generationStarted':
      return membershipText(event);
    case 'compileChecked': {
      const warning = fallbackWarning(event);
      return warning ? prose(warning, 'warning') : oneLine(`the model runs ${compileModeNames[event.mode]}`);
    }
    case 'engineChanged':
      return prose(`the run is not reproducible from step ${event.step}: ${event.reason}`, 'warning');
    case 'cacheProblem':
      return prose(`${event.trainer}: ${event.message}`, 'warning');
    case 'sourceTested':
      return oneLine(`before training: ${metricsText(event.test)}`);
    case 'servedTested':
      return oneLine(`currently served (${event.run}): ${metricsText(event.test)}`);
    case 'oldTaskMeasured':
      return oneLine(`previous task before training: ${previousTaskText(event.oldTask)}`);
    case 'stageStarted': {
      const limits = `${plural(event.epochsMax, 'epoch')}, ${plural(event.stepsMax, 'step')}`;
      const part = event.trainSamples === undefined ? '' : `, on ${plural(event.trainSamples, 'sample')}`;
      return oneLine(`${stageText(event, run)}: at most ${limits}${part}`, 'bold');
    }
    case 'stageReused':
      return reusedText(event, run);
    case 'stageContinued':
      return prose(continuedText(event), 'good');
    case 'epochTrained':
      return trainedText(event, run);
    case 'epochEvaluated':
      return evaluatedText(event, run);
    case 'stageStartEvaluated':
      return oneLine(`validation before the stage: ${lossSummary(event.validation)}`);
    case 'stageRestarted':
      return prose(`${stageText(event, run)} restarts: ${restartText(event)}`, 'warning');
    case 'subsetEvaluated':
      return oneLine(subsetText(event));
    case 'stateStored':
      return oneLine(`epoch ${epochInStage(run, event.epoch)} stored: ${event.digest}, ${bytesText(event.bytes)}`);
    case 'snapshotStored':
      return oneLine(`checkpoint after step ${event.step}: ${bytesText(event.bytes)}`);
    case 'stageEnded':
      return endedText(event, run);
    case 'headChosen':
      return prose(`head: ${chosenHeadText(event)}`, 'plain');
    case 'featuresExtracted':
      return oneLine(
        `${event.madeCopies ? 'compact copies and features' : 'features'} took ${durationText(event.seconds)}`,
      );
    case 'jobReplanned':
      return prose(`with this head, ${event.costNote}`, 'plain');
    case 'blocksRanked':
      return prose(rankingText(event), 'plain');
    case 'badSamples':
      return prose(badSamplesText(event, run.badSamples), 'warning');
    case 'slowExchange':
      return prose(`warning: ${slowExchangeText({ ...event, stage: event.name })}`, 'warning');
    case 'calibrated':
      return oneLine(`temperature ${event.temperature}, fitted on ${plural(event.samples, 'validation sample')}`);
    case 'tested':
      return prose(testedText(event, run), 'bold');
    case 'jobSucceeded':
      return prose(`succeeded after ${plural(event.steps, 'step')}: weights ${event.weightsDigest}`, 'good');
    case 'jobFailed':
      return prose(`failed [${event.code}] ${event.message}${verdictText(event)}`, 'warning');
    case 'jobCancelled':
      return prose(`cancelled: ${event.reason}`, 'warning');
    default:
      return unknownEvent(event);
  }
}

function startedText(event: Extract<JobEvent, { readonly kind: 'jobStarted' }>): EventText {
  const { name, trainers, shards, stages, classes, reading, costNote, warnings = [] } = event;
  const data = classes ? `, ${classSizesText(classes)}` : '';
  const text = `job ${name}: ${plural(stages.length, 'stage')}, ${plural(trainers, 'trainer')}, ${plural(shards, 'shard')}${data}`;
  const summary = [
    text,
    ...(reading ? readingLines(reading) : []).map((line) => line.join(': ')),
    ...(costNote ? [costNote] : []),
  ].join('. ');
  if (warnings.length > 0) return prose(`${summary}. warning: ${warnings.join('. ')}`, 'warning');
  return reading || costNote ? prose(summary, 'plain') : oneLine(text);
}

function trainedText(event: Extract<JobEvent, { readonly kind: 'epochTrained' }>, run: RunSummary): EventText {
  const how = `learning rate ${shortText(event.learningRate)}, ${secondsText(event.seconds)}`;
  return oneLine(`epoch ${epochInStage(run, event.epoch)} trained: ${lossSummary(event)}, ${how}`);
}

function previousTaskText({ accuracy, count }: ClassifierMetrics): string {
  return `accuracy ${shareText(accuracy)}, ${plural(count, 'sample')}`;
}

/** Events about changes to the group of trainers. */
type MembershipEvent = Extract<
  JobEvent,
  {
    readonly kind:
      | `trainer${'Joined' | 'Ready' | 'Lost' | 'Left' | 'Leaving' | 'Refused'}`
      | 'trainersScaled'
      | 'trainersIdle'
      | 'trainingPaused'
      | 'jobSuspended'
      | 'jobUnsuspended'
      | 'coordinatorReplaced'
      | 'generationStarted';
  }
>;

function membershipText(event: MembershipEvent): EventText {
  switch (event.kind) {
    case 'trainerJoined':
      return oneLine(`${event.trainer} joined (pid ${event.pid})`);
    case 'trainerReady': {
      const { engine, version, device } = event.engineClass;
      // The version names every library, most often the engine's own first.
      const [library = ''] = version.split(',');
      const text = `${event.trainer} ready: ${library.startsWith(engine) ? library : `${engine} ${library}`} on ${device}`;
      return oneLine(text);
    }
    case 'trainersIdle':
      return prose(idleText({ ...event, trainers: event.trainers.length }), 'plain');
    case 'trainerLost':
      return prose(`${event.trainer} (pid ${event.pid}) lost: ${event.reason}${verdictText(event)}`, 'warning');
    case 'trainerLeft':
      return oneLine(`${event.trainer} (pid ${event.pid}) left: ${event.reason}`);
    case 'trainersScaled':
      return oneLine(`scaled from ${plural(event.from, 'trainer')} to ${event.to}`, 'bold');
    case 'trainingPaused':
      return prose(`paused after step ${event.step}: ${event.reason}`, 'warning');
    case 'jobSuspended':
      return prose(`suspended after step ${event.step}: ${event.reason}`, 'warning');
    case 'jobUnsuspended':
      return oneLine(`resumed after step ${event.step}, with ${plural(event.trainers, 'trainer')}`, 'bold');
    case 'trainerLeaving':
      return oneLine(`${event.trainer} (pid ${event.pid}) asks to leave: ${event.reason}`);
    case 'trainerRefused':
      return prose(`${event.trainer} rejected [${event.code}] ${event.message}`, 'warning');
    case 'generationStarted':
      return oneLine(`trainer group ${event.generation}: ${event.trainers.join(', ')} (${event.reason})`);
    case 'coordinatorReplaced':
      return oneLine(`another coordinator has taken over (term ${event.term})`, 'bold');
    default:
      return assertNever(event, 'event');
  }
}

type Reused = Extract<JobEvent, { readonly kind: 'stageReused' }>;

function reusedText(event: Reused, run: RunSummary): EventText {
  const { job, trainedAt, epochs, steps, seconds, bestEpoch, rolledBack, reason } = event;
  const by = `trained by job ${job} at ${trainedAt.slice(0, 16).replace('T', ' ')} UTC`;
  const cost = `${plural(epochs, 'epoch')}, ${plural(steps, 'step')} in ${secondsText(seconds)}`;
  const head = `${stageText(event, run)} reused: ${by} (${cost})`;
  return rolledBack
    ? prose(`${head}; ${reason}; ${rollbackText(rolledBack, run)}`, 'warning')
    : prose(`${head}; best epoch ${epochInStage(run, bestEpoch)}`, 'good');
}

function continuedText({ epochs, job, trainedAt }: Extract<JobEvent, { readonly kind: 'stageContinued' }>): string {
  const when = trainedAt.slice(0, 16).replace('T', ' ');
  return `continues from ${plural(epochs, 'epoch')} trained by job ${job} at ${when} UTC`;
}

type StageEnded = Extract<JobEvent, { readonly kind: 'stageEnded' }>;

function endedText(event: StageEnded, run: RunSummary): EventText {
  const { reason, seconds, bestEpoch, rolledBack } = event;
  const head = `${stageText(event, run)} ended after ${secondsText(seconds)}: ${reason}`;
  return rolledBack
    ? prose(`${head}; ${rollbackText(rolledBack, run)}`, 'warning')
    : prose(`${head}; best epoch ${epochInStage(run, bestEpoch)}`, 'plain');
}

export function restartText({ steps, initialLoss, loss, learningRate, nextLearningRate }: StageRestart): string {
  const change =
    loss === undefined ? 'diverged' : `rose from ${metricValueText(initialLoss)} to ${metricValueText(loss)}`;
  const rise = `the loss ${change} in ${plural(steps, 'step')}`;
  return `${rise}, so the learning rate is ${shortText(nextLearningRate)} instead of ${shortText(learningRate)}`;
}

function rollbackText({ toEpoch }: RolledBack, run: RunSummary): string {
  if (toEpoch === null) return 'rolled back to the pretrained weights and an untrained head';
  return `rolled back to ${epochText(run, toEpoch)}`;
}

type Resumed = Extract<JobEvent, { readonly kind: 'jobResumed' }>;

function resumedText(
  { step, stepsRedone, trainers, epochInStage, stages, damaged = [], corrections = [] }: Resumed,
  run: RunSummary,
): string {
  const stage = stages.at(-1);
  const where = stage
    ? `in ${stageText(stage, run)}, epoch ${epochInStage + 1}, after step ${step}`
    : 'at the beginning';
  const redone = stepsRedone > 0 ? `; about ${plural(stepsRedone, 'step')} repeated` : '';
  // Before the first checkpoint, most of the work is feature extraction, and cached features survive a stop.
  const note = stage ? '' : '; cached features are reused';
  const warnings = damaged.map((sentence) => `. warning: ${sentence}`).join('');
  const changes = corrections.map((one) => `; ${correctionText(one)}`).join('');
  return `resumed ${where}, ${plural(trainers, 'trainer')}${redone}${note}${changes}${warnings}`;
}

type Tested = Extract<JobEvent, { readonly kind: 'tested' }>;

function testedText({ test, epoch, leaked }: Tested, run: RunSummary): string {
  if (test.count === 0) return notTestedText;
  return `test of ${epochText(run, epoch)}: ${metricsText(test)}${leakLabel({ leaked })}`;
}

function metricsText(test: Metrics): string {
  return `${metricsSummary(test)}, loss ${metricValueText(test.loss)}, ${plural(test.count, 'sample')}`;
}

type Evaluated = Extract<JobEvent, { readonly kind: 'epochEvaluated' }>;

function evaluatedText({ epoch, validation, best, retention }: Evaluated, run: RunSummary): EventText {
  const note = retention ? `; previous task ${retentionText(retention)}` : '';
  return oneLine(
    `epoch ${epochInStage(run, epoch)} validated: ${lossSummary(validation)}${best ? ', the best so far' : ''}${note}`,
  );
}

function subsetText({ step, validation, baseline }: Extract<JobEvent, { readonly kind: 'subsetEvaluated' }>): string {
  return `validation subset ${baseline ? `after step ${step}` : 'before the stage'}: ${lossSummary(validation)}`;
}

export function retentionText({ accuracy, drop }: Retention): string {
  const points = (100 * Math.abs(drop)).toFixed(1);
  return `${shareText(accuracy)} (${drop > 0 ? '-' : '+'}${points} points)`;
}

function stageText({ stage, name }: { readonly stage: number; readonly name: string }, run: RunSummary): string {
  return `stage ${stage + 1} of ${Math.max(run.stagesTotal, stage + 1)} "${name}"`;
}

type BlocksRanked = Extract<JobEvent, { readonly kind: 'blocksRanked' }>;

function rankingText({ blocks, samples }: BlocksRanked): string {
  const shown = blocks.slice(0, blocksInLine).map(({ block, ratio }) => `${block} ${shortText(ratio)}`);
  const more = blocks.length > shown.length ? [`and ${blocks.length - shown.length} more`] : [];
  return `blocks by relative gradient norm, on ${plural(samples, 'sample')}: ${[...shown, ...more].join(', ')}`;
}

type BadSamples = Extract<JobEvent, { readonly kind: 'badSamples' }>;

function badSamplesText({ samples, more: unnamed = 0 }: BadSamples, soFar: number): string {
  const named = samples.slice(0, samplesInLine).map(({ split, id, reason }) => `${split} ${id}: ${reason}`);
  const count = samples.length + unnamed;
  const more = count > named.length ? [`and ${count - named.length} more`] : [];
  return `${plural(count, 'unreadable sample')} skipped (${soFar} so far): ${[...named, ...more].join('; ')}`;
}

/** The text for an event that this view does not know, because the coordinator is newer. */
function unknownEvent({ kind }: { readonly kind: string }): EventText {
  return oneLine(`event ${kind}`, 'dim');
}

function oneLine(text: string, tone: Tone = 'plain'): EventText {
  return { text, tone, isProse: false };
}

function prose(text: string, tone: Tone): EventText {
  return { text, tone, isProse: true };
}

/** The message that a trainer logs, with `peer` and `reason`, when it falls back to the broker. `thaw join` shows it. */
export const brokerFallbackText =
  "cannot reach another trainer directly; sending its gradients through the job's broker";

function verdictText({ verdict }: { readonly verdict?: string }): string {
  return verdict ? `; ${verdict}` : '';
}
