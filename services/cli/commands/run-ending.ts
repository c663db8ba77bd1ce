// Says how a run ended: from the coordinator's last message, the processes that were lost and the files in the output
// folder.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseJobFile } from '@thaw/common/job/parse.ts';
import { epochsField } from '@thaw/common/job/set-fields.ts';
import { jobOfRun } from '@thaw/common/repeat/run-names.ts';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { askCommand } from '@thaw/common/tasks.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { fieldsOf, readJobText } from '../arguments/options.ts';
import { nextTime, shownPath, typedPath } from '../arguments/paths.ts';
import { asTyped } from '../error-text.ts';
import type { Lost } from '../processes/local-run.ts';
import { ownReason } from '../processes/own-reason.ts';
import type { RunEnding } from '../view/run-view.ts';
import type { World } from '../world.ts';
import type { Followed } from './follow-job.ts';
import type { Run } from './run-options.ts';

const nothingWritten = 'Nothing was written.';
/** Advice for bad samples. With other files, or another limit, it is another job. */
const afterMending = 'repair or remove them, or raise data.maxBadSamples, and begin anew with --overwrite';

export async function endingOf(run: Run, { jobEnd, lost }: Followed): Promise<RunEnding> {
  const { world, out, stopping, children } = run;
  if (jobEnd?.phase === 'Succeeded') {
    const success = await successOf(world, out);
    return { ...success, ...(await betterRun(run, success.report)) };
  }
  const kept = keptIn(run);
  if (stopping.asked || jobEnd?.phase === 'Cancelled') return { kind: 'cancelled', kept };
  if (jobEnd?.failure) {
    const { code, trainer } = jobEnd.failure;
    const message = asTyped(jobEnd.failure.message, world.command);
    // A lost process is named as the cause; one that gave its own reason only ended because of the failure.
    const cause = lost && lost.code === code ? `\n(${lost.message})` : '';
    const atFault = lost?.child ?? children.findLast(({ name }) => name === trainer);
    const logLines = atFault?.lastLines() ?? [];
    const left = code === 'TooManyBadSamples' ? keptIn(run, afterMending) : kept;
    return { kind: 'failed', code, message: `${message}${cause}`, kept: left, logLines };
  }
  if (lost) return { kind: 'failed', ...saidBy(lost), kept, logLines: lost.child.lastLines() };
  return { kind: 'failed', code: 'CoordinatorLost', message: 'the coordinator does not answer', kept, logLines: [] };
}

/** The ending of a run that has its result, which the output folder tells. */
export async function successOf(
  world: World,
  out: string,
): Promise<Extract<RunEnding, { readonly kind: 'succeeded' }>> {
  const report = JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as Report;
  const served = report.serving && jobOfRun(out);
  const predictCommand = `${world.command} ${askCommand(typedPath(world, served ?? out), report.task)}`;
  return { kind: 'succeeded', out: shownPath(world, out), report, predictCommand };
}

/**
 * The report's advice as a command; none where the job file is not at hand, repeats, or has a preset in place of the
 * stages that the advice is about.
 */
async function betterRun(
  { world, jobFile, out, options }: Run,
  { advice, serving }: Report,
): Promise<{ readonly betterCommand?: string }> {
  if (!advice?.set || jobFile === null || serving) return {};
  const nameOf = (field: string): string => field.slice(0, field.indexOf('='));
  const replaced = advice.set.map(nameOf);
  const isKept = (name: string): boolean => !replaced.some((outer) => name === outer || name.startsWith(`${outer}.`));
  // Epochs are a field of the schedule, and are dropped with it.
  const ofSchedule = (name: string): string => (name === epochsField ? 'train.schedule.epochs' : name);
  const kept = fieldsOf(options).filter((field) => isKept(nameOf(field)) && isKept(ofSchedule(nameOf(field))));
  const set = [...kept, ...advice.set];
  const isUnderstood = await readJobText(jobFile)
    .then((text) => parseJobFile(text, jobFile, set))
    .then(
      () => true,
      () => false,
    );
  if (!isUnderstood) return {};
  const fields = set.map((field) => `--set ${shellWord(field)}`);
  const next = nextFolder(out);
  const words = [world.command, 'run', typedPath(world, jobFile), ...fields, '--out', typedPath(world, next)];
  return { betterCommand: words.join(' ') };
}

/** Name for an output folder beside this one: out/pets-2. */
function nextFolder(out: string): string {
  const [, stem = out, number = '1'] = /^(.*?)(?:-(\d{1,4}))?$/s.exec(out) ?? [];
  for (let next = Number(number) + 1; ; next++) if (!existsSync(`${stem}-${next}`)) return `${stem}-${next}`;
}

/** The ending of a run in which no job began. */
export function endingOfError(run: Run, { code, message }: ThawError): RunEnding {
  const kept = keptIn(run);
  if (run.stopping.asked || code === 'Cancelled') return { kind: 'cancelled', kept };
  return { kind: 'failed', code, message: asTyped(message, run.world.command), kept, logLines: [] };
}

/** The ending for a job that was refused before it began. `kept`: a sentence that says what there is all the same. */
export function refused(
  { code, message }: { readonly code: string; readonly message: string },
  kept = nothingWritten,
): RunEnding {
  return { kind: 'failed', code, message, kept, logLines: [] };
}

/**
 * The reason for a lost process. A trainer that cannot start, or was refused, is no member of the job: the coordinator
 * has no verdict on it, but the trainer's last line says why it ended.
 */
function saidBy({ child, code, message }: Lost): { code: string; message: string } {
  return ownReason(child) ?? { code, message };
}

/** What is left of a run without a result. Until the folder belonged to this job, everything in it is another job's. */
function keptIn({ world, out, children }: Run, next = nextTime(world, out)): string {
  const { events, logs } = resultFiles(out);
  const claimed = children.some(({ name }) => name === 'nats-server');
  if (!claimed) return nothingWritten;
  const kept = [
    ...(existsSync(events) ? [`events in ${shownPath(world, events)}`] : []),
    ...(existsSync(logs) ? [`logs in ${shownPath(world, logs)}`] : []),
  ];
  return `Kept: ${kept.join(', ')}. No model was written; ${next}.`;
}
