// Formats `thaw status` for an active or finished run, local or on a cluster. Unavailable fields are omitted.

import type { FineTuneSweepStatus, TrialStatus } from '@thaw/common/cluster/fine-tune-sweep.ts';
import { figuresOfSet, lossWords } from '@thaw/common/results/metric-text.ts';
import { durationText, plural, rateText, secondsText } from '@thaw/common/text/number-text.ts';
import type { JobProgress__Output } from '@thaw/proto/gen/thaw/v1/JobProgress.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { StoppedRun } from '../inference/stopped-run.ts';
import { percentText } from './number-text.ts';
import { type Line, line, span } from './styled-line.ts';

type OfJob = Pick<JobStatus__Output, 'message' | 'generation' | 'trainersReady' | 'trainersWanted' | 'guests'>;
type OfSweep = Pick<FineTuneSweepStatus, 'tried' | 'training' | 'best' | 'tested'>;
type OfEnd = Pick<StoppedRun, 'code' | 'weightsDigest' | 'seconds'>;

/** A run's status, with the field names of `--json`. */
export interface StatusFacts extends Partial<OfJob>, Partial<OfSweep>, OfEnd {
  /** The output folder. Absent for a sweep on a cluster, where each trial has its own. */
  readonly out?: string;
  readonly name: string;
  readonly running: boolean;
  readonly state: string;
  readonly progress?: ProgressFacts | null;
  readonly trials?: readonly Omit<TrialStatus, 'places'>[];
  readonly test?: Readonly<Record<string, number>>;
}

type ProgressFacts = Pick<JobProgress__Output, 'stageName' | 'epochInStage' | 'step' | 'ratio' | 'metrics'> &
  Partial<JobProgress__Output> & { readonly advice?: string; readonly now?: string };

interface StatusWords {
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

export function statusLines(facts: StatusFacts, words: StatusWords): Line[] {
  const { name, running, state, generation, trainersReady, progress, test, tested, weightsDigest } = facts;
  const { doing, advice = progress?.advice ?? null, output = facts.out, page = [], next = [] } = words;
  const style = running ? 'plain' : state === 'Succeeded' ? 'good' : 'warning';
  const isBegun = progress && generation !== 0;
  return [
    [span(name, 'bold'), span(` ${doing ?? howText(facts)}`, style), span(doing === undefined ? whyText(facts) : '')],
    ...(running && isBegun ? progressLines(progress) : []),
    ...(running && trainersReady !== undefined ? [fact('trainers', trainersText(facts))] : []),
    ...(running && advice !== null ? [fact('', advice)] : []),
    ...(facts.tried === undefined ? [] : sweepLines(facts, facts.tried)),
    ...(tested === undefined ? [] : [fact('test', `${tested}, over all trials`)]),
    ...(test?.loss === undefined || tested !== undefined ? [] : [fact('test', testText({ ...test, loss: test.loss }))]),
    ...(running || weightsDigest === undefined ? [] : [fact('weights', weightsDigest)]),
    ...(output === undefined ? [] : [fact('output', output)]),
    ...page.map((text, i) => fact(i === 0 ? 'live page' : '', text)),
    ...next.map((text) => fact('next', text)),
  ];
}

/** Formats the status as one line, for logs. */
export function factText(facts: StatusFacts): string {
  const { name, state, progress } = facts;
  const done = doneText(facts);
  if (!progress || state !== 'Training') return `${name} ${state.toLowerCase()}${whyText(facts)}${done}`;
  const { stageName, epochInStage, ratio } = progress;
  const percent = `${percentText(ratio).trim()}${leftText(progress)}`;
  return `stage "${stageName}", epoch ${epochInStage + 1}, ${percent}${done}`;
}

/**
 * Formats the ready trainers (`, 1/2 trainers`) or a sweep's trials. Empty until an operator has reconciled the sweep.
 */
function doneText({ tried, trainersReady, trainersWanted }: StatusFacts): string {
  if (tried !== undefined) return `, ${tried} trials`;
  return !trainersReady && !trainersWanted ? '' : `, ${trainersReady}/${trainersWanted} trainers`;
}

function howText({ state, seconds }: StatusFacts): string {
  return `${state.toLowerCase()}${seconds === undefined ? '' : ` in ${secondsText(seconds)}`}`;
}

/** Explains why the run is waiting or has failed: `: [NonFinite] the loss became NaN`. Empty if nothing is wrong. */
function whyText({ state, code, message = '' }: Pick<StatusFacts, 'state' | 'code' | 'message'>): string {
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
    fact('trials', `${tried}${now}`),
    ...(best ? [fact('best', `${best.job}, ${best.figure}`), fact('', best.settings)] : []),
  ];
}

function testText(test: { readonly loss: number; readonly count?: number }): string {
  return test.count === undefined ? lossWords(test) : `${lossWords(test)}, ${plural(test.count, 'sample')}`;
}

function progressLines(progress: ProgressFacts): Line[] {
  const { stage = 0, stages, stageName, epochInStage, epochsInStage, step, stepInEpoch = 0, stepsInEpoch } = progress;
  const { metrics, pace = 0, paceUnit } = progress;
  const { loss } = metrics;
  const validation = figuresOfSet(metrics, 'validation');
  const atMost = epochsInStage === undefined ? '' : ` of at most ${epochsInStage}`;
  const steps = stepsInEpoch === undefined ? step : `${Math.min(stepInEpoch, stepsInEpoch)}/${stepsInEpoch}`;
  const rate = pace > 0 ? `, ${rateText(pace)} ${paceUnit}/s` : '';
  return [
    fact('stage', `${stages === undefined ? '' : `${stage + 1} of ${stages} `}"${stageName}"`),
    fact('epoch', `${epochInStage + 1}${atMost}, step ${steps}`),
    ...(progress.now === undefined ? [] : [fact('now', progress.now)]),
    ...(loss === undefined ? [] : [fact('train', lossWords({ ...metrics, loss }))]),
    ...(validation ? [fact('validation', lossWords(validation))] : []),
    fact('progress', `${percentText(progress.ratio).trim()}${rate}${leftText(progress)}`),
  ];
}

/** Formats the remaining time: `, about 1:23 left`. Empty without an estimate. */
function leftText({ remainingSeconds = 0 }: Pick<ProgressFacts, 'remainingSeconds'>): string {
  return remainingSeconds > 0 ? `, about ${durationText(remainingSeconds)} left` : '';
}

const labelCells = 12;

export function fact(label: string, text: string): Line {
  return [span(label.padEnd(labelCells), 'dim'), ...line(text)];
}
