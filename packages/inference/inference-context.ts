// The resources of a running inference command: its temporary folder, its buckets, and its reaction to Ctrl-C.

import { mkdtempSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import { isRunning } from '@thaw/common/system/running-process.ts';
import { unlessStopped } from '@thaw/terminal/command/unless-stopped.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { InputBuckets } from './inputs/input-buckets.ts';
import { InputDownloads } from './inputs/input-downloads.ts';

export interface InferenceContext {
  /** Bucket requests outlast an outage, and child processes keep their temporary files in `scratch`. */
  readonly world: World;
  /** Temporary folder for downloads, stdin and samples extracted from tables. */
  readonly scratch: string;
  readonly buckets: InputBuckets;
  readonly downloads: InputDownloads;
  /** The paths of the samples, tables and archives that the command has found in its arguments. */
  readonly listedFiles: Set<string>;
  /** Aborted at Ctrl-C or SIGTERM. */
  readonly ending: AbortSignal;
  /** Registers a step that saves results if the command is stopped or fails. */
  onUnfinished(save: () => Promise<void> | void): void;
}

/** A pod has 30 s between SIGTERM and SIGKILL. */
const savingMillisecondsMax = 10_000;

/** Runs a command, and then removes its temporary files. Returns false after Ctrl-C. */
export async function withInferenceContext(
  given: World,
  work: (context: InferenceContext) => Promise<void>,
): Promise<boolean> {
  const scratch = await claimScratch();
  const deadline = new RetryDeadline((problem) => {
    if (problem !== null) writeText(given.stderr, `waiting for the bucket: ${problem}\n`);
  });
  deadline.remedy = 'check the server and the network';
  const s3 = { outages: { deadline, isEndpointConfirmed: false }, ...given.s3 };
  // A copy would open stdin.
  const world: World = Object.assign(Object.create(given), { s3, env: { ...given.env, TMPDIR: scratch } });
  const [buckets, ending] = [new InputBuckets(s3), new AbortController()];
  const saves: (() => Promise<void> | void)[] = [];
  const context: InferenceContext = {
    world,
    scratch,
    buckets,
    downloads: new InputDownloads(buckets, scratch),
    listedFiles: new Set(),
    ending: ending.signal,
    onUnfinished: (save) => void saves.push(save),
  };
  let isFinished = false;
  try {
    isFinished =
      (await unlessStopped(
        given,
        () => work(context),
        () => ending.abort(),
      )) !== null;
    return isFinished;
  } finally {
    if (!isFinished) {
      const saving = Promise.allSettled(saves.map(async (save) => save()));
      await Promise.race([saving, delay(savingMillisecondsMax, null, { ref: false })]);
    }
    // Downloads that were read ahead must not wait out an outage after the command has ended.
    deadline.retrySeconds = 0;
    await removeScratch(scratch);
    ownFolders.delete(scratch);
  }
}

/** A restarted container has the PID of its predecessor, so the PID alone does not identify this process's folders. */
const ownFolders = new Set<string>();

/** Creates a temporary folder, and deletes those that killed commands on this host have left. Throws StorageFailed. */
async function claimScratch(): Promise<string> {
  const parent = path.resolve(tmpdir());
  for (const name of await readdir(parent).catch(() => [])) {
    const [, pid, host] = /^thaw-inference-(\d+)@(.*)-\w{6}$/.exec(name) ?? [];
    const folder = path.join(parent, name);
    if (host !== hostname() || ownFolders.has(folder)) continue;
    if (Number(pid) === process.pid || !isRunning(Number(pid))) await removeScratch(folder);
  }
  try {
    const folder = mkdtempSync(path.join(parent, `thaw-inference-${process.pid}@${hostname()}-`));
    ownFolders.add(folder);
    return folder;
  } catch (thrown) {
    throw storageFailed(thrown, parent, 'creating a temporary folder');
  }
}

/** A download may still be creating a file, so the whole removal is repeated. The next command removes any rest. */
async function removeScratch(folder: string): Promise<void> {
  const remove = () => rm(folder, { recursive: true, force: true });
  await remove()
    .catch(remove)
    .catch(remove)
    .catch(() => undefined);
}
