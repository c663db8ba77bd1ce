// Per-folder setup lock. The lock is a symlink whose target names the owner, so it is created atomically with its
// content. Stale locks are taken over, and waiting has a timeout.

import { readFileSync } from 'node:fs';
import { mkdir, readlink, rm, symlink } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { lockName } from './cache-folder.mjs';
import { SetupError } from './run.mjs';
import { storageProblem } from './storage-problem.mjs';

const pollMilliseconds = 200;
/** How long to wait for another setup, allowing for a slow connection. */
const waitMinutesMax = 60;

/**
 * Runs `work` with the lock. Throws SetupError if the folder is not writable or the wait times out.
 * @param {string} directory @param {() => Promise<void>} work
 */
export async function withLock(directory, work) {
  await mkdir(directory, { recursive: true }).catch((error) => {
    throw new SetupError(
      storageProblem(error, { path: directory }) ?? `${directory} cannot be created: ${error.message}`,
    );
  });
  const file = path.join(directory, lockName);
  await waitForLock(file);
  try {
    await work();
  } finally {
    if ((await ownerOf(file)) === ownName()) await rm(file, { force: true });
  }
}

/** @param {string} file */
async function waitForLock(file) {
  const until = performance.now() + waitMinutesMax * 60_000;
  let hasReported = false;
  while (!(await take(file))) {
    const owner = await ownerOf(file);
    if (owner === null) continue;
    if (isGone(owner)) {
      if (await dropStale(file, owner)) continue;
    } else if (!hasReported) {
      process.stderr.write(`thaw setup: waiting for another setup (${owner})\n`);
      hasReported = true;
    }
    if (performance.now() > until) {
      throw new SetupError(
        `waited ${waitMinutesMax} minutes for another setup (${owner}); if it is no longer running, remove ${file}`,
      );
    }
    await new Promise((resolve) => setTimeout(resolve, pollMilliseconds));
  }
}

/** @param {string} file */
async function take(file) {
  try {
    await symlink(ownName(), file);
    return true;
  } catch (error) {
    if (error.code === 'EEXIST') return false;
    throw new SetupError(storageProblem(error, { path: file }) ?? `${file} cannot be created: ${error.message}`);
  }
}

/**
 * Returns the lock's owner, or null without a lock. A lock that is not a symlink counts as stale. @param {string} file
 */
async function ownerOf(file) {
  return readlink(file).catch((error) => (error.code === 'ENOENT' ? null : ''));
}

/**
 * Removes a stale lock. Holds a second, takeover lock and rechecks the owner, so that a racing process cannot remove a
 * lock that was just acquired. Returns false if another process is taking over.
 * @param {string} file @param {string} owner
 */
async function dropStale(file, owner) {
  const takeover = `${file}.takeover`;
  if (!(await take(takeover))) {
    const other = await ownerOf(takeover);
    if (other !== null && isGone(other)) await rm(takeover, { force: true });
    return false;
  }
  try {
    if ((await ownerOf(file)) === owner) await rm(file, { force: true });
  } finally {
    await rm(takeover, { force: true });
  }
  return true;
}

/** Returns this process's owner string: `process 123 started 4567 on host`. The start time guards against PID reuse. */
function ownName() {
  return `process ${process.pid} started ${startOf(process.pid)} on ${os.hostname()}`;
}

/** Whether the owner is certainly dead. A process on another host is presumed alive. @param {string} owner */
function isGone(owner) {
  const [, pid, start, host] = /^process (\d+) started (\d+) on (.*)$/.exec(owner) ?? [];
  if (pid === undefined) return true;
  return host === os.hostname() && (!isAlive(Number(pid)) || startOf(Number(pid)) !== Number(start));
}

/**
 * Returns a process's start time in clock ticks since boot: 0 without /proc, -1 for a zombie.
 * @param {number} pid
 */
function startOf(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const afterName = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return afterName[0] === 'Z' ? -1 : Number(afterName[19]);
  } catch {
    return 0;
  }
}

/** @param {number} pid */
function isAlive(pid) {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error.code === 'EPERM';
  }
}
