// Workspace server, run in a pod that mounts the workspace: receives uploads and lists, sends or deletes output
// folders. Each session uses one channel, and anyone who can open one has full access.

import { lstat, readdir, readFile, readlink, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { failStorage, storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import { markUploadComplete, markUploadStarted } from '@thaw/fetching/upload-markers.ts';
import { leakOf, mainMetric } from '@thaw/results/metric-text.ts';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { removeOwnPacks } from '@thaw/results/output-folder/used-packs.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { modalities } from '@thaw/tasks/tasks.ts';
import type { Channel } from './channel.ts';
import { filesBelow } from './files-below.ts';
import { digestsOfExisting, offeredFiles } from './local-digests.ts';
import { receiveFiles } from './receive-files.ts';
import { sendFiles, type TransferTotals } from './send-files.ts';

export const workspaceVersion = 1;

export type WorkspaceRequest =
  | {
      readonly do: 'receive';
      /** The folder or table that the files belong to, relative to the workspace root. */
      readonly source: string;
      /**
       * Whether the source is a folder of classes, where leftover samples from earlier uploads would also be trained
       * on.
       */
      readonly isFolder: boolean;
      /** Whether to remove such leftover samples. */
      readonly removes: boolean;
    }
  | { readonly do: 'send'; readonly folder: string; readonly withBlobs: boolean }
  | { readonly do: 'read'; readonly path: string }
  | { readonly do: 'results'; readonly folder: string }
  | { readonly do: 'delete'; readonly folder: string };

export interface Received extends TransferTotals {
  /** Number of leftover samples that were not part of this upload. Only counted for folders. */
  readonly others: number;
  /** Path of one leftover sample, for the warning. */
  readonly otherExample?: string | undefined;
}

export interface StoredResult {
  readonly name: string;
  /** The job's state according to the marker file in its output folder. */
  readonly state: string;
  /** When the output folder last changed, in ISO 8601. */
  readonly changedAt: string;
  readonly accuracy?: number;
  readonly leaked?: number;
}

interface Workspace {
  readonly root: string;
  /** The cache folder, shared with the coordinators. */
  readonly cacheDirectory: string;
}

/** Handles requests until the client disconnects. */
export async function serveWorkspace(channel: Channel, workspace: Workspace): Promise<void> {
  await channel.send({ version: workspaceVersion });
  for (;;) {
    const request = await channel.receive<WorkspaceRequest>().catch(() => null);
    if (request === null) return;
    try {
      await handleRequest(channel, request, workspace);
    } catch (thrown) {
      await channel.fail(thrown);
      return;
    }
  }
}

async function handleRequest(channel: Channel, request: WorkspaceRequest, workspace: Workspace): Promise<void> {
  const { root } = workspace;
  switch (request.do) {
    case 'receive':
      return channel.send(await receive(channel, request, workspace));
    case 'send':
      return send(channel, request, workspace);
    case 'read': {
      const bytes = await readFile(resolveInside(root, request.path)).catch((cause: unknown) => {
        throw new ThawError('SourceNotFound', `${request.path} is not in the workspace`, { cause });
      });
      await channel.send({ bytes: bytes.length });
      return channel.write(bytes);
    }
    case 'results': {
      for (const result of await storedResults(resolveInside(root, request.folder))) await channel.send(result);
      return channel.end();
    }
    case 'delete':
      await deleteResult(resolveInside(root, request.folder), workspace);
      return channel.send({});
    default:
      throw new ThawError('VersionUnknown', "the workspace's image does not support this request; use a newer image");
  }
}

/** Resolves a path inside the workspace. Throws ProtocolViolation if it escapes. */
function resolveInside(root: string, name: string): string {
  const location = path.resolve(root, name);
  if (location.startsWith(root + path.sep)) return location;
  throw new ThawError('ProtocolViolation', `found ${JSON.stringify(name)}; expected a path in the workspace`);
}

async function receive(
  channel: Channel,
  { source, isFolder, removes }: Extract<WorkspaceRequest, { readonly do: 'receive' }>,
  { root, cacheDirectory }: Workspace,
): Promise<Received> {
  const location = resolveInside(root, source);
  const expected = new Set<string>();
  const exchanged = await receiveFiles(channel, {
    root,
    unfinished: path.join(cacheDirectory, 'uploads'),
    async digests(files) {
      for (const file of files) expected.add(file.path);
      await markUploadStarted(cacheDirectory, source);
      return digestsOfExisting(files, { root, source: location, cacheDirectory });
    },
  });
  const others = isFolder ? await leftoverSamples(root, source, expected) : [];
  if (removes) for (const name of others) await remove(path.join(root, name));
  await markUploadComplete(cacheDirectory, source);
  return { ...exchanged, others: removes ? 0 : others.length, ...(!removes && { otherExample: others[0] }) };
}

/**
 * Returns the samples in a folder that were not uploaded, relative to the workspace root. Only files of the uploaded
 * modalities count: text notes next to images are not samples.
 */
async function leftoverSamples(root: string, source: string, expected: ReadonlySet<string>): Promise<string[]> {
  const kinds = modalities.filter((kind) => [...expected].some((name) => isSampleFile(kind, name)));
  const isSample = (name: string): boolean => kinds.some((kind) => isSampleFile(kind, name));
  const existing = (await filesBelow(resolveInside(root, source))).filter(isSample);
  return existing.map((name) => path.posix.join(source, name)).filter((name) => !expected.has(name));
}

async function remove(file: string): Promise<void> {
  await rm(file).catch(failStorage(file, 'removing a sample'));
}

/** Run-internal files that are not downloaded. The token is secret, and blobs are as large as the model. */
const internalFiles = ['broker', 'token', 'coordinator.json', 'claim'];

async function send(
  channel: Channel,
  { folder, withBlobs }: Extract<WorkspaceRequest, { readonly do: 'send' }>,
  { root, cacheDirectory }: Workspace,
): Promise<void> {
  const location = resolveInside(root, folder);
  const excluded = [...internalFiles, ...(withBlobs ? [] : ['blobs'])].map((name) => path.posix.join('.thaw', name));
  const isExcluded = (name: string): boolean => excluded.some((one) => name === one || name.startsWith(`${one}/`));
  const names = (await filesBelow(location, { withHidden: true })).filter((name) => !isExcluded(name));
  // The report is sent last, because an output folder with a report counts as complete.
  const report = path.relative(location, resultFiles(location).report);
  const ordered = [...names.filter((name) => name !== report), ...names.filter((name) => name === report)];
  const paths = ordered.map((name) => path.join(location, name));
  const nameOf = (file: string): string => path.relative(location, file);
  await sendFiles(channel, await offeredFiles(paths, { source: location, cacheDirectory }, nameOf));
}

/** Lists the output folders in a folder, newest first. */
async function storedResults(folder: string): Promise<StoredResult[]> {
  const names = await readdir(folder).catch(() => []);
  const results: StoredResult[] = [];
  for (const name of names) {
    const files = resultFiles(path.join(folder, name));
    const mark = await readJobMarker(files.jobMark).catch(() => null);
    if (mark === null) continue;
    const changedAt = (await stat(files.jobMark)).mtime.toISOString();
    const text = mark.state === 'Succeeded' ? await readFile(files.report, 'utf8').catch(() => null) : null;
    const test = text === null ? undefined : (JSON.parse(text) as Report).test;
    const main = test && mainMetric(test);
    results.push({ name, state: mark.state, changedAt, ...(main && { [main.name]: main.value }), ...leakOf(test) });
  }
  return results.sort((a, b) => b.changedAt.localeCompare(a.changedAt));
}

/**
 * Deletes an output folder: the report first and the marker last, so that a partly deleted folder is still listed but
 * never looks complete.
 */
async function deleteResult(folder: string, { cacheDirectory }: Workspace): Promise<void> {
  const { jobMark, report } = resultFiles(folder);
  if ((await readJobMarker(jobMark)) === null)
    throw new ThawError('SourceNotFound', `${folder} contains no job output`);
  await requireNotServed(folder);
  try {
    // The name of a recurring job is a symlink to the output folder of one of its runs.
    if ((await lstat(folder)).isSymbolicLink()) return await rm(folder);
    await removeOwnPacks(folder, path.join(cacheDirectory, featureFolder));
    const names = await filesBelow(folder, { withHidden: true });
    const others = names.map((name) => path.join(folder, name)).filter((file) => file !== jobMark);
    for (const file of [report, ...others]) await rm(file, { force: true });
    await rm(folder, { recursive: true });
  } catch (thrown) {
    throw storageFailed(thrown, folder, 'deleting an output folder');
  }
}

/** Throws OutputConflict if the symlink of a recurring job points to this folder. */
async function requireNotServed(folder: string): Promise<void> {
  const { dir, base } = path.parse(folder);
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    if (!entry.isSymbolicLink() || (await readlink(path.join(dir, entry.name))) !== base) continue;
    throw new ThawError(
      'OutputConflict',
      `${base} is the served run of ${entry.name}; delete the output of ${entry.name} first`,
    );
  }
}
