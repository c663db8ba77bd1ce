// Checks this machine's resources: memory and CPU cores within the cgroup limits, and free disk space in the folders
// that Thaw writes to.

import { constants } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { cgroupCpuLimit } from '@thaw/common/system/cpu-cores.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import type { Check } from './check.ts';

/** Below this much memory, a trainer with a medium-sized model may not fit. */
const memoryBytesLow = 2e9;
/** Warn below this much free space for the cache, which holds the engine, packages and examples. */
const cacheBytesLow = 2e9;
const outputBytesLow = 1e9;

export function checkMemory(): Check {
  const limit = process.constrainedMemory();
  const isLimited = limit > 0 && limit < os.totalmem();
  const usable = isLimited ? limit : os.totalmem();
  const limitText = isLimited ? `cgroup limit (the machine has ${bytesText(os.totalmem())})` : 'no limit';
  const found = `${bytesText(usable)}, ${bytesText(Math.min(usable, os.freemem()))} free, ${limitText}`;
  if (usable >= memoryBytesLow) return { part: 'memory', state: 'ok', found };
  return { part: 'memory', state: 'note', found, advice: 'use small models and one trainer, or raise the limit' };
}

export function checkCpu(): Check {
  const [cores, limit] = [os.availableParallelism(), cgroupCpuLimit()];
  const model = os.cpus()[0]?.model.trim() ?? 'unknown';
  const found = `CPU cores: ${cores}, ${limit === null ? 'no limit' : `cgroup limit ${limit}`} (${model})`;
  return { part: 'processors', state: 'ok', found };
}

export async function checkCacheFolder(directory: string): Promise<Check> {
  const part = 'cache folder';
  const existing = await nearestExisting(directory);
  const found = `${directory}${existing === directory ? '' : ' (not created yet)'}`;
  const isWritable = await access(existing, constants.W_OK).then(
    () => true,
    () => false,
  );
  if (!isWritable) {
    const advice = 'set THAW_CACHE to a writable folder';
    return { part, state: 'missing', found: `${found}: not writable`, advice };
  }
  return checkDiskSpace({ part, found, low: cacheBytesLow, directory: existing });
}

export async function checkWorkingFolder(directory: string): Promise<Check> {
  return checkDiskSpace({ part: 'working folder', found: directory, low: outputBytesLow, directory });
}

interface DiskSpaceCheck {
  readonly part: string;
  readonly found: string;
  /** The warning threshold, in free bytes. */
  readonly low: number;
  readonly directory: string;
}

async function checkDiskSpace({ part, found, low, directory }: DiskSpaceCheck): Promise<Check> {
  const { bavail, bsize } = await statfs(directory);
  const free = bavail * bsize;
  const described = `${found}, ${bytesText(free)} free`;
  if (free >= low) return { part, state: 'ok', found: described };
  return { part, state: 'note', found: described, advice: `free some space: ${bytesText(low)} is enough` };
}

async function nearestExisting(directory: string): Promise<string> {
  for (let folder = directory; ; folder = path.dirname(folder)) {
    const exists = await pathExists(folder);
    if (exists || folder === path.dirname(folder)) return folder;
  }
}
