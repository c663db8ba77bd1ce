// Reads the outcome of a stopped run from its output folder: from the report if it succeeded, otherwise from the last
// event.

import { runSeconds } from '@thaw/results/activities.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { leakOf, metricsIn } from '@thaw/results/metric-text.ts';
import type { JobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readEventLines, readReport } from '@thaw/results/run-files.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';

export interface StoppedRun {
  readonly name: string;
  /** Killed means that the coordinator died before recording an outcome. */
  readonly state: 'Succeeded' | 'Failed' | 'Cancelled' | 'Killed';
  readonly jobDigest: string;
  /** The error code of a failed run. */
  readonly code?: string;
  readonly message?: string;
  readonly weightsDigest?: string;
  readonly test?: Metrics;
  readonly seconds?: number;
}

export async function readStoppedRun(out: string, mark: JobMarker): Promise<StoppedRun> {
  const { name, jobDigest } = mark;
  if (mark.state === 'Succeeded') {
    const report = await readReport(out);
    const { weightsDigest } = report;
    const test = { ...metricsIn(report.test), ...leakOf(report.test) };
    return { name, state: 'Succeeded', jobDigest, weightsDigest, test, seconds: runSeconds(report) };
  }
  const last = mark.pid === null ? await lastEvent(out) : null;
  if (last?.kind === 'jobFailed') {
    return { name, state: 'Failed', jobDigest, code: last.code, message: last.message };
  }
  if (last?.kind === 'jobCancelled') return { name, state: 'Cancelled', jobDigest, message: last.reason };
  const state = mark.pid !== null ? 'Killed' : mark.state === 'Cancelled' ? 'Cancelled' : 'Failed';
  return { name, state, jobDigest };
}

/** Returns the last event of a run, or null. Ignores an incomplete last line. */
async function lastEvent(out: string): Promise<JobEvent | null> {
  const line = (await readEventLines(resultFiles(out).events)).at(-1) ?? '';
  return line === '' ? null : (JSON.parse(line) as JobEvent);
}
