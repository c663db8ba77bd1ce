// Changes the number of trainers. Surplus trainers leave gracefully, so none is lost.

import { callCoordinator } from '@thaw/cli/job-control/running-job.ts';
import { operatorAccess } from '@thaw/cli/processes/operator-access.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import { readRunAddress } from '@thaw/coordinator/output/run-address.ts';
import { always, type Fault } from '../fault.ts';
import type { RunUnderTest } from '../run-under-test.ts';

const trainersMax = 4;
const retryMilliseconds = 50;

export const scale: Fault = {
  kind: 'thaw scale',
  isPossible: always,
  async inject(run, random) {
    const replicas = random.between(1, trainersMax);
    const healed = run.thaw(['scale', run.out, String(replicas)]);
    return { description: `scaled to ${replicas} trainers`, victims: [], healed };
  },
};

/**
 * Scales a run in this network namespace over gRPC, for schedules whose later faults depend on it. On a busy machine,
 * a short job can finish before a `thaw scale` process has started.
 */
export function scaleTo(replicas: number): Fault {
  return {
    kind: scale.kind,
    isPossible: always,
    async inject(run) {
      while (!(await requestScale(run, replicas).catch(() => false))) {
        if (run.isOver) return null;
        await run.pause(retryMilliseconds);
      }
      return { description: `scaled to ${replicas} trainers`, victims: [], healed: Promise.resolve() };
    },
  };
}

async function requestScale({ out }: RunUnderTest, replicas: number): Promise<boolean> {
  const found = await readRunAddress(out);
  if (!found) return false;
  const jobs = connectJobs(found.address, await operatorAccess(out, found.certificates ?? null));
  try {
    await callCoordinator((options, done) => jobs.scale({ replicas }, options, done));
    return true;
  } finally {
    jobs.close();
  }
}
