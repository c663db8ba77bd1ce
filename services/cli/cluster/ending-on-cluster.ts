// Reports the outcome of a cluster job like a local `thaw run`. Uses the coordinator's last message or the FineTuneJob,
// plus the files in the workspace.

import type { FineTuneJob } from '@thaw/common/cluster/fine-tune-job.ts';
import { labels, resultFolder, workspaceFolder } from '@thaw/common/cluster/names.ts';
import { claimOf } from '@thaw/common/cluster/result-place.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ParsedJob } from '@thaw/common/job/parse.ts';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { askCommand } from '@thaw/common/tasks.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { refused } from '../commands/run-ending.ts';
import { asTyped } from '../error-text.ts';
import type { RunEnding, RunView } from '../view/run-view.ts';
import type { World } from '../world.ts';
import { endOfJob, type Named } from './cluster-job.ts';
import { coordinatorPod, type Heard } from './follow-on-cluster.ts';
import { jobFacts, placeOfResult } from './job-facts.ts';
import { withWorkspace } from './workspace/with-workspace.ts';

interface Ended {
  readonly applied: FineTuneJob;
  readonly parsed: ParsedJob;
  readonly heard: Heard;
  readonly view: RunView;
}

export async function endingOnCluster(
  world: World,
  named: Named,
  { applied, parsed, heard, view }: Ended,
): Promise<RunEnding> {
  const { name, kubectl } = named;
  const { job, last } = heard;
  // The final events were not received, but the workspace stores them.
  const hasMore = last === null && job?.status?.startTime !== undefined;
  if (hasMore) {
    const events = await readFinalFile(world, named, applied, 'events').catch(() => '');
    view.update({ status: null, events: events.split('\n').slice(0, -1) });
  }
  const end = job && endOfJob(job);
  const state = last?.state ?? (end ? jobFacts(job).state : 'Failed');
  const out = placeOfResult(applied);
  const logs = `${world.command} logs ${name} --kube${kubectl.flags}`;
  const kept = `The job's files are kept in ${out}; \`${logs}\` shows its logs. No model was written.`;
  if (state === 'Succeeded') return succeeded(world, named, { applied, weightsDigest: last?.weightsDigest ?? '' });
  if (state === 'Cancelled') return { kind: 'cancelled', kept };
  if (job === null && last === null) {
    const message = `the FineTuneJob ${name} was deleted before it finished`;
    return refused({ code: 'NotRunning', message }, kept);
  }
  const { reason: code, message } = last ?? end ?? { reason: 'Internal', message: 'the job ended without a reason' };
  const shown = asTyped(atHome(message, parsed), world.command);
  const isBegun = last !== null || hasMore;
  return refused({ code, message: shown }, isBegun ? kept : notBegun(world, named, code, parsed));
}

/** Matches locations in the coordinator's copy of the job file, whose line numbers differ from the user's file. */
const placeThere = /\/job\/job\.yaml:\d+:\d+: ([\w.[\]]+)/g;

function atHome(message: string, parsed: ParsedJob): string {
  const partsOf = (field: string): (string | number)[] =>
    field.split(/[.[\]]+/).flatMap((part) => (part === '' ? [] : [/^\d+$/.test(part) ? Number(part) : part]));
  return message.replace(placeThere, (_, field: string) => parsed.where(partsOf(field)));
}

function notBegun({ command }: World, { kubectl: { flags } }: Named, code: string, { fileName }: ParsedJob): string {
  const again = `\`${command} run ${shellWord(fileName)} --kube --overwrite${flags}\` restarts the job`;
  if (code !== 'SourceNotFound') return `Nothing was written; ${again}.`;
  return `Nothing was written. \`${command} upload ${shellWord(fileName)}${flags}\` uploads the job's sources; ${again}.`;
}

/**
 * Reads an output file from the workspace, through the coordinator's pod if it is still running, otherwise through a
 * temporary pod. Throws SourceNotFound if the file is missing.
 */
async function readFinalFile(
  world: World,
  { kubectl }: Named,
  job: FineTuneJob,
  file: 'report' | 'events',
): Promise<string> {
  const { namespace, name } = job.metadata;
  const inside = resultFiles(resultFolder(namespace, name))[file];
  const pod = await coordinatorPod(kubectl, job).catch(() => null);
  const args = ['exec', `pod/${pod}`, '--container=coordinator', '--', 'cat', `${workspaceFolder}/${inside}`];
  const text = pod === null ? null : await kubectl.run(args).catch(() => null);
  const place = { claim: claimOf(job), waiting: () => undefined };
  return text ?? withWorkspace(world, kubectl, place, (workspace) => workspace.read(inside));
}

async function succeeded(
  world: World,
  named: Named,
  { applied, weightsDigest }: { readonly applied: FineTuneJob; readonly weightsDigest: string },
): Promise<RunEnding> {
  const { name, kubectl } = named;
  const out = placeOfResult(applied);
  const { command } = world;
  const served = applied.metadata.labels?.[labels.runOf] ?? name;
  const next = `${command} results ${served}${kubectl.flags} && ${command} ${askCommand(`out/${served}`, applied.spec.task)}`;
  try {
    const report = JSON.parse(await readFinalFile(world, named, applied, 'report')) as Report;
    return { kind: 'succeeded', out, report, predictCommand: next };
  } catch (thrown) {
    const why = toThawError(thrown).message;
    return { kind: 'succeededUnread', name, out, weightsDigest, why, next };
  }
}

export function leftEnding({ command }: World, { name, kubectl: { flags } }: Named): RunEnding {
  const next = [
    { what: 'watch', command: `${command} status ${name} --kube --watch${flags}` },
    { what: 'stop', command: `${command} cancel ${name} --kube${flags}` },
    { what: 'download', command: `${command} results ${name}${flags}` },
  ];
  return { kind: 'left', name, next };
}
