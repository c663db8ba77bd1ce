// Reads finished, stopped and running runs from their output folders, and the trials of a sweep from its own.

import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { decisiveFields } from '@thaw/job/job-digest.ts';
import { runSeconds } from '@thaw/results/activities.ts';
import { readJobMarker, stateOf } from '@thaw/results/output-folder/claim-folder.ts';
import { readSavedJob } from '@thaw/results/output-folder/saved-job.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readRunSummary } from '@thaw/results/run-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { readTrainedSamples } from '@thaw/results/trained-samples.ts';
import { ranked, type Trial } from '@thaw/sweep/compare-trials.ts';
import type { Settings } from '@thaw/sweep/schema.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import type { SweepRecord } from '../sweep/sweep-folder.ts';
import type { ComparedRun } from './compared-run.ts';

export interface StoredRun {
  readonly folder: string;
  readonly name: string;
  /** Running, Suspended, Succeeded, Failed, Cancelled or Stopped. */
  readonly state: string;
  /** Start time in milliseconds since 1970. */
  readonly begunAt: number;
  /** The report of a finished run. */
  readonly report: Report | null;
  /** The job fields that affect the trained model, by dotted name. */
  readonly fields: Settings;
  /** The validation metric that selects the best epoch. */
  readonly metric: string;
}

/** Reads the run in an output folder. Throws OutputConflict if there is none. */
export async function readRun(folder: string): Promise<StoredRun> {
  const files = resultFiles(folder);
  const mark = await readJobMarker(files.jobMark);
  if (!mark) throw new ThawError('OutputConflict', `${folder} contains no run; expected a run's output folder`);
  const { resolved } = await readSavedJob(folder);
  // A resume replaces the saved job.
  const { birthtimeMs } = await stat(files.events).catch(() => stat(files.givenJob));
  const report = await readFile(files.report, 'utf8').then(
    (text) => JSON.parse(text) as Report,
    () => null,
  );
  const isSuspended = stateOf(mark) === 'Running' && (await readRunSummary(files.events)).isSuspended;
  return {
    folder,
    name: mark.name,
    state: isSuspended ? 'Suspended' : stateOf(mark),
    begunAt: birthtimeMs,
    report,
    fields: flattened(decisiveFields(resolved)),
    metric: resolved.output.metric,
  };
}

/** Flattens an object to dotted names. Arrays of objects are traversed; other arrays are treated as values. */
function flattened(value: unknown, name = ''): Settings {
  const isList = Array.isArray(value) && value.some((item) => item !== null && typeof item === 'object');
  const isObject = value !== null && typeof value === 'object' && (isList || !Array.isArray(value));
  if (!isObject) return { [name]: value };
  const inner = Object.entries(value as object).map(([key, one]) => {
    const segment = isList ? `[${key}]` : name === '' ? key : `.${key}`;
    return flattened(one, `${name}${segment}`);
  });
  return Object.assign({}, ...inner) as Settings;
}

/** The fields in which the runs differ, each with every run's own value. */
export function differences(runs: readonly StoredRun[]): readonly Settings[] {
  const names = [...new Set(runs.flatMap(({ fields }) => Object.keys(fields)))];
  const differing = names.filter((name) => new Set(runs.map(({ fields }) => JSON.stringify(fields[name]))).size > 1);
  return runs.map(({ fields }) => Object.fromEntries(differing.map((name) => [name, fields[name] ?? null])));
}

/** Whether the runs were validated on the same samples with the same labels and classes. */
export async function shareValidationSet(runs: readonly StoredRun[]): Promise<boolean> {
  const saved = await Promise.all(runs.map(({ folder }) => readSavedJob(folder)));
  if (new Set(saved.map(({ dataDigest }) => dataDigest)).size === 1) return true;
  const records = await Promise.all(runs.map(({ folder }) => readTrainedSamples(resultFiles(folder).savedSamples)));
  return records.every((record) => record && record.validationDigest === records[0]?.validationDigest);
}

/** Prepares runs for comparison, best first if they are ranked. `page` is the folder that the page will be written to. */
export async function comparedRuns(
  runs: readonly StoredRun[],
  page: string,
  { isRanked = true } = {},
): Promise<readonly ComparedRun[]> {
  const metric = runs[0]?.metric ?? 'loss';
  const settings = differences(runs);
  const compared = await Promise.all(
    runs.map(async ({ folder, name, state, report }, index): Promise<ComparedRun> => {
      const { curve, seconds } = await readCurve(folder, metric);
      return {
        name: runs.some((one) => one.folder !== folder && one.name === name) ? path.basename(folder) : name,
        state,
        settings: settings[index] ?? {},
        value: bestOf(curve, metric),
        early: null,
        epochs: curve.length,
        seconds: report ? runSeconds(report) : seconds,
        curve,
        report: report ? path.relative(page, resultFiles(folder).page) : null,
      };
    }),
  );
  const rank = ({ value }: ComparedRun): number =>
    isLowerBetter(metric) ? (value ?? Infinity) : -(value ?? -Infinity);
  return isRanked ? compared.toSorted((a, b) => rank(a) - rank(b)) : compared;
}

interface SweepLocation {
  readonly out: string;
  /** The folder that the page will be written to. */
  readonly page: string;
  readonly record: SweepRecord;
}

/** The trials of a sweep, the best first. */
export async function comparedTrials({ out, page, record }: SweepLocation): Promise<readonly ComparedRun[]> {
  const { trials, shape, winner } = record;
  const { metric } = shape;
  const judged = ranked(trials, { isLessBetter: isLowerBetter(metric) });
  const others = trials.filter((trial) => !judged.includes(trial));
  return Promise.all(
    [...judged, ...others].map(async (trial): Promise<ComparedRun> => {
      const folder = sweepFiles(out).trial(trial.number);
      const { curve } = await readCurve(folder, metric);
      const last = trial.standings.at(-1);
      return {
        name: `trial ${trial.number}`,
        state: stateText(trial, winner),
        settings: trial.settings,
        curve,
        value: last?.value ?? null,
        early: trial.standings[0]?.value ?? null,
        test: trial.test,
        epochs: last?.epochs ?? 0,
        seconds: trial.seconds,
        report: trial.number === winner || trial.test ? path.relative(page, resultFiles(folder).page) : null,
      };
    }),
  );
}

function stateText({ state, number, failure }: Trial, winner: number | null): string {
  if (number === winner) return 'best';
  if (state === 'failed' || state === 'impossible') return `${state}: ${failure?.split('\n')[0]}`;
  return { running: 'running', paused: 'stopped early', trained: 'trained' }[state];
}

async function readCurve(folder: string, metric: string) {
  const { validated, firstEvent: first, lastEvent: last } = await readRunSummary(resultFiles(folder).events);
  const points = [...validated.values()].flatMap(({ epoch, validation }) => {
    const y = validation?.[metric];
    return typeof y === 'number' ? [{ x: epoch + 1, y }] : [];
  });
  const seconds = first && last ? (Date.parse(last.at) - Date.parse(first.at)) / 1000 : 0;
  return { curve: points.sort((a, b) => a.x - b.x), seconds };
}

function bestOf(curve: readonly { readonly y: number }[], metric: string): number | null {
  const values = curve.map(({ y }) => y);
  if (values.length === 0) return null;
  return isLowerBetter(metric) ? Math.min(...values) : Math.max(...values);
}
