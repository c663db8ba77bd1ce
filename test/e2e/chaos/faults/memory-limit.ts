// Puts a trainer under a cgroup memory limit, so that the OOM killer terminates it during an arbitrary allocation.
// Requires Linux, root, and cgroup v1 or v2.

import { mkdtemp, rmdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { hierarchy, moveTo } from '../../../support/memory-groups.ts';
import type { Fault } from '../fault.ts';
import type { RunUnderTest } from '../run-under-test.ts';

/** The allowance on top of the trainer's current memory. The next few allocations exhaust it. */
const limitBytes = 1 << 20;
/** A trainer that allocates nothing for this long survives. */
const limitedMilliseconds = 4000;
const removeAttemptsMax = 50;
const removeMilliseconds = 20;

export const memoryLimit: Fault = {
  kind: 'a memory limit',
  isPossible: async () => (await hierarchy()) !== null,
  async inject(run, random) {
    const where = await hierarchy();
    const pids = await run.trainers();
    if (pids.length === 0 || !where) return null;
    const victim = random.pick(pids);
    const group = await mkdtemp(path.join(where.folder, `thaw-chaos-${victim}-`)); // it may be limited already
    await writeFile(path.join(group, where.limit), String(limitBytes));
    const isThere = await moveTo(group, victim);
    const healed = lift(run, { group, victim, root: where.folder });
    const description = `trainer ${victim} may allocate ${limitBytes} more bytes`;
    return isThere ? { description, victims: [victim], healed } : null;
  },
};

async function lift(run: RunUnderTest, of: { group: string; victim: number; root: string }): Promise<void> {
  const until = performance.now() + limitedMilliseconds;
  while (performance.now() < until && !run.isOver && (await run.trainers()).includes(of.victim)) await run.pause(100);
  await moveTo(of.root, of.victim);
  // A cgroup is busy until the kernel has reaped its processes.
  for (let attempt = 1; ; attempt++) {
    const isGone = await rmdir(of.group).then(
      () => true,
      () => false,
    );
    if (isGone || attempt === removeAttemptsMax) return;
    await run.pause(removeMilliseconds);
  }
}
