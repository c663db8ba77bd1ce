// Answers a command line from a pod with the workspace: it takes files in, gives results out or deletes them, and tells what
// there is. One session is one channel; whoever can open one may do all of it.

import { lstat, readdir, readFile, readlink, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { mainFigure } from '@thaw/common/results/metric-text.ts';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { modalities } from '@thaw/common/tasks.ts';
import { readMark } from '@thaw/coordinator/output/output-folder.ts';
import { isFileOf } from '@thaw/datasets/formats/listed-place.ts';
import { uploadBegins, uploadIsWhole } from '@thaw/fetching/begun-uploads.ts';
import type { Channel } from './channel.ts';
import { filesBelow } from './files-below.ts';
import { digestsHere, localDigests } from './local-digests.ts';
import { receiveFiles } from './receive-files.ts';
import { type Exchanged, sendFiles } from './send-files.ts';

export const workspaceVersion = 1;

export type WorkspaceRequest =
  | {
      readonly do: 'receive';
      /** Folder or list that the files belong to, from the root of the workspace; they lie there, or below it. */
      readonly source: string;
      /**
       * Whether the source is a folder of classes, in which a sample that is there and was not sent would be trained on
       * too.
       */
      readonly isFolder: boolean;
      /** Whether such samples are removed. */
      readonly removes: boolean;
    }
  | { readonly do: 'send'; readonly folder: string; readonly withBlobs: boolean }
  | { readonly do: 'read'; readonly path: string }
  | { readonly do: 'results'; readonly folder: string }
  | { readonly do: 'delete'; readonly folder: string };

export interface Received extends Exchanged {
  /** How many samples lie there that were not sent; only for a folder. */
  readonly others: number;
  readonly otherExample?: string | undefined;
}

export interface StoredResult {
  readonly name: string;
  /** The job's state by the result's mark. */
  readonly state: string;
  /** When the result last changed, in ISO 8601. */
  readonly changedAt: string;
  readonly accuracy?: number;
}

interface Workspace {
  readonly root: string;
  /** Folder of what can be fetched again, which coordinators use too. */
  readonly cacheDirectory: string;
}

/** Answers requests until the other side is gone. */
export async function serveWorkspace(channel: Channel, workspace: Workspace): Promise<void> {
  await channel.say({ version: workspaceVersion });
  for (;;) {
    const request = await channel.hear<WorkspaceRequest>().catch(() => null);
    if (request === null) return;
    try {
      await answer(channel, request, workspace);
    } catch (thrown) {
      await channel.fail(thrown);
      return;
    }
  }
}

async function answer(channel: Channel, request: WorkspaceRequest, workspace: Workspace): Promise<void> {
  const { root } = workspace;
  switch (request.do) {
    case 'receive':
      return channel.say(await receive(channel, request, workspace));
    case 'send':
      return send(channel, request, workspace);
    case 'read': {
      const bytes = await readFile(inside(root, request.path)).catch((cause: unknown) => {
        throw new ThawError('SourceNotFound', `${request.path} is not in the workspace`, { cause });
      });
      await channel.say({ bytes: bytes.length });
      return channel.write(bytes);
    }
    case 'results': {
      for (const result of await storedResults(inside(root, request.folder))) await channel.say(result);
      return channel.end();
    }
    case 'delete':
      await deleteResult(inside(root, request.folder));
      return channel.say({});
    default:
      throw new ThawError('VersionUnknown', 'the image of the workspace does not know this request; a newer one does');
  }
}

/** A path inside of the workspace. Throws ProtocolViolation for any other. */
function inside(root: string, name: string): string {
  const place = path.resolve(root, name);
  if (place.startsWith(root + path.sep)) return place;
  throw new ThawError('ProtocolViolation', `found ${JSON.stringify(name)}; expected a path in the workspace`);
}

async function receive(
  channel: Channel,
  { source, isFolder, removes }: Extract<WorkspaceRequest, { readonly do: 'receive' }>,
  { root, cacheDirectory }: Workspace,
): Promise<Received> {
  const place = inside(root, source);
  const expected = new Set<string>();
  const exchanged = await receiveFiles(channel, {
    root,
    unfinished: path.join(cacheDirectory, 'uploads'),
    async digests(files) {
      for (const file of files) expected.add(file.path);
      await uploadBegins(cacheDirectory, source);
      return digestsHere(files, { root, source: place, cacheDirectory });
    },
  });
  const others = isFolder ? await othersIn(root, source, expected) : [];
  if (removes) for (const name of others) await remove(path.join(root, name));
  await uploadIsWhole(cacheDirectory, source);
  return { ...exchanged, others: removes ? 0 : others.length, ...(!removes && { otherExample: others[0] }) };
}

/**
 * Samples below a folder that are not among those that were sent, from the root of the workspace. Only files of the
 * same kinds count: notes beside pictures are no samples.
 */
async function othersIn(root: string, source: string, expected: ReadonlySet<string>): Promise<string[]> {
  const kinds = modalities.filter((kind) => [...expected].some((name) => isFileOf(kind, name)));
  const isSample = (name: string): boolean => kinds.some((kind) => isFileOf(kind, name));
  const there = (await filesBelow(inside(root, source))).filter(isSample);
  return there.map((name) => path.posix.join(source, name)).filter((name) => !expected.has(name));
}

async function remove(file: string): Promise<void> {
  await rm(file).catch((thrown: unknown) => {
    throw storageFailed(thrown, file, 'removing a sample');
  });
}

/** Files that only the run itself needed: its blobs are as large as the result, and its token is secret. */
const ownFiles = ['broker', 'token', 'coordinator.json', 'claim'];

async function send(
  channel: Channel,
  { folder, withBlobs }: Extract<WorkspaceRequest, { readonly do: 'send' }>,
  { root, cacheDirectory }: Workspace,
): Promise<void> {
  const place = inside(root, folder);
  const left = [...ownFiles, ...(withBlobs ? [] : ['blobs'])].map((name) => path.posix.join('.thaw', name));
  const isLeft = (name: string): boolean => left.some((one) => name === one || name.startsWith(`${one}/`));
  const names = (await filesBelow(place, { withHidden: true })).filter((name) => !isLeft(name));
  // The report is sent last, because a result with a report counts as whole.
  const report = path.relative(place, resultFiles(place).report);
  const ordered = [...names.filter((name) => name !== report), ...names.filter((name) => name === report)];
  const places = ordered.map((name) => path.join(place, name));
  const facts = await localDigests(places, place, cacheDirectory);
  await sendFiles(
    channel,
    ordered.map((name, i) => ({ path: name, place: places[i] as string, ...(facts[i] as (typeof facts)[number]) })),
  );
}

/** The results in a folder, the newest first. */
async function storedResults(folder: string): Promise<StoredResult[]> {
  const names = await readdir(folder).catch(() => []);
  const results: StoredResult[] = [];
  for (const name of names) {
    const files = resultFiles(path.join(folder, name));
    const mark = await readMark(files.jobMark).catch(() => null);
    if (mark === null) continue;
    const changedAt = (await stat(files.jobMark)).mtime.toISOString();
    const text = mark.state === 'Succeeded' ? await readFile(files.report, 'utf8').catch(() => null) : null;
    const main = text === null ? null : mainFigure((JSON.parse(text) as Report).test);
    results.push({ name, state: mark.state, changedAt, ...(main && { [main.name]: main.value }) });
  }
  return results.sort((a, b) => b.changedAt.localeCompare(a.changedAt));
}

/** Removes a result. Its report goes first and its mark last, so that what is left of it is listed, and never whole. */
async function deleteResult(folder: string): Promise<void> {
  const { jobMark, report } = resultFiles(folder);
  if ((await readMark(jobMark)) === null) throw new ThawError('SourceNotFound', `${folder} holds no result`);
  await requireNotServed(folder);
  try {
    // The name of a job that repeats is a link to one of its runs, which is a result of its own.
    if ((await lstat(folder)).isSymbolicLink()) return await rm(folder);
    const names = await filesBelow(folder, { withHidden: true });
    const others = names.map((name) => path.join(folder, name)).filter((file) => file !== jobMark);
    for (const file of [report, ...others]) await rm(file, { force: true });
    await rm(folder, { recursive: true });
  } catch (thrown) {
    throw storageFailed(thrown, folder, 'deleting a result');
  }
}

/** Throws OutputConflict where the folder is the run to which the name of a job that repeats leads. */
async function requireNotServed(folder: string): Promise<void> {
  const { dir, base } = path.parse(folder);
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    if (!entry.isSymbolicLink() || (await readlink(path.join(dir, entry.name))) !== base) continue;
    throw new ThawError('OutputConflict', `${base} is the served run of ${entry.name}; delete that result first`);
  }
}
