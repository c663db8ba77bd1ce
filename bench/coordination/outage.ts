// The effect of a coordinator outage on trainers. The coordinator is killed, or paused for ten seconds, at the start of
// an epoch that outlasts the outage. Compares steps per second in the first 90% of that epoch with the previous epoch.

import { setTimeout as delay } from 'node:timers/promises';
import { type ThawProcess, until } from '../../test/support/thaw-process.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';
import { type LongRun, withLongRun } from './long-run.ts';

interface Outage {
  readonly what: string;
  strike(coordinator: number): Promise<void>;
}

export interface OutageResult {
  readonly what: string;
  /** For each pass, the ratio of steps per second in the affected epoch to the previous epoch. */
  readonly ratios: readonly number[];
}

const frozenMilliseconds = 10_000;
const measuredShare = 0.9;

const outages: readonly Outage[] = [
  { what: 'killed', strike: async (pid) => void process.kill(pid, 'SIGKILL') },
  {
    what: `frozen for ${frozenMilliseconds / 1000} s`,
    async strike(pid) {
      process.kill(pid, 'SIGSTOP');
      await delay(frozenMilliseconds);
      process.kill(pid, 'SIGCONT');
    },
  },
];

export async function benchOutage({ passes = 5 }: BenchmarkOptions, print: Print): Promise<OutageResult[]> {
  const results = outages.map(({ what }) => ({ what, ratios: [] as number[] }));
  await withLongRun(async (run) => {
    for (let pass = 0; pass < passes; pass++) {
      for (const [i, { strike }] of outages.entries()) {
        const undisturbed = await nextEpoch(run);
        const struck = await nextEpoch(run);
        await strike(await coordinatorOf(run.thaw));
        await nextEpoch(run);
        results[i]?.ratios.push(secondsOf(run, undisturbed) / secondsOf(run, struck));
      }
    }
  });
  for (const { what, ratios } of results) {
    const each = ratios.map((ratio) => ratio.toFixed(2)).join(', ');
    print(
      `coordinator ${what}: ${spreadOf(ratios).median.toFixed(2)}x the previous epoch's steps per second (${each})`,
    );
  }
  return results;
}

async function coordinatorOf(thaw: ThawProcess): Promise<number> {
  const coordinator = (await thaw.family()).find(({ role }) => role === 'coordinator');
  if (!coordinator) throw new Error('the run has no coordinator');
  return coordinator.pid;
}

/** Waits for the next epoch's first step and returns its number. */
async function nextEpoch({ thaw, log, stepsPerEpoch }: LongRun): Promise<number> {
  const first = Math.ceil(log.newest / stepsPerEpoch) * stepsPerEpoch + 1;
  await until(thaw, async () => {
    await delay(50);
    await log.read();
    return log.newest >= first;
  });
  return first;
}

function secondsOf({ log, stepsPerEpoch }: LongRun, first: number): number {
  const last = first + Math.floor(measuredShare * stepsPerEpoch);
  const [from = 0, to = 0] = log.first().flatMap(({ step, at }) => (step === first || step === last ? [at] : []));
  return (to - from) / 1000;
}
