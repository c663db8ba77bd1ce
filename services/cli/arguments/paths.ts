// Says where a run has its output folder, how a path is shown to the user, and which command takes a run up again.

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { ParsedJob } from '@thaw/common/job/parse.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { sweepFiles } from '@thaw/common/results/sweep-files.ts';
import { leadsOut } from '@thaw/common/system/leads-out.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import type { World } from '../world.ts';

/** Folder of the result. A relative path starts at the current folder, like every output of a command. */
export function outputFolder({ cwd }: Pick<World, 'cwd'>, { job }: ParsedJob, out?: string): string {
  const uri = job.spec.output.uri ?? `file:out/${job.metadata.name}`;
  return path.resolve(cwd, out ?? uri.replace(/^file:/, ''));
}

/** A path as the user would type it. */
export function shownPath({ cwd }: Pick<World, 'cwd'>, file: string): string {
  const relative = path.relative(cwd, file);
  return relative === '' ? '.' : leadsOut(relative) ? file : relative;
}

/** A path as the user would type it in a command, quoted for a shell. */
export function typedPath(world: Pick<World, 'cwd'>, file: string): string {
  return shellWord(shownPath(world, file));
}

/**
 * What to type next for a run without a result: a run that has begun can be resumed; before that there is nothing to go
 * on with.
 */
export function nextTime(world: Pick<World, 'cwd' | 'command'>, out: string): string {
  const { events } = resultFiles(out);
  const line = `${world.command} run --resume ${typedPath(world, out)}`;
  if (existsSync(sweepFiles(out).record)) return `\`${line}\` goes on`;
  if (!existsSync(events)) return 'the same command starts anew';
  const [step] =
    [...readFileSync(events, 'utf8').matchAll(/"kind":"snapshotStored".*"step":(\d+)/g)].at(-1)?.slice(1) ?? [];
  const goesOn = step === undefined ? `\`${line}\` goes on` : `\`${line}\` goes on after step ${step}`;
  return isValidated(events) ? `${goesOn}, and with --finish makes a model of the best epoch so far` : goesOn;
}

/** Whether a run has validated an epoch, by its log of events. */
export function isValidated(events: string): boolean {
  return (
    existsSync(events) && /"kind":"(epochEvaluated|stageReused|stageContinued)"/.test(readFileSync(events, 'utf8'))
  );
}
