// Says which rows a process is computing, so that others with the same cache folder take other ones. A claim is a file
// beside the level's packs, LEVEL/PID-RANDOM.claim: the time at which it runs out, then a sample's key in each line.
// Claims only save time. One that is lost, torn or cannot be written lets a row be computed twice, to the same bits.

import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { isRunning } from '@thaw/common/system/running-process.ts';
import type { RowClaims } from '../feature-store.ts';
import type { DiskRowsOptions } from './disk-rows.ts';
import { levelDirectory, markUsed } from './pack-folder.ts';

const claimEnding = '.claim';
/** No claim holds for longer. One that says so was written by another clock, and does not count. */
const claimSecondsMax = 600;

export function rowClaims({ root, keyOf, now }: Pick<DiskRowsOptions, 'root' | 'keyOf' | 'now'>): RowClaims {
  const own = `${process.pid}-${randomBytes(8).toString('hex')}${claimEnding}`;
  const made = new Set<string>();
  return {
    claim(level, refs, seconds) {
      const file = path.join(levelDirectory(root, level), own);
      try {
        if (refs.length === 0) {
          if (made.delete(file)) rmSync(file, { force: true });
          return;
        }
        if (!made.has(file)) markUsed(root, level, now());
        const until = now().getTime() + Math.round(1000 * Math.min(seconds, claimSecondsMax));
        // The file is written over and not emptied first, so that it never claims nothing. An empty line ends it.
        writeFileSync(file, `${[until, ...refs.flatMap((ref) => keyOf(ref) ?? [])].join('\n')}\n\n`, {
          flag: made.has(file) ? 'r+' : 'w',
        });
        made.add(file);
      } catch {
        // The packs report a disk that takes nothing. After the level was pruned, the next claim makes its folder anew.
        made.delete(file);
      }
    },
    ofOthers(level) {
      const directory = levelDirectory(root, level);
      const others = namesIn(directory).filter((name) => name.endsWith(claimEnding) && name !== own);
      const claimed = new Set(others.flatMap((name) => claimedIn(path.join(directory, name), now())));
      return (ref) => claimed.size > 0 && claimed.has(keyOf(ref) ?? '');
    },
  };
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return []; // Nobody has written to the level yet.
  }
}

/** Keys of the samples of a claim that still holds. The file of a process that has ended is removed. */
function claimedIn(file: string, now: Date): string[] {
  try {
    if (!isRunning(Number.parseInt(path.basename(file), 10))) {
      rmSync(file, { force: true });
      return [];
    }
    const [claim = ''] = readFileSync(file, 'latin1').split('\n\n');
    const [until, ...keys] = claim.split('\n');
    const secondsLeft = (Number(until) - now.getTime()) / 1000;
    return secondsLeft > 0 && secondsLeft <= claimSecondsMax ? keys : [];
  } catch {
    return []; // Its process has just given the claim up.
  }
}
