// The command `thaw upload JOB`, which copies a job's `file:` sources to the cluster's workspace under the same paths,
// so that one job file works locally and on the cluster. It also copies Hub models and examples. Only missing files are
// sent, and an interrupted upload resumes.

import path from 'node:path';
import { conditionOf } from '@thaw/cluster/fine-tune-job.ts';
import { fileSources, isInClusterFolder } from '@thaw/cluster/job-sources.ts';
import { labels } from '@thaw/cluster/names.ts';
import { claimOf } from '@thaw/cluster/result-location.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { withTemporaryFolder } from '@thaw/common/system/write-file.ts';
import { bytesText, plural } from '@thaw/common/text/number-text.ts';
import { type ParsedJob, parseJobFile } from '@thaw/job/parse.ts';
import { isSweep, parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { progressLine } from '@thaw/terminal/progress-line.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { nameInFile, type ObjectRef, readJob } from '../cluster/cluster-job.ts';
import { addClusterTargetOptions } from '../cluster/cluster-options.ts';
import type { ClusterTarget } from '../cluster/kubectl.ts';
import { examplesOf } from '../cluster/workspace/example-files.ts';
import { hubModelOf } from '../cluster/workspace/hub-model-files.ts';
import type { Received } from '../cluster/workspace/serve-workspace.ts';
import { type SourceFiles, sourceFiles } from '../cluster/workspace/source-files.ts';
import { withWorkspace } from '../cluster/workspace/with-workspace.ts';
import { readOptionsOf } from '../destinations/job-inputs.ts';
import { readSweepFile } from '../sweep/read-sweep.ts';

interface UploadOptions extends ClusterTarget {
  readonly delete: boolean;
  readonly image?: string;
  readonly json: boolean;
}

interface Uploaded extends Received {
  /** Path from the root of the workspace, or `hf:OWNER/NAME`. */
  readonly source: string;
  /** How many files the source has. */
  readonly of: number;
}

export function uploadCommand(world: World): Command {
  const command = new Command('upload')
    .description("upload a job's dataset and model to the cluster")
    .argument('<job>', 'job file (YAML)')
    .option('--delete', 'delete samples from the uploaded folders that do not exist locally', false)
    .option('--image <image>', "image of the transfer pod (default: the operator's image)")
    .option('--json', 'print JSON', false);
  return addClusterTargetOptions(command).action((job: string, options: UploadOptions) => upload(world, job, options));
}

async function upload(world: World, job: string, options: UploadOptions): Promise<void> {
  const { parsed, baseDirectory } = await readUploaded(world, job);
  const named = nameInFile(world, parsed, options);
  const { kubectl, name } = named;
  const claim = claimOf(parsed.job);
  const uploaded = await withTemporaryFolder('upload', async (scratch) => {
    const prepared = [
      ...(await filesOf(world, parsed, baseDirectory)),
      ...(await modelOf(world, parsed, scratch)),
      ...(await exampleFiles(world, parsed)),
    ];
    return prepared.length > 0 ? sendAll(world, prepared, { ...options, kubectl, claim }) : [];
  });
  const hasStarted = uploaded.length > 0 && (await wakeJob(named));
  if (options.json) writeText(world.stdout, `${JSON.stringify({ name, claim, sources: uploaded }, null, 2)}\n`);
  else writeText(world.stdout, uploadedText({ name, claim, hasStarted }, uploaded));
  const withLeftovers = uploaded.filter(({ others }) => others > 0);
  for (const one of withLeftovers) writeText(world.stderr, extraSamplesText(one));
  if (withLeftovers.length > 0) world.exitWith(1);
}

/** Returns the job to upload and the base directory of its paths. A sweep's job template covers all its trials. */
async function readUploaded(world: World, job: string): Promise<{ parsed: ParsedJob; baseDirectory: string }> {
  const file = path.resolve(world.cwd, job);
  const text = await readJobText(file);
  if (!isSweep(text)) return { parsed: parseJobFile(text, job), baseDirectory: path.dirname(file) };
  const given = await readSweepFile(world, job, { set: [] });
  const { given: sweep } = parseSweep(given);
  const { metadata, spec } = sweep as { readonly metadata: object; readonly spec: { readonly job: object } };
  return { parsed: parseJobFile(JSON.stringify({ metadata, spec: spec.job }), job), baseDirectory: given.baseDir };
}

interface Prepared extends SourceFiles {
  /** The name of the source in messages. */
  readonly source: string;
  /** The folder or table that the files belong to, relative to the workspace root. */
  readonly location: string;
}

async function filesOf(world: World, parsed: ParsedJob, baseDirectory: string): Promise<Prepared[]> {
  const locations = { baseDirectory, cacheDirectory: world.cacheDirectory };
  const prepared: Prepared[] = [];
  for (const source of fileSources(parsed)) {
    if (isInClusterFolder(source)) continue;
    const found = await sourceFiles(source, { ...locations, ...readOptionsOf(parsed, source) });
    prepared.push({ source: source.location, location: source.location, ...found });
  }
  return prepared;
}

/**
 * Returns the files of a Hub model. Errors are only warnings, because the cluster may be able to reach the Hub itself.
 */
async function modelOf(world: World, parsed: ParsedJob, scratch: string): Promise<Prepared[]> {
  try {
    const model = await hubModelOf(world, parsed, scratch);
    return model ? [{ source: model.source, location: model.folder, isFolder: false, files: model.files }] : [];
  } catch (thrown) {
    const { message } = toThawError(thrown);
    writeText(world.stderr, `warning: the cluster must download the model itself: ${message}\n`);
    return [];
  }
}

/** Returns the files of the job's examples. Errors are only warnings, because the cluster may already have them. */
async function exampleFiles(world: World, parsed: ParsedJob): Promise<Prepared[]> {
  try {
    return (await examplesOf(world, parsed)).map((one) => ({ ...one, location: one.folder, isFolder: false }));
  } catch (thrown) {
    writeText(world.stderr, `warning: the cluster must build the example itself: ${toThawError(thrown).message}\n`);
    return [];
  }
}

interface SendOptions extends Pick<UploadOptions, 'delete' | 'image'> {
  readonly kubectl: ReturnType<typeof nameInFile>['kubectl'];
  readonly claim: string;
}

function sendAll(
  world: World,
  prepared: readonly Prepared[],
  { kubectl, claim, image, delete: removes }: SendOptions,
): Promise<Uploaded[]> {
  return withWorkspace(world, kubectl, { claim, image, isMade: true }, async (workspace) => {
    const uploaded: Uploaded[] = [];
    for (const { source, location, files, isFolder } of prepared) {
      const line = progressLine(world.stderr, systemClock, bytesText);
      const show = (done: number, total: number): void => line.show(source, done, total);
      try {
        const received = await workspace.upload({ source: location, isFolder, removes }, files, show);
        uploaded.push({ source, of: files.length, ...received });
      } finally {
        line.clear();
      }
    }
    return uploaded;
  });
}

interface UploadEnd {
  readonly name: string;
  readonly claim: string;
  /** Whether the job was waiting for these files and now starts. */
  readonly hasStarted: boolean;
}

function uploadedText({ name, claim, hasStarted }: UploadEnd, uploaded: readonly Uploaded[]): string {
  if (uploaded.length === 0) return `${name}: the job uses no local files; nothing to upload\n`;
  const lines = uploaded.map(({ source, files, of, bytes }) =>
    files === 0
      ? `${source}: ${plural(of, 'file')}, already up to date`
      : `${source}: ${files} of ${plural(of, 'file')} sent, ${bytesText(bytes)}`,
  );
  const next = hasStarted ? '; the job starts now' : '';
  return `${[...lines, `${name}: all files are in pvc/${claim}${next}`].join('\n')}\n`;
}

/**
 * Reports samples that exist only on the cluster. Training would use them, so the model would differ from a local
 * run's.
 */
function extraSamplesText({ source, others, otherExample }: Uploaded): string {
  const found = `${source} has ${plural(others, 'sample')} only on the cluster, such as ${otherExample}`;
  return `error [DataInvalid] ${found}; a job would train on them too. --delete removes them\n`;
}

const notUploaded: ErrorCode = 'NotUploaded';

/**
 * Wakes a job that is waiting for its files. A waiting coordinator polls the hub infrequently, so
 * after an upload this deletes its pod. The replacement starts immediately. Returns whether a
 * waiting job was woken. Without permission to delete pods, the job starts at its next poll.
 */
export async function wakeJob(named: ObjectRef): Promise<boolean> {
  try {
    const job = await readJob(named);
    if (!job || conditionOf(job, 'Running')?.reason !== notUploaded) return false;
    const selector = `--selector=${labels.uid}=${job.metadata.uid},${labels.role}=coordinator`;
    await named.kubectl.run(['delete', 'pods', selector, '--wait=false']);
    return true;
  } catch {
    return false;
  }
}
