// Resolves a run's output folder, formats paths for display, and suggests the command that resumes a run.

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import type { World } from './world.ts';

/** Returns the output folder. Like every output path, it is relative to the working directory. */
export function outputFolder({ cwd }: Pick<World, 'cwd'>, { job }: ParsedJob, out?: string): string {
  const uri = job.spec.output.uri ?? `file:out/${job.metadata.name}`;
  return path.resolve(cwd, out ?? uri.replace(/^file:/, ''));
}

/** Formats a path for display: relative if it is inside the working directory, otherwise absolute. */
export function shownPath({ cwd }: Pick<World, 'cwd'>, file: string): string {
  const relative = path.relative(cwd, file);
  return relative === '' ? '.' : escapesFolder(relative) ? file : relative;
}

/** Formats a path for a suggested command, with shell quoting. */
export function typedPath(world: Pick<World, 'cwd'>, file: string): string {
  return shellWord(shownPath(world, file));
}

/** Explains how to continue an unfinished run. Only a run that has logged events can be resumed. */
export function resumeHint(world: Pick<World, 'cwd' | 'command'>, out: string): string {
  const { events } = resultFiles(out);
  const line = `${world.command} run --resume ${typedPath(world, out)}`;
  if (existsSync(sweepFiles(out).record)) return `\`${line}\` resumes`;
  if (!existsSync(events)) return 'run the same command to start again';
  const [step] =
    [...readFileSync(events, 'utf8').matchAll(/"kind":"snapshotStored".*"step":(\d+)/g)].at(-1)?.slice(1) ?? [];
  const hint = step === undefined ? `\`${line}\` resumes` : `\`${line}\` resumes after step ${step}`;
  return hasValidatedEpoch(events) ? `${hint}; add --finish to export the best epoch so far` : hint;
}

/** Whether a run's event log contains a validated epoch. */
export function hasValidatedEpoch(events: string): boolean {
  return (
    existsSync(events) && /"kind":"(epochEvaluated|stageReused|stageContinued)"/.test(readFileSync(events, 'utf8'))
  );
}
