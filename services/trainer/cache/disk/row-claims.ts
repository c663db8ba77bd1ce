// Claims announce which rows a process is computing, so that other processes with the same cache folder pick different
// ones. A claim is a file next to the level's packs, LEVEL/PID-RANDOM.claim: the expiry time, then one sample key per
// line. Claims are only an optimization. If one is lost, torn or unwritable, a row is computed twice, with bitwise
// identical results.

import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { isRunning } from '@thaw/common/system/running-process.ts';
import type { RowClaims } from '../feature-store.ts';
import type { DiskRowsOptions } from './disk-rows.ts';
import { levelDirectory, markUsed } from './pack-folder.ts';

const claimEnding = '.claim';
/** Maximum duration of a claim. A later expiry time indicates clock skew, and the claim is ignored. */
const claimSecondsMax = 600;

export function rowClaims({ root, keyOf, now }: Pick<DiskRowsOptions, 'root' | 'keyOf' | 'now'>): RowClaims {
  const claimFileName = `${process.pid}-${randomBytes(8).toString('hex')}${claimEnding}`;
  const created = new Set<string>();
  return {
    claim(level, refs, seconds) {
      const file = path.join(levelDirectory(root, level), claimFileName);
      try {
        if (refs.length === 0) {
          if (created.delete(file)) rmSync(file, { force: true });
          return;
        }
        if (!created.has(file)) markUsed(root, level, now());
        const until = now().getTime() + Math.round(1000 * Math.min(seconds, claimSecondsMax));
        // Overwrite without truncating, so readers never see an empty claim. A blank line marks the end.
        writeFileSync(file, `${[until, ...refs.flatMap((ref) => keyOf(ref) ?? [])].join('\n')}\n\n`, {
          flag: created.has(file) ? 'r+' : 'w',
        });
        created.add(file);
      } catch {
        // Pack writes already report disk errors. If the level was pruned, the next claim recreates its folder.
        created.delete(file);
      }
    },
    ofOthers(level) {
      const directory = levelDirectory(root, level);
      const others = namesIn(directory).filter((name) => name.endsWith(claimEnding) && name !== claimFileName);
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

/** Returns the sample keys of an unexpired claim. Deletes the file if its process has exited. */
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
    return []; // The owner has just released the claim.
  }
}
