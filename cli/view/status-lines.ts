// Formats `thaw status` for an active or finished run, local or on a cluster. Unavailable fields are omitted.

import type { FineTuneSweepStatus, TrialStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import { durationText, plural, rateText, secondsText, shareText } from '@thaw/common/text/number-text.ts';
import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { leakLabel, lossSummary, metricsOfSplit } from '@thaw/results/metric-text.ts';
import { notTestedText } from '@thaw/results/undefined-metrics.ts';
import { plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { type Line, line, span } from '@thaw/terminal/styled-line.ts';
import { defaultColumns } from '@thaw/terminal/text-columns.ts';
import type { StoppedRun } from '../job-control/stopped-run.ts';

type JobFields = Pick<JobStatus__Output, 'message' | 'generation' | 'trainersReady' | 'trainersWanted' | 'guests'>;
type SweepFields = Pick<FineTuneSweepStatus, 'tried' | 'training' | 'best' | 'tested'>;
type OutcomeFields = Pick<StoppedRun, 'code' | 'weightsDigest' | 'seconds'>;

/** A run's status, with the field names of `--json`. */
export interface StatusFacts extends Partial<JobFields>, Partial<SweepFields>, OutcomeFields {
  /** The output folder. Absent for a sweep on a cluster, where each trial has its own. */
  readonly out?: string;
  readonly name: string;
  readonly running: boolean;
  readonly state: string;
  readonly progress?: ProgressFacts | null;
  /** A problem that slows the run, with its remedy. */
  readonly warning?: string;
  /** How many trainers are idle, and why. */
  readonly idleMessage?: string;
  /** From which step a cluster job continues an earlier one, or why it starts over. */
  readonly resumeMessage?: string;
  readonly trials?: readonly Omit<TrialStatus, 'places'>[];
  readonly test?: Readonly<Record<string, number>>;
}

type ProgressFacts = Pick<JobProgress__Output, 'stageName' | 'epochInStage' | 'step' | 'ratio' | 'metrics'> &
  Partial<JobProgress__Output> & { readonly advice?: string; readonly now?: string };

interface StatusDisplay {
  /** The run's current activity. Default: its state and the reason. */
  readonly doing?: string;
  /** Scaling advice, or null for none. Default: the advice in `progress`. */
  readonly advice?: string | null;
  /** The output folder, formatted for display. Default: `out`. */
  readonly output?: string;
  /** The URL of the live page, and the command needed to reach it. */
  readonly page?: readonly string[];
  /** Suggested next steps for a run that has ended. */
  readonly next?: readonly string[];
}

export function statusLines(facts: StatusFacts, display: StatusDisplay): Line[] {
  const { name, running, state, generation, trainersReady, progress, test, tested, weightsDigest } = facts;
  const { doing, advice = progress?.advice ?? null, output = facts.out, page = [], next = [] } = display;
  const style = running ? 'plain' : state === 'Succeeded' ? 'good' : 'warning';
  const hasStarted = progress && generation !== 0;
  return [
    [
      span(name, 'bold'),
      span(` ${doing ?? stateText(facts)}`, style),
      span(doing === undefined ? reasonText(facts) : ''),
    ],
    ...(running && hasStarted ? progressLines(progress) : []),
    ...(running && trainersReady !== undefined ? [labeledLine('trainers', trainersText(facts))] : []),
    ...(running && facts.idleMessage !== undefined ? [labeledLine('', facts.idleMessage)] : []),
    ...(facts.resumeMessage !== undefined ? [labeledLine('job', facts.resumeMessage)] : []),
    ...(running && advice !== null ? [labeledLine('', advice)] : []),
    ...(running && facts.warning !== undefined ? warningLines(facts.warning) : []),
    ...(facts.tried === undefined ? [] : sweepLines(facts, facts.tried)),
    ...(tested === undefined ? [] : [labeledLine('test', `${tested}, over all trials`)]),
    ...(test?.loss === undefined || tested !== undefined
      ? []
      : [labeledLine('test', testText({ ...test, loss: test.loss }) + leakLabel(test))]),
    ...(running || weightsDigest === undefined ? [] : [labeledLine('weights', weightsDigest)]),
    ...(output === undefined ? [] : [labeledLine('output', output)]),
    ...page.map((text, i) => labeledLine(i === 0 ? 'live page' : '', text)),
    ...next.map((text) => labeledLine('next', text)),
  ];
}

/** Formats the status as one line, for logs. */
export function oneLineStatus(facts: StatusFacts): string {
  const { name, state, progress } = facts;
  const done = doneText(facts);
  if (!progress || state !== 'Training') return `${name} ${state.toLowerCase()}${reasonText(facts)}${done}`;
  const { stageName, epochInStage, ratio } = progress;
  const percent = `${shareText(ratio)}${remainingText(progress)}`;
  return `stage "${stageName}", epoch ${epochInStage + 1}, ${percent}${done}`;
}

/**
 * Formats the ready trainers (`, 1/2 trainers`) or a sweep's trials. Empty until an operator has reconciled the sweep.
 */
function doneText({ tried, trainersReady, trainersWanted }: StatusFacts): string {
  if (tried !== undefined) return `, ${tried} trials`;
  return !trainersReady && !trainersWanted ? '' : `, ${trainersReady}/${trainersWanted} trainers`;
}

function stateText({ state, seconds }: StatusFacts): string {
  return `${state.toLowerCase()}${seconds === undefined ? '' : ` in ${secondsText(seconds)}`}`;
}

/** Explains why the run is waiting or has failed: `: [NonFinite] the loss became NaN`. Empty if nothing is wrong. */
function reasonText({ state, code, message = '' }: Pick<StatusFacts, 'state' | 'code' | 'message'>): string {
  // A suspended cluster job's message only repeats that the user suspended it.
  if (state === 'Suspended' && code === state) return '';
  const why = [...(code === undefined ? [] : [`[${code}]`]), ...(message === '' ? [] : [message])];
  return why.length === 0 ? '' : `: ${why.join(' ')}`;
}

function trainersText({ trainersReady = 0, trainersWanted = 0, guests = 0, generation = 0 }: StatusFacts): string {
  const ready = `${trainersReady} of ${trainersWanted + guests} ready`;
  return generation > 0 ? `${ready}, trainer group ${generation}` : ready;
}

function sweepLines({ running, training = 0, best }: StatusFacts, tried: string): Line[] {
  const now = running ? `, ${plural(training, 'trial')} running` : '';
  return [
    labeledLine('trials', `${tried}${now}`),
    ...(best ? [labeledLine('best', `${best.job}, ${best.figure}`), labeledLine('', best.settings)] : []),
  ];
}

function testText(test: { readonly loss: number; readonly count?: number }): string {
  if (test.count === 0) return notTestedText;
  return test.count === undefined ? lossSummary(test) : `${lossSummary(test)}, ${plural(test.count, 'sample')}`;
}

function progressLines(progress: ProgressFacts): Line[] {
  const { stage = 0, stages, stageName, epochInStage, epochsInStage, step, stepInEpoch = 0, stepsInEpoch } = progress;
  const { metrics, pace = 0, paceUnit } = progress;
  const { loss } = metrics;
  const validation = metricsOfSplit(metrics, 'validation');
  const atMost = epochsInStage === undefined ? '' : ` of at most ${epochsInStage}`;
  const steps = stepsInEpoch === undefined ? step : `${Math.min(stepInEpoch, stepsInEpoch)}/${stepsInEpoch}`;
  const rate = pace > 0 ? `, ${rateText(pace)} ${paceUnit}/s` : '';
  return [
    labeledLine('stage', `${stages === undefined ? '' : `${stage + 1} of ${stages} `}"${stageName}"`),
    labeledLine('epoch', `${epochInStage + 1}${atMost}, step ${steps}`),
    ...(progress.now === undefined ? [] : [labeledLine('now', progress.now)]),
    ...(loss === undefined ? [] : [labeledLine('train', lossSummary({ ...metrics, loss }))]),
    ...(validation ? [labeledLine('validation', lossSummary(validation))] : []),
    labeledLine('progress', `${shareText(progress.ratio)}${rate}${remainingText(progress)}`),
  ];
}

/** Formats the remaining time: `, about 1:23 left`. Empty without an estimate. */
function remainingText({ remainingSeconds = 0 }: Pick<ProgressFacts, 'remainingSeconds'>): string {
  return remainingSeconds > 0 ? `, about ${durationText(remainingSeconds)} left` : '';
}

const labelCells = 12;

function warningLines(warning: string): Line[] {
  const lines = wrapText(plainText(warning), defaultColumns - labelCells);
  return lines.map((text, i) => labeledLine(i === 0 ? 'warning' : '', text));
}

export function labeledLine(label: string, text: string): Line {
  return [span(label.padEnd(labelCells), 'dim'), ...line(text)];
}
