// Changes the number of trainers. Surplus trainers leave gracefully, so none is lost.

import { callJob } from '../../../support/call-job.ts';
import { always, type Fault } from '../fault.ts';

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
      const request = () => callJob(run.out, (jobs, options, done) => jobs.scale({ replicas }, options, done));
      while (!(await request().catch(() => null))) {
        if (run.isOver) return null;
        await run.pause(retryMilliseconds);
      }
      return { description: `scaled to ${replicas} trainers`, victims: [], healed: Promise.resolve() };
    },
  };
}
