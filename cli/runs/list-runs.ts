// Lists the runs and sweeps in a folder of output folders, for `thaw runs`.

import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { readJobMarker, stateOf } from '@thaw/results/output-folder/claim-folder.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { definedTest } from '@thaw/results/undefined-metrics.ts';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { testedMetrics } from '@thaw/sweep/tested-metrics.ts';
import { readSweepRecord, type SweepRecord } from '../sweep/sweep-folder.ts';
import { differences, readRun, type StoredRun } from './read-runs.ts';

export interface ListedRun extends Pick<StoredRun, 'folder' | 'name' | 'state' | 'begunAt'> {
  /** Test metrics of a finished run. For a sweep, those of the best trial, or the mean if all trials are tested. */
  readonly test: Report['test'] | null;
  /** The run's values of the fields that differ between the listed runs. For a sweep, the best trial's settings. */
  readonly settings: Readonly<Record<string, unknown>>;
  /** How many trials a sweep has; null for an ordinary run. */
  readonly trials: number | null;
}

interface Listing {
  /** The newest first. */
  readonly runs: readonly ListedRun[];
  /** Error messages for unreadable runs. */
  readonly unread: readonly string[];
}

/** Reads the immediate subfolders, skipping those that contain neither a run nor a sweep. */
export async function listRuns(folder: string): Promise<Listing> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw new ThawError('SourceNotFound', `${folder}: no such folder; expected a folder that contains output folders`, {
      cause,
    });
  });
  const unread: string[] = [];
  const found = await Promise.all(
    names.map((name) =>
      readEither(path.join(folder, name)).catch((thrown: unknown) => {
        // Only our own errors name the file that they are about.
        const prefix = thrown instanceof ThawError ? '' : `${path.join(folder, name)}: `;
        unread.push(`${prefix}${toThawError(thrown).message}`);
        return null;
      }),
    ),
  );
  const runs = found.filter((one): one is StoredRun => one !== null && 'fields' in one);
  const settings = differences(runs);
  const listed = runs.map((run, index) => listedRun(run, settings[index] ?? {}));
  const sweeps = found.filter((one): one is ListedRun => one !== null && 'trials' in one);
  return { runs: [...listed, ...sweeps].toSorted((a, b) => b.begunAt - a.begunAt), unread: unread.toSorted() };
}

/** Reads a run or sweep. Returns null if the folder contains neither. */
async function readEither(folder: string): Promise<StoredRun | ListedRun | null> {
  const sweep = await readSweepRecord(folder);
  if (sweep) return listedSweep(folder, sweep);
  return (await readJobMarker(resultFiles(folder).jobMark)) ? readRun(folder) : null;
}

function listedRun({ folder, name, state, begunAt, report }: StoredRun, settings: ListedRun['settings']): ListedRun {
  return { folder, name, state, begunAt, test: report && definedTest(report.test), settings, trials: null };
}

async function listedSweep(folder: string, record: SweepRecord): Promise<ListedRun> {
  const { trials, winner } = record;
  const files = sweepFiles(folder);
  const best = winner === null ? null : await readRun(files.trial(winner));
  const mark = await readJobMarker(resultFiles(folder).jobMark);
  const tested = testedMetrics(trials);
  const means = Object.fromEntries(tested.map(({ name, mean }) => [name, mean]));
  const bestSettings = trials.find(({ number }) => number === winner)?.settings ?? {};
  return {
    folder,
    name: parseSweep(record).sweep.metadata.name,
    state: mark ? stateOf(mark) : 'Stopped',
    begunAt: (await stat(files.trials)).birthtimeMs,
    test: best?.report ? { ...definedTest(best.report.test), ...means } : null,
    settings: tested.length > 0 ? {} : bestSettings,
    trials: trials.length,
  };
}
