// Determines a run's outcome from the coordinator's last message, the lost processes and the output folder.

import { existsSync } from 'node:fs';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { jobOfRun } from '@thaw/job/run-names.ts';
import { epochsField } from '@thaw/job/set-fields.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readReport } from '@thaw/results/run-files.ts';
import { inferenceCommand } from '@thaw/tasks/tasks.ts';
import { fieldOverrides, readJobText } from '@thaw/terminal/command/options.ts';
import { resumeHint, shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { withCommandName } from '../error-text.ts';
import { reportedExitReason } from '../processes/exit-reason.ts';
import type { LostProcess } from '../processes/local-run.ts';
import type { RunEnding } from '../view/run-view.ts';
import type { FollowOutcome } from './follow-job.ts';
import type { Run } from './run-options.ts';

const nothingWritten = 'Nothing was written.';
/** The remedies of these errors change the dataset, the model or the batches, so the run cannot be resumed after them. */
const newRunRemedies: Readonly<Record<string, string>> = {
  TooManyBadSamples: 'First raise data.maxBadSamples, or fix the files and restart with --overwrite',
  GpuOutOfMemory: 'After a change to the job file, restart with --overwrite instead',
  OutOfMemory: 'After a change to the job file, restart with --overwrite instead',
  WorseThanBefore: 'After a change to the job file, restart with --overwrite instead',
  NothingLeft: 'After a change to the job file, restart with --overwrite instead',
};

export async function endingOf(run: Run, { jobEnd, lost }: FollowOutcome): Promise<RunEnding> {
  const { world, out, stopping, children } = run;
  if (jobEnd?.phase === 'Succeeded') {
    const success = await successOf(world, out);
    return { ...success, ...(await suggestedRun(run, success.report)) };
  }
  const savedText = savedFilesText(run);
  if (stopping.isRequested || jobEnd?.phase === 'Cancelled') return { kind: 'cancelled', kept: savedText };
  if (jobEnd?.failure) {
    const { code, trainer } = jobEnd.failure;
    const message = withCommandName(jobEnd.failure.message, world.command);
    // A lost process is the cause only if its error code matches. Otherwise it exited because of the failure.
    const cause = lost && lost.code === code ? `\n(${lost.message})` : '';
    const atFault = lost?.child ?? children.findLast(({ name }) => name === trainer);
    const logLines = atFault?.lastLines() ?? [];
    const savedAndRemedy = newRunRemedies[code] ? `${savedText} ${newRunRemedies[code]}.` : savedText;
    return { kind: 'failed', code, message: `${message}${cause}`, kept: savedAndRemedy, logLines };
  }
  if (lost) return { kind: 'failed', ...lossReason(lost), kept: savedText, logLines: lost.child.lastLines() };
  return refused({ code: 'CoordinatorLost', message: 'the coordinator does not respond' }, savedText);
}

/** Reads the outcome of a successful run from its output folder. */
export async function successOf(
  world: World,
  out: string,
): Promise<Extract<RunEnding, { readonly kind: 'succeeded' }>> {
  const report = await readReport(out);
  const served = report.serving && jobOfRun(out);
  const predictCommand = `${world.command} ${inferenceCommand(typedPath(world, served ?? out), report.task)}`;
  return { kind: 'succeeded', out: shownPath(world, out), report, predictCommand };
}

/**
 * Turns the report's advice into a command. Returns none if the job file is unavailable, the job is recurring, or it
 * uses a preset instead of the stages that the advice refers to.
 */
async function suggestedRun(
  { world, jobFile, out, options }: Run,
  { advice, serving }: Report,
): Promise<{ readonly betterCommand?: string }> {
  if (!advice?.set || jobFile === null || serving) return {};
  const nameOf = (field: string): string => field.slice(0, field.indexOf('='));
  const replaced = advice.set.map(nameOf);
  const isKept = (name: string): boolean => !replaced.some((outer) => name === outer || name.startsWith(`${outer}.`));
  // Epochs are a field of the schedule, and are dropped with it.
  const scheduleField = (name: string): string => (name === epochsField ? 'train.schedule.epochs' : name);
  const retainedOverrides = fieldOverrides(options).filter(
    (field) => isKept(nameOf(field)) && isKept(scheduleField(nameOf(field))),
  );
  const set = [...retainedOverrides, ...advice.set];
  const isValid = await readJobText(jobFile)
    .then((text) => parseJobFile(text, jobFile, set))
    .then(
      () => true,
      () => false,
    );
  if (!isValid) return {};
  const fields = set.map((field) => `--set ${shellWord(field)}`);
  const next = nextFolder(out);
  const words = [world.command, 'run', typedPath(world, jobFile), ...fields, '--out', typedPath(world, next)];
  return { betterCommand: words.join(' ') };
}

/** Returns the next unused sibling of an output folder: out/pets-2. */
function nextFolder(out: string): string {
  const [, stem = out, number = '1'] = /^(.*?)(?:-(\d{1,4}))?$/s.exec(out) ?? [];
  for (let next = Number(number) + 1; ; next++) if (!existsSync(`${stem}-${next}`)) return `${stem}-${next}`;
}

/** The outcome of a run whose job never started. */
export function endingOfError(run: Run, { code, message }: ThawError): RunEnding {
  const savedText = savedFilesText(run);
  if (run.stopping.isRequested || code === 'Cancelled') return { kind: 'cancelled', kept: savedText };
  return { kind: 'failed', code, message: withCommandName(message, run.world.command), kept: savedText, logLines: [] };
}

/** The outcome of a job that was rejected before it started. `savedText` is a sentence about the files that were written. */
export function refused(
  { code, message }: { readonly code: string; readonly message: string },
  savedText = nothingWritten,
): RunEnding {
  return { kind: 'failed', code, message, kept: savedText, logLines: [] };
}

/**
 * Explains why a process was lost. A trainer that failed to start or was rejected never joined the job, so the reason
 * comes from its last log line instead of the coordinator.
 */
function lossReason({ child, code, message }: LostProcess): { code: string; message: string } {
  return reportedExitReason(child) ?? { code, message };
}

/**
 * Describes the files that an unfinished run leaves behind. Until this job claims the folder, its contents belong to
 * another job.
 */
function savedFilesText({ world, out, children }: Run): string {
  const { events, logs } = resultFiles(out);
  const claimed = children.some(({ name }) => name === 'nats-server');
  if (!claimed) return nothingWritten;
  const savedText = [
    ...(existsSync(events) ? [`events in ${shownPath(world, events)}`] : []),
    ...(existsSync(logs) ? [`logs in ${shownPath(world, logs)}`] : []),
  ];
  return `Saved: ${savedText.join(', ')}. No model was written; ${resumeHint(world, out)}.`;
}
