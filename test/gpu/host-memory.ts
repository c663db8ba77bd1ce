// Measures the host memory of a run's first trainer, as a pod would be charged for it.

import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { trainerNeeds } from '@thaw/plan/trainer-needs.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { eventsOf } from '../support/thaw-process.ts';

const pollMilliseconds = 200;

/** Resolves with the result of `running`, and the peak resident bytes of the trainer and its child processes. */
export async function withHostPeak<T>(out: string, running: Promise<T>): Promise<[result: T, peakBytes: number]> {
  let [pid, peakBytes] = [0, 0];
  const timer = setInterval(() => {
    pid ||= Number(eventsOf(textOf(resultFiles(out).events)).find(({ kind }) => kind === 'trainerJoined')?.pid ?? 0);
    peakBytes = Math.max(peakBytes, statusBytes(pid, 'VmHWM'), treeBytes(pid));
  }, pollMilliseconds);
  return [await running.finally(() => clearInterval(timer)), peakBytes];
}

/** The host memory that `thaw plan` estimates for the folder's job, with the data loader of this machine. */
export async function hostEstimateFor(folder: string, env: NodeJS.ProcessEnv): Promise<number> {
  const jobText = readFileSync(path.join(folder, 'job.yaml'), 'utf8');
  const prepared = await prepareJob({
    jobText,
    fileName: 'job.yaml',
    baseDir: folder,
    cacheDirectory: cacheDirectory(env),
  });
  return trainerNeeds(prepared, usableCpuCores()).memoryBytes;
}

function treeBytes(pid: number): number {
  const threads = orElse(() => readdirSync(`/proc/${pid}/task`), []);
  const children = threads.flatMap((thread) => textOf(`/proc/${pid}/task/${thread}/children`).match(/\d+/g) ?? []);
  const command = textOf(`/proc/${pid}/cmdline`);
  // A child shares its parent's pages until it executes a program, and most of its files with its siblings.
  const own = children.map(Number).filter((child) => textOf(`/proc/${child}/cmdline`) !== command);
  return own.reduce((sum, child) => sum + statusBytes(child, 'RssAnon'), statusBytes(pid, 'VmRSS'));
}

function statusBytes(pid: number, field: string): number {
  return 1024 * Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(textOf(`/proc/${pid}/status`))?.[1] ?? 0);
}

/** The complete lines of a file; empty if it does not exist, or no longer. */
function textOf(file: string): string {
  const text = orElse(() => readFileSync(file, 'utf8'), '');
  return file.endsWith('.jsonl') ? text.slice(0, text.lastIndexOf('\n') + 1) : text;
}

function orElse<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
