// Temporarily fills a disk. If the output disk is full, the run must stop with an error message and be resumable. If
// the cache disk is full, the run must continue.

import { rm, statfs, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { canMountDisks } from '../../../support/small-disk.ts';
import type { Fault } from '../fault.ts';
import type { RunUnderTest } from '../run-under-test.ts';

/** Milliseconds. */
const full = [200, 4000] as const;

export const fullOutput = diskFault('a full output disk', (run) => run.out);
export const fullCache = diskFault('a full cache disk', (run) => run.cache);

function diskFault(kind: string, folderOf: (run: RunUnderTest) => string): Fault {
  return {
    kind,
    isPossible: canMountDisks,
    async inject(run, random) {
      const ballast = path.join(path.dirname(folderOf(run)), 'ballast');
      const milliseconds = random.between(...full);
      await fill(ballast);
      const healed = run.pause(milliseconds).then(() => rm(ballast, { force: true }));
      return { description: `the disk is full for ${milliseconds} ms`, victims: [], healed };
    },
  };
}

async function fill(ballast: string): Promise<void> {
  const { bavail, bsize } = await statfs(path.dirname(ballast));
  // A concurrent writer may have used some of the free space by now.
  await writeFile(ballast, Buffer.alloc(bavail * bsize)).catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code !== 'ENOSPC') throw thrown;
  });
}
