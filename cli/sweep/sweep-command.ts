// Implements `thaw run` for a sweep file or the output folder of a stopped sweep.

import path from 'node:path';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { isSweep, parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { fieldOverrides, readJobText } from '@thaw/terminal/command/options.ts';
import { shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { idleSweepWarnings } from '../commands/idle-options.ts';
import { exitStatus, type RunOptions } from '../commands/run-options.ts';
import { viewMode } from '../view/run-view.ts';
import { readSweepFile, type SweepChoice } from './read-sweep.ts';
import { runSweep } from './run-sweep.ts';
import { type ReadSweep, readSweepRecord } from './sweep-folder.ts';
import { createSweepView, type SweepEnding } from './sweep-view.ts';

/** Whether the file or the --resume folder belongs to a sweep. Cross-validation counts as a sweep. */
export async function isForSweep(
  world: World,
  file: string | undefined,
  { resume, folds }: Partial<Pick<RunOptions, 'resume' | 'folds'>> = {},
): Promise<boolean> {
  if (folds !== undefined) return true;
  if (resume !== undefined) return (await readSweepRecord(path.resolve(world.cwd, resume))) !== null;
  return file !== undefined && isSweep(await readJobText(path.resolve(world.cwd, file)).catch(() => ''));
}

/** The output folder of a sweep. `file`: absent if --resume names the folder. */
export async function sweepFolder(world: World, file: string | undefined, options: RunOptions): Promise<string> {
  const named = options.out ?? options.resume;
  if (named !== undefined || file === undefined) return path.resolve(world.cwd, named ?? '');
  return folderOf(world, await readSweepFile(world, file, choiceOf(options)));
}

function choiceOf(options: RunOptions): SweepChoice {
  return { set: fieldOverrides(options), folds: options.folds };
}

function folderOf({ cwd }: World, given: ReadSweep): string {
  return path.resolve(cwd, 'out', parseSweep(given).sweep.metadata.name);
}

/** Runs the sweep and returns the exit status. */
export async function sweepLocally(world: World, file: string | undefined, options: RunOptions): Promise<number> {
  const { stdout, stderr, env } = world;
  const view = createSweepView(viewMode({ json: options.json, isTerminal: stderr.isTTY === true, env }), {
    stdout,
    stderr,
  });
  let out = path.resolve(world.cwd, options.out ?? options.resume ?? '');
  const ending = await begin().catch((thrown: unknown): SweepEnding => {
    const { code, message } = toThawError(thrown);
    return { kind: 'failed', code, message, isBegun: false };
  });
  const { page, best, bestJob } = sweepFiles(out);
  view.end(ending, {
    predict: `${world.command} predict ${typedPath(world, best)} FILE`,
    resume: `${world.command} run --resume ${typedPath(world, out)}`,
    page: shownPath(world, page),
    bestJob: shownPath(world, bestJob),
  });
  return exitStatus[ending.kind === 'stopped' ? 'cancelled' : ending.kind];

  async function begin(): Promise<SweepEnding> {
    const given =
      file === undefined || options.resume !== undefined ? null : await readSweepFile(world, file, choiceOf(options));
    if (!given) await reportEdits(world, out, file, options);
    for (const idle of idleSweepWarnings(options)) writeText(stderr, `warning: ${idle}\n`);
    if (given && options.out === undefined) out = folderOf(world, given);
    return runSweep(world, given, { options: { ...options, out }, view });
  }
}

/** A sweep's trials must stay comparable, so a resume accepts no corrections. */
async function reportEdits(
  { cwd, stderr }: World,
  out: string,
  file: string | undefined,
  options: RunOptions,
): Promise<void> {
  const record = await readSweepRecord(out);
  if (!record) return;
  const edits = fieldOverrides(options).filter((field) => !record.set.includes(field));
  for (const { fileName, text } of record.named ? [record, record.named] : [record]) {
    const now = await readJobText(path.resolve(cwd, fileName)).catch(() => text);
    // The sweep of a cross-validation is generated under its job file's name.
    if (now !== text && isSweep(now) === isSweep(text)) edits.push(fileName);
  }
  if (file !== undefined && !edits.includes(file)) {
    const given = await readJobText(path.resolve(cwd, file)).catch(() => null);
    if (given !== record.text && given !== record.named?.text) edits.push(file);
  }
  if (edits.length === 0) return;
  const found = `the sweep resumes with its stored job, without the changes in ${edits.join(', ')}`;
  writeText(stderr, `warning: ${plainText(found)}; to apply them, start over with --overwrite\n`);
}
