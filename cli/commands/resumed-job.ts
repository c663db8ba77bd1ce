// Chooses the job file and the overrides of `thaw run --resume`. An edit of the run's job file is applied or reported.

import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { valueAt } from '@thaw/job/problems.ts';
import { epochsField, setField } from '@thaw/job/set-fields.ts';
import { completedJob } from '@thaw/job/short-form.ts';
import { jobFolder } from '@thaw/plan/job-folder.ts';
import { requireJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { readSavedJob, type SavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { fieldOverrides, readJobText } from '@thaw/terminal/command/options.ts';
import { hasValidatedEpoch, shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { parse } from 'yaml';
import { readStoppedRun } from '../job-control/stopped-run.ts';
import type { RunOptions } from './run-options.ts';

export interface ChosenJob {
  /** The job file, or null for the text that the run has stored. */
  readonly file: string | null;
  /** The run's earlier overrides, which precede the command line's. */
  readonly inherited: readonly string[];
  readonly parsed: ParsedJob;
  readonly notice?: string | undefined;
  /** Set if the run was started with --fresh. */
  readonly stagesSince?: number | undefined;
}

/** `given` is the job file on the command line, if any. Throws OutputConflict if there is no run to resume. */
export async function resumedJob(world: World, given: string | null, options: RunOptions): Promise<ChosenJob> {
  const out = path.resolve(world.cwd, options.resume ?? '');
  const saved = await readSavedJob(out);
  if (options.finish && !hasValidatedEpoch(resultFiles(out).events)) {
    const found = `${typedPath(world, out)}: no epoch has been validated yet`;
    throw new ThawError('OutputConflict', `${found}; resume without --finish until one has`);
  }
  const { file, notice } = given === null ? await editedFile(world, out, saved, options) : { file: given };
  const text = file === null ? saved.jobText : await readJobText(path.resolve(world.cwd, file));
  const [before, now] = [contentOf(saved.jobText), contentOf(text)];
  const hasNewEpochs = fieldOverrides(options).some(setsEpochs);
  // An earlier override would hide an edit of its field, and an earlier --epochs would cap a larger one.
  const inherited = (saved.set ?? []).filter(
    (one) => !(hasNewEpochs && setsEpochs(one)) && isDeepStrictEqual(overridden(before, one), overridden(now, one)),
  );
  const parsed = parseJobFile(text, file ?? saved.fileName, [...inherited, ...fieldOverrides(options)]);
  return { file, inherited, parsed, notice, stagesSince: saved.stagesSince };
}

function setsEpochs(override: string): boolean {
  return setField(override).path[1] === epochsField;
}

const settingErrors = ['NonFinite', 'TooManyBadSamples', 'BucketUnavailable'];

/** An edit after one of these errors is its remedy. After any other stop, it may as well be for the next experiment. */
async function editedFile(
  world: World,
  out: string,
  saved: SavedJob,
  { finish }: RunOptions,
): Promise<Pick<ChosenJob, 'file' | 'notice'>> {
  const location = path.join(jobFolder(saved, out), path.basename(saved.fileName));
  // A file that can no longer be decoded has been edited, and a missing one has not.
  const text = await readJobText(location).catch(({ code }: ThawError) => (code === 'JobInvalid' ? '' : saved.jobText));
  if (isDeepStrictEqual(contentOf(text), contentOf(saved.jobText))) return { file: null };
  const file = shownPath(world, location);
  const { code = '' } = await readStoppedRun(out, await requireJobMarker(out));
  if (!finish && settingErrors.includes(code)) return { file, notice: `resuming with the edited ${file}` };
  const command = `${world.command} run ${typedPath(world, location)} --resume ${typedPath(world, out)}`;
  return {
    file: null,
    notice: `${file} was edited, but the run resumes with its stored job; \`${command}\` applies the edit`,
  };
}

/** A job file may be invalid without its overrides, so it is not validated. */
function contentOf(text: string): unknown {
  try {
    return completedJob(parse(text, { logLevel: 'error' }), '').value;
  } catch {
    return text;
  }
}

/** The part of a job file that an override replaces. */
function overridden(job: unknown, override: string): unknown {
  const { path: field, value } = setField(override);
  // `data=PATH` and `model=NAME` set only the source.
  if (field.length === 2 && typeof value === 'string') return valueAt(job, [...field, 'source']) ?? valueAt(job, field);
  if (field[1] !== epochsField) return valueAt(job, field);
  const schedule = valueAt(job, ['spec', 'train', 'schedule']);
  return [valueAt(schedule, ['stages']) ?? schedule].flat().map((one) => valueAt(one, ['epochs']));
}
