// Adds up the time in which this trainer's GPU runs a kernel, from NVML's samples of its utilization.

import type { GpuMonitor } from '../nvml.ts';

/** Returns the busy seconds so far; null while the utilization is unavailable. */
export type GpuClock = () => number | null;

/** NVML's own sample period is between a sixth of a second and one second. */
const sampleMilliseconds = 200;

export function startGpuClock(gpu: GpuMonitor, now = () => performance.now()): GpuClock {
  let last: { readonly at: number; readonly utilization: number | null } = { at: now(), utilization: null };
  let busySeconds = 0;
  const sample = async (): Promise<void> => {
    const [utilization, at] = [(await gpu())?.utilization ?? null, now()];
    busySeconds += ((utilization ?? 0) * (at - last.at)) / 1000;
    last = { at, utilization };
    setTimeout(sample, sampleMilliseconds).unref();
  };
  void sample();
  return () => (last.utilization === null ? null : busySeconds + (last.utilization * (now() - last.at)) / 1000);
}
