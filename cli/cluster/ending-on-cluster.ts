// Reports the outcome of a cluster job like a local `thaw run`. Uses the coordinator's last message or the FineTuneJob,
// plus the files in the workspace.

import { type FineTuneJob, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { annotations, labels, resultFolder, workspaceFolder } from '@thaw/cluster/names.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { inferenceCommand } from '@thaw/tasks/tasks.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { refused } from '../commands/run-ending.ts';
import { withCommandName } from '../error-text.ts';
import type { RunEnding, RunView } from '../view/run-view.ts';
import type { ObjectRef } from './cluster-job.ts';
import { coordinatorPod, type FollowedJob } from './follow-on-cluster.ts';
import { jobFacts, outputLocation } from './job-facts.ts';
import { withWorkspace } from './workspace/with-workspace.ts';

interface Ended {
  /** The FineTuneJob as the cluster returned it at the start. */
  readonly applied: FineTuneJob;
  readonly parsed: ParsedJob;
  /** The last known state of the FineTuneJob and its coordinator. */
  readonly followed: FollowedJob;
  readonly view: RunView;
  /** The command line's overrides, without which the job file is another job. */
  readonly set?: readonly string[];
}

export async function endingOnCluster(
  world: World,
  named: ObjectRef,
  { applied, parsed, followed, view, set = [] }: Ended,
): Promise<RunEnding> {
  const { name, kubectl } = named;
  const { job, last } = followed;
  // The final events were not received, but the workspace stores them.
  const hasMissedEvents = last === null && job?.status?.startTime !== undefined;
  if (hasMissedEvents) {
    const events = await readFinalFile(world, named, applied, 'events').catch(() => '');
    view.update({ status: null, events: events.split('\n').slice(0, -1) });
  }
  const end = job && terminalCondition(job);
  const state = last?.state ?? (end ? jobFacts(job).state : 'Failed');
  const out = outputLocation(applied);
  const logs = `${world.command} logs ${name} --kube${kubectl.flags}`;
  // An override would hide the edit that a divergence asks for.
  const [, advised, value] = /set (\S+) to (\S+) in the job file/.exec((last ?? end)?.message ?? '') ?? [];
  const corrected = advised && set.length > 0 ? [...set, `${advised}=${value}`] : set;
  const overrides = corrected.map((field) => ` --set ${shellWord(field)}`).join('');
  const again = `${world.command} run ${shellWord(parsed.fileName)}${overrides} --kube${kubectl.flags}`;
  const next = applied.spec.repeat ? '' : `; \`${again}\` continues the job`;
  const savedText = `The job's files are kept in ${out}; \`${logs}\` shows its logs. No model was written${next}.`;
  if (state === 'Succeeded') return succeeded(world, named, { applied, weightsDigest: last?.weightsDigest ?? '' });
  if (state === 'Cancelled') return { kind: 'cancelled', kept: savedText };
  if (job === null && last === null) {
    const message = `the FineTuneJob ${name} was deleted before it finished`;
    return refused({ code: 'NotRunning', message }, savedText);
  }
  const { reason: code, message } = last ?? end ?? { reason: 'Internal', message: 'the job ended without a reason' };
  const shown = withCommandName(withLocalLocations(message, parsed), world.command);
  const overwrite = applied.metadata.annotations?.[annotations.overwrite] === 'true' ? ' --overwrite' : '';
  const hasStarted = last !== null || hasMissedEvents;
  return refused(
    { code, message: shown },
    hasStarted ? savedText : notStartedText(world, named, code, { ...parsed, again: `${again}${overwrite}` }),
  );
}

/** Matches locations in the coordinator's copy of the job file, whose line numbers differ from the user's file. */
const remoteLocation = /\/job\/job\.yaml:\d+:\d+: ([\w.[\]]+)/g;

function withLocalLocations(message: string, parsed: ParsedJob): string {
  const partsOf = (field: string): (string | number)[] =>
    field.split(/[.[\]]+/).flatMap((part) => (part === '' ? [] : [/^\d+$/.test(part) ? Number(part) : part]));
  return message.replace(remoteLocation, (_, field: string) => parsed.where(partsOf(field)));
}

function notStartedText(
  { command }: World,
  { kubectl: { flags } }: ObjectRef,
  code: string,
  { fileName, again }: { readonly fileName: string; readonly again: string },
): string {
  const restartHint = `\`${again}\` restarts the job`;
  if (code !== 'SourceNotFound') return `Nothing was written; ${restartHint}.`;
  return `Nothing was written. \`${command} upload ${shellWord(fileName)}${flags}\` uploads the job's sources; ${restartHint}.`;
}

/**
 * Reads an output file from the workspace, through the coordinator's pod if it is still running, otherwise through a
 * temporary pod. Throws SourceNotFound if the file is missing.
 */
async function readFinalFile(
  world: World,
  { kubectl }: ObjectRef,
  job: FineTuneJob,
  file: 'report' | 'events',
): Promise<string> {
  const { namespace, name } = job.metadata;
  const relativePath = resultFiles(resultFolder(namespace, name))[file];
  const pod = await coordinatorPod(kubectl, job).catch(() => null);
  const args = ['exec', `pod/${pod}`, '--container=coordinator', '--', 'cat', `${workspaceFolder}/${relativePath}`];
  const text = pod === null ? null : await kubectl.run(args).catch(() => null);
  const access = { claim: claimOf(job), waiting: () => undefined };
  return text ?? withWorkspace(world, kubectl, access, (workspace) => workspace.read(relativePath));
}

async function succeeded(
  world: World,
  named: ObjectRef,
  { applied, weightsDigest }: { readonly applied: FineTuneJob; readonly weightsDigest: string },
): Promise<RunEnding> {
  const { name, kubectl } = named;
  const out = outputLocation(applied);
  const { command } = world;
  const served = applied.metadata.labels?.[labels.runOf] ?? name;
  const next = `${command} results ${served}${kubectl.flags} && ${command} ${inferenceCommand(`out/${served}`, applied.spec.task)}`;
  try {
    const report = JSON.parse(await readFinalFile(world, named, applied, 'report')) as Report;
    return { kind: 'succeeded', out, report, predictCommand: next };
  } catch (thrown) {
    const why = toThawError(thrown).message;
    return { kind: 'succeededWithoutReport', name, out, weightsDigest, why, next };
  }
}

/** Returns the outcome for a user who stopped watching while the job keeps running. */
export function detachedEnding({ command }: World, { name, kubectl: { flags } }: ObjectRef): RunEnding {
  const next = [
    { what: 'watch', command: `${command} status ${name} --kube --watch${flags}` },
    { what: 'stop', command: `${command} cancel ${name} --kube${flags}` },
    { what: 'download', command: `${command} results ${name}${flags}` },
  ];
  return { kind: 'left', name, next };
}
