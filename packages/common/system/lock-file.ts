// An inter-process lock: an exclusively created file that identifies its owner. A stale lock from a dead process is
// broken. Only the process that creates the `.break` file may remove it, and only after reading the same dead owner
// again, so a lock that was acquired in the meantime is never removed. The `.break` file is itself a lock, named after
// the dead owner, and is broken the same way if its process dies.

import { randomBytes } from 'node:crypto';
import { readFile, rm } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { ThawError } from '../errors/thaw-error.ts';
import { isRunning, processIdentity } from './running-process.ts';
import { createExclusive } from './write-file.ts';

/** Maximum number of reads of an empty lock file. A lock is briefly empty between its creation and the write. */
const writeAttemptsMax = 10;
const writeMilliseconds = 20;
const takeAttemptsMax = 10;

/** Owners of this process's locks. After a restart in a container, a dead owner may have had the same process id. */
const locked = new Set<string>();

/** Runs `work` under the lock. Throws OutputConflict if a running process holds it. */
export function withLockFile<T>(file: string, work: () => Promise<T>): Promise<T> {
  return asOwner(async (owner) => {
    await acquire(file, owner);
    try {
      return await work();
    } finally {
      await rm(file, { force: true });
    }
  });
}

/** Runs `work` with a unique owner string that identifies this process. */
async function asOwner<T>(work: (owner: string) => Promise<T>): Promise<T> {
  const owner = [process.pid, randomBytes(8).toString('hex'), processIdentity(process.pid) ?? ''].join(' ').trim();
  locked.add(owner);
  try {
    return await work(owner);
  } finally {
    locked.delete(owner);
  }
}

async function acquire(file: string, owner: string): Promise<void> {
  for (let attempt = 0; attempt < takeAttemptsMax; attempt++) {
    if (await createExclusive(file, owner, 'locking the output folder')) return;
    const found = await ownerOf(file);
    if (found === null) continue;
    if (isAlive(found)) throw inUse(file, found);
    await breakLock(file, found);
  }
  throw inUse(file, (await ownerOf(file)) ?? '');
}

/** Removes the lock of a dead process, unless another process is doing so. */
async function breakLock(file: string, dead: string): Promise<void> {
  const breaking = breakingFile(file, dead);
  await asOwner(async (owner) => {
    if (!(await createExclusive(breaking, owner, 'locking the output folder'))) return waitForOtherBreaker(breaking);
    try {
      if ((await ownerOf(file)) === dead) await rm(file, { force: true });
    } finally {
      await rm(breaking, { force: true });
    }
  });
}

async function waitForOtherBreaker(breaking: string): Promise<void> {
  const other = await ownerOf(breaking);
  if (other === null || isAlive(other)) await delay(writeMilliseconds);
  else await breakLock(breaking, other);
}

/** Path of the `.break` file. The name includes the owner, so a leftover from an earlier lock blocks nothing. */
export function breakingFile(file: string, owner: string): string {
  return `${file}.${owner.replace(/[^0-9a-f]+/g, '-').slice(0, 40)}.break`;
}

/**
 * The owner named in a lock; null when there is no lock any more, empty when its process died before it had written its
 * name.
 */
async function ownerOf(file: string): Promise<string | null> {
  for (let attempt = 0; attempt < writeAttemptsMax; attempt++) {
    const text = await readFile(file, 'utf8').catch(() => null);
    if (text !== '') return text;
    await delay(writeMilliseconds);
  }
  return '';
}

function isAlive(owner: string): boolean {
  const pid = Number.parseInt(owner, 10);
  if (pid === process.pid) return locked.has(owner);
  const identity = owner.split(' ').slice(2).join(' ');
  return Number.isInteger(pid) && isRunning(pid, identity || undefined);
}

function inUse(file: string, owner: string): ThawError {
  const [pid = ''] = owner.split(' ');
  return new ThawError(
    'OutputConflict',
    `another run (process ${pid}) has locked this output folder with ${file}; ` +
      'choose another folder with --out, or remove that file if the process is not running',
    { data: { file, owner } },
  );
}
