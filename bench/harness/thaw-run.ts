// Runs `thaw run` as a user would, and times it from outside.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Report } from '@thaw/results/report.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { type Ended, runThaw, type ThawOptions } from '../../test/support/thaw-process.ts';

export interface ThawRun {
  /** Wall time of the whole command. */
  readonly seconds: number;
  /** Total CPU time of all its processes. */
  readonly processorSeconds: number;
  readonly accuracy: number;
  readonly report: Report;
}

/** Runs the folder's `job.yaml`, overwriting its output. */
export async function timedRun(folder: string): Promise<ThawRun> {
  const args = ['run', 'job.yaml', '--trainers', '2', '--out', 'out', '--overwrite'];
  const { seconds, processorSeconds } = await timedCommand(args, { cwd: folder });
  const report = await reportIn(path.join(folder, 'out'));
  return {
    seconds,
    processorSeconds,
    accuracy: report.test.accuracy ?? Number.NaN,
    report,
  };
}

/** Runs an example with one trainer into the subfolder `one`. Its cache is empty, so feature extraction counts. */
export async function timedExample(example: string, folder: string) {
  const job = path.join(repositoryRoot, 'examples', `${example}.yaml`);
  const options = { cwd: folder, env: { THAW_CACHE: await ownCache(path.join(folder, 'cache')) } };
  const { processorSeconds } = await timedCommand(['run', job, '--trainers', '1', '--out', 'one'], options);
  return { options, report: await reportIn(path.join(folder, 'one')), cpuSeconds: processorSeconds };
}

export function testMetric({ test }: Report, name: string): number {
  const value = new Map<string, unknown>(Object.entries(test)).get(name);
  if (typeof value !== 'number') throw new Error(`the report has no test metric ${name}`);
  return value;
}

/** Runs a `thaw` command, and throws if it fails. */
export async function runCommand(args: readonly string[], options: ThawOptions): Promise<Ended> {
  const ended = await runThaw(args, options);
  if (ended.status !== 0) throw new Error(`thaw ${args[0]} exited with ${ended.status}:\n${ended.said}`);
  return ended;
}

export async function timedCommand(
  args: readonly string[],
  options: ThawOptions,
): Promise<Pick<ThawRun, 'seconds' | 'processorSeconds'>> {
  const counted = path.join(options.cwd, 'processor-time');
  const { seconds } = await runCommand(args, { ...options, through: [...counting, counted] });
  return { seconds, processorSeconds: processorSecondsIn(await readFile(counted, 'utf8')) };
}

/** Runs a command, then writes the output of bash's `times` to a file. */
const counting = ['bash', '-c', 'file=$1; shift; "$@"; status=$?; times > "$file"; exit $status', 'bash'];

/** The second line is `12m3.456s 0m7.890s`: user and system time. */
function processorSecondsIn(times: string): number {
  const found = (times.split('\n')[1] ?? '').matchAll(/(\d+)m([\d.]+)s/g);
  return [...found].reduce((sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds), 0);
}
