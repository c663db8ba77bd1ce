// Reads from an output folder how a run ended that is not under way: from its report where it has succeeded, else from
// its last event.

import { readFile } from 'node:fs/promises';
import type { Metrics } from '@thaw/common/results/figures.ts';
import type { JobEvent } from '@thaw/common/results/job-event.ts';
import { metricsIn } from '@thaw/common/results/metric-text.ts';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import type { JobMark } from '@thaw/coordinator/output/output-folder.ts';

export interface StoppedRun {
  readonly name: string;
  /** How the run ended. Killed: the coordinator did not get to say it. */
  readonly state: 'Succeeded' | 'Failed' | 'Cancelled' | 'Killed';
  readonly jobDigest: string;
  /** Why there is no result, as a code of the catalogue. */
  readonly code?: string;
  readonly message?: string;
  readonly weightsDigest?: string;
  readonly test?: Metrics;
  readonly seconds?: number;
}

export async function readStoppedRun(out: string, mark: JobMark): Promise<StoppedRun> {
  const { name, jobDigest } = mark;
  if (mark.state === 'Succeeded') {
    const report = JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as Report;
    const { weightsDigest } = report;
    const test = metricsIn(report.test);
    return { name, state: 'Succeeded', jobDigest, weightsDigest, test, seconds: report.seconds.total };
  }
  const last = mark.pid === null ? await lastEvent(out) : null;
  if (last?.kind === 'jobFailed') {
    return { name, state: 'Failed', jobDigest, code: last.code, message: last.message };
  }
  if (last?.kind === 'jobCancelled') return { name, state: 'Cancelled', jobDigest, message: last.reason };
  const state = mark.pid !== null ? 'Killed' : mark.state === 'Cancelled' ? 'Cancelled' : 'Failed';
  return { name, state, jobDigest };
}

/** The last event of a run; null where there is none. The last line of the file may be torn. */
async function lastEvent(out: string): Promise<JobEvent | null> {
  const text = await readFile(resultFiles(out).events, 'utf8').catch(() => '');
  const line =
    text
      .slice(0, Math.max(0, text.lastIndexOf('\n')))
      .split('\n')
      .at(-1) ?? '';
  return line === '' ? null : (JSON.parse(line) as JobEvent);
}
