// The command `thaw results`, which lists, deletes or downloads job outputs on a cluster. A downloaded output folder
// works with `thaw predict` and other commands like that of a local run. The FineTuneJob need not exist any more.

import { rm } from 'node:fs/promises';
import path from 'node:path';
import { type FineTuneJob, terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { defaultClaim, resultFolder } from '@thaw/cluster/names.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { leakLabel, mainMetric, metricText } from '@thaw/results/metric-text.ts';
import {
  claimOutput,
  type JobMarker,
  readJobMarker,
  removePreviousModel,
} from '@thaw/results/output-folder/claim-folder.ts';
import { correctedTables } from '@thaw/results/output-folder/review-tables.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readReport } from '@thaw/results/run-files.ts';
import { inferenceCommand } from '@thaw/tasks/tasks.ts';
import { shownPath, typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { progressLine } from '@thaw/terminal/progress-line.ts';
import { widest } from '@thaw/terminal/text-columns.ts';
import { writeLines, writeText } from '@thaw/terminal/write-text.ts';
import { Command, Option } from 'commander';
import {
  nameOnCluster,
  type ObjectRef,
  readJob,
  readObject,
  resource,
  suggestNames,
  sweepResource,
} from '../cluster/cluster-job.ts';
import { addClusterTargetOptions } from '../cluster/cluster-options.ts';
import { type ClusterTarget, createKubectl, type Kubectl, listObjects } from '../cluster/kubectl.ts';
import { servedName } from '../cluster/serving-objects.ts';
import { digestsOfExisting } from '../cluster/workspace/local-digests.ts';
import type { Workspace } from '../cluster/workspace/open-workspace.ts';
import type { StoredResult } from '../cluster/workspace/serve-workspace.ts';
import { withWorkspace } from '../cluster/workspace/with-workspace.ts';
import { requireOutputFolder } from '../destinations/run-destination.ts';
import { readStoppedRun } from '../job-control/stopped-run.ts';
import { statusLines } from '../view/status-lines.ts';

interface ResultsOptions extends ClusterTarget {
  readonly out?: string;
  readonly overwrite: boolean;
  readonly blobs: boolean;
  readonly delete: boolean;
  readonly pvc?: string;
  readonly image?: string;
  readonly json: boolean;
}

export function resultsCommand(world: World): Command {
  const command = new Command('results')
    .description('download, list or delete trained models on the cluster')
    .argument('[job]', 'job name or job file; omit it to list all job outputs')
    .option('--out <folder>', 'destination (default: out/NAME, or out/NAME-cluster if a local run uses out/NAME)')
    .option('--overwrite', 'replace an existing run in the destination', false)
    .option('--blobs', 'also download the saved states and checkpoints of a run that has not succeeded', false)
    .addOption(
      new Option('--delete', "delete the job's output from the cluster's data volume instead of downloading it")
        .default(false)
        .conflicts(['out', 'overwrite', 'blobs']),
    )
    .option('--pvc <name>', "PersistentVolumeClaim of the cluster's data volume (default: the job's, or thaw)")
    .option('--image <image>', "image of the transfer pod (default: the operator's image)")
    .option('--json', 'print JSON', false);
  return addClusterTargetOptions(command).action((job: string | undefined, options: ResultsOptions) => {
    if (job !== undefined) return (options.delete ? remove : download)(world, job, options);
    if (options.delete) command.error("error: option '--delete' requires a job name");
    return list(world, options);
  });
}

async function list(world: World, { pvc = defaultClaim, image, json, ...target }: ResultsOptions): Promise<void> {
  const kubectl = createKubectl(world, target);
  const stored = await withWorkspace(world, kubectl, { claim: pvc, image }, (workspace) =>
    workspace.results(resultFolder(workspace.namespace, '')),
  );
  const active = await activeJobNames(kubectl);
  // A job that was deleted, or that ended while suspended, had no coordinator to record its end.
  const results = stored.map((one) =>
    one.state === 'Running' && active?.includes(one.name) === false ? { ...one, state: 'Stopped' } : one,
  );
  if (json) return void writeText(world.stdout, `${JSON.stringify(results, null, 2)}\n`);
  const nameWidth = widest(results.map(({ name }) => name));
  const text = results.map((result) => `${resultText(result, nameWidth)}\n`).join('');
  writeText(world.stdout, text || 'the workspace has no job outputs yet\n');
}

/** Returns the names of unfinished jobs, or null if jobs cannot be listed, for example without the CRD. */
async function activeJobNames(kubectl: Kubectl): Promise<readonly string[] | null> {
  const jobs = await listObjects<FineTuneJob>(kubectl, resource).catch(() => null);
  return jobs?.filter((job) => terminalCondition(job) === null).map(({ metadata }) => metadata.name) ?? null;
}

function resultText(result: StoredResult, nameWidth: number): string {
  const { name, state, changedAt } = result;
  const main = mainMetric(result);
  const when = changedAt.slice(0, 16).replace('T', ' ');
  const measured = main === null ? '' : `  ${main.title} ${metricText(main.name, main.value)}${leakLabel(result)}`;
  return `${name.padEnd(nameWidth)}  ${when} UTC  ${state.toLowerCase()}${measured}`;
}

/** Matches NAME.N, the output of an earlier job with the same name. */
const numberedNamePattern = /^([^./]+)(\.\d+)$/;

async function remove(world: World, job: string, options: ResultsOptions): Promise<void> {
  const [, base = job, number = ''] = numberedNamePattern.exec(job) ?? [];
  const named = await nameOnCluster(world, base, options);
  if (number === '') await requireUnused(named);
  const name = `${named.name}${number}`;
  const { pvc: claim = defaultClaim, image, json } = options;
  await withWorkspace(world, named.kubectl, { claim, image }, async (workspace) => {
    await readRemoteMarker(workspace, name);
    await workspace.deleteResult(resultFolder(workspace.namespace, name));
  });
  writeText(world.stdout, json ? `${JSON.stringify({ deleted: name })}\n` : `deleted the output of ${name}\n`);
}

/** Throws OutputConflict while the job or its model server exists, because either may access the output. */
async function requireUnused({ name, kubectl }: ObjectRef): Promise<void> {
  for (const dependent of [`${resource}/${name}`, `deployments/${servedName(name)}`]) {
    if ((await kubectl.run(['get', dependent, '--ignore-not-found', '--output=name'])).trim() === '') continue;
    const remedy = `run \`kubectl delete ${dependent}${kubectl.flags}\` first`;
    throw new ThawError('OutputConflict', `the output of ${name} is in use; ${remedy}`);
  }
}

/** `argument` is the name or file that the user gave, which differs from `job` for a sweep's best trial. */
async function download(world: World, job: string, options: ResultsOptions, argument = job): Promise<void> {
  const [, base = job, number = ''] = numberedNamePattern.exec(job) ?? [];
  const named = await nameOnCluster(world, base, options);
  const isJob = named.resource === resource;
  const found = number === '' && isJob ? await readJob(named).catch(() => null) : null;
  const best = found || number !== '' ? null : await bestTrial(world, named);
  if (best !== null) return download(world, best, options, argument);
  if (found?.status && terminalCondition(found) === null && found.status.repeat?.served === undefined) {
    const how = `\`thaw status ${named.name} --kube${named.kubectl.flags}\` shows its progress`;
    throw new ThawError('SourceNotFound', `${named.name} has no trained model yet; ${how}`);
  }
  const claim = options.pvc ?? (found ? claimOf(found) : defaultClaim);
  const name = `${named.name}${number}`;
  const out =
    options.out === undefined && !options.overwrite
      ? await downloadFolder(path.resolve(world.cwd, 'out', name))
      : path.resolve(world.cwd, options.out ?? path.join('out', name));
  await requireOutputFolder(world, out, (await fileSize(path.resolve(world.cwd, argument))) ? [argument] : []);
  const { image } = options;
  await withWorkspace(world, named.kubectl, { claim, image }, (workspace) =>
    copy(world, workspace, { name, out, options }),
  );
  const mark = (await readJobMarker(resultFiles(out).jobMark)) as JobMarker;
  const stopped = await readStoppedRun(out, { ...mark, pid: null });
  if (options.json) return void writeText(world.stdout, `${JSON.stringify({ out, ...stopped }, null, 2)}\n`);
  const next =
    stopped.state === 'Succeeded'
      ? `${world.command} ${inferenceCommand(typedPath(world, out), (await readReport(out)).task)}`
      : `\`${world.command} run JOB --kube --overwrite\` restarts the job, reusing cached stages`;
  const words = { output: shownPath(world, out), next: [next] };
  writeLines(world.stdout, statusLines({ out, running: false, ...stopped }, words));
}

/** Returns `out`, or `out-cluster` if a local run uses `out`. Jobs are often tried locally first. */
export async function downloadFolder(out: string): Promise<string> {
  const marker = await readJobMarker(resultFiles(out).jobMark);
  // Cluster jobs have a UUID. Local runs have a ULID, which contains no dashes.
  return marker === null || marker.uid.includes('-') ? out : `${out}-cluster`;
}

/** Returns the best trial of a finished sweep, or null if no sweep has that name. Throws SourceNotFound. */
async function bestTrial({ command }: World, named: ObjectRef): Promise<string | null> {
  const { name, kubectl } = named;
  // The sweep CRD may be missing, or the user may lack permission to read sweeps.
  const sweep = await readObject<FineTuneSweep>({ ...named, resource: sweepResource }).catch(() => null);
  if (!sweep) return null;
  const best = terminalCondition(sweep) === null ? undefined : sweep.status?.best?.job;
  if (best !== undefined) return best;
  const how = `\`${command} status ${name} --kube${kubectl.flags}\` shows the status of its trials`;
  throw new ThawError('SourceNotFound', `the sweep ${name} has no trained model; ${how}`);
}

interface Copy {
  readonly name: string;
  readonly out: string;
  readonly options: Pick<ResultsOptions, 'overwrite' | 'blobs'>;
}

async function copy(world: World, workspace: Workspace, { name, out, options }: Copy): Promise<void> {
  const folder = resultFolder(workspace.namespace, name);
  const mark = await readRemoteMarker(workspace, name);
  const localMarker = await readJobMarker(resultFiles(out).jobMark);
  const { uid, jobDigest } = mark;
  // An interrupted download of the same job is resumed.
  if (localMarker?.uid !== uid)
    await claimOutput(out, { uid, name: mark.name, jobDigest, overwrite: options.overwrite });
  const corrected = await correctedTables(out);
  for (const table of corrected)
    writeText(
      world.stderr,
      `warning: keeping your corrections in ${shownPath(world, table)}; move it to download the job's table\n`,
    );
  const line = progressLine(world.stderr, systemClock, bytesText);
  const { cacheDirectory } = world;
  const unfinished = path.join(out, '.thaw', 'unfinished');
  try {
    await workspace.download(folder, options.blobs, {
      root: out,
      unfinished,
      async digests(files) {
        const found = await digestsOfExisting(files, { root: out, source: out, cacheDirectory });
        return files.map((file, i) =>
          corrected.includes(path.join(out, file.path)) ? file.sha256 : (found[i] ?? null),
        );
      },
      progress: (done, total) => line.show(name, done, total),
    });
    await rm(unfinished, { recursive: true, force: true });
    if (mark.state === 'Succeeded') await removePreviousModel(out);
  } finally {
    line.clear();
  }
}

/** Reads the job marker of an output in the workspace. Throws SourceNotFound, listing the available names. */
async function readRemoteMarker(workspace: Workspace, name: string): Promise<JobMarker> {
  const folder = resultFolder(workspace.namespace, '');
  const results = await workspace.results(folder);
  if (results.some((result) => result.name === name)) {
    return JSON.parse(await workspace.read(resultFiles(path.posix.join(folder, name)).jobMark)) as JobMarker;
  }
  const names = results.map((result) => result.name);
  throw new ThawError('SourceNotFound', `found no output of ${name} in the workspace; ${suggestNames(name, names)}`);
}
