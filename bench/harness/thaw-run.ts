// Runs `thaw run` as a user would, and times it from outside and from the job's events.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { runThaw, type ThawOptions } from '../../test/support/thaw-process.ts';

export interface ThawRun {
  /** Wall time of the whole command. */
  readonly seconds: number;
  /** Total CPU time of all its processes. */
  readonly processorSeconds: number;
  /** Epoch times per stage, including training, validation and overhead. */
  readonly epochSeconds: readonly (readonly number[])[];
  /** Startup time before the first stage: processes, model loading and determinism checks. */
  readonly startSeconds: number;
  readonly accuracy: number;
  readonly report: Report;
}

interface Event {
  readonly kind: string;
  readonly at: string;
}

/** Runs the folder's `job.yaml`, overwriting its output. */
export async function timedRun(folder: string): Promise<ThawRun> {
  const began = Date.now();
  const args = ['run', 'job.yaml', '--trainers', '2', '--out', 'out', '--overwrite'];
  const { seconds, processorSeconds } = await timedCommand(args, { cwd: folder });
  const files = resultFiles(path.join(folder, 'out'));
  const lines = (await readFile(files.events, 'utf8')).trim().split('\n');
  const events = lines.map((line) => JSON.parse(line) as Event);
  const report = JSON.parse(await readFile(files.report, 'utf8')) as Report;
  const first = events.find(({ kind }) => kind === 'stageStarted');
  return {
    seconds,
    processorSeconds,
    epochSeconds: epochSeconds(events),
    startSeconds: (Date.parse(first?.at ?? '') - began) / 1000,
    accuracy: report.test.accuracy ?? Number.NaN,
    report,
  };
}

/** Runs a `thaw` command, and throws if it fails. */
export async function timedCommand(
  args: readonly string[],
  options: ThawOptions,
): Promise<Pick<ThawRun, 'seconds' | 'processorSeconds'>> {
  const counted = path.join(options.cwd, 'processor-time');
  const { status, stderr, seconds } = await runThaw(args, { ...options, through: [...counting, counted] });
  if (status !== 0) throw new Error(`thaw ${args[0]} exited with ${status}:\n${stderr}`);
  return { seconds, processorSeconds: processorSecondsIn(await readFile(counted, 'utf8')) };
}

/** Runs a command, then writes the output of bash's `times` to a file. */
const counting = ['bash', '-c', 'file=$1; shift; "$@"; status=$?; times > "$file"; exit $status', 'bash'];

/** The second line is `12m3.456s 0m7.890s`: user and system time. */
function processorSecondsIn(times: string): number {
  const found = (times.split('\n')[1] ?? '').matchAll(/(\d+)m([\d.]+)s/g);
  return [...found].reduce((sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds), 0);
}

function epochSeconds(events: readonly Event[]): number[][] {
  const stages: number[][] = [];
  let last = 0;
  for (const { kind, at } of events) {
    if (kind === 'stageStarted') stages.push([]);
    else if (kind === 'epochEvaluated') stages.at(-1)?.push((Date.parse(at) - last) / 1000);
    else continue;
    last = Date.parse(at);
  }
  return stages;
}
