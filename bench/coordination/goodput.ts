// Goodput: the fraction of run time spent on steps that are not repeats. A long run is first measured undisturbed, then
// for --seconds with one trainer killed every 20 seconds.

import { setTimeout as delay } from 'node:timers/promises';
import { goodput, quantile, standstillSeconds } from '../../test/e2e/chaos/recovery.ts';
import type { Step } from '../../test/support/step-log.ts';
import type { ThawProcess } from '../../test/support/thaw-process.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { withLongRun } from './long-run.ts';

export interface GoodputResult {
  readonly seconds: number;
  readonly kills: number;
  readonly goodput: number;
  /** The same run before the first kill. */
  readonly goodputUndisturbed: number;
  /** Time from each kill to the first new step after the longest stall. */
  readonly recoverySeconds: readonly number[];
}

const killEveryMilliseconds = 20_000;
const undisturbedMilliseconds = 40_000;

export async function benchGoodput({ seconds = 200 }: BenchmarkOptions, print: Print): Promise<GoodputResult[]> {
  const result = await withLongRun(async ({ thaw, log }) => {
    await delay(undisturbedMilliseconds);
    const kills = await killNowAndThen(thaw, seconds);
    await log.read();
    return resultOf(log.first(), kills);
  });
  const recovery = [0.5, 1].map((share) => quantile(result.recoverySeconds, share).toFixed(2));
  print(
    `${result.kills} kills in ${result.seconds.toFixed(0)} s: goodput ${result.goodput.toFixed(3)} ` +
      `(undisturbed ${result.goodputUndisturbed.toFixed(3)}), ` +
      `recovery median ${recovery[0]} s, max ${recovery[1]} s`,
  );
  return [result];
}

/** Returns the kill times. It always kills the oldest trainer, so that every trainer is hit. */
async function killNowAndThen(thaw: ThawProcess, seconds: number): Promise<number[]> {
  const kills: number[] = [];
  const end = performance.now() + seconds * 1000;
  while (performance.now() < end) {
    const family = await thaw.family();
    const pids = family.filter(({ role }) => role === 'trainer').map(({ pid }) => pid);
    kills.push(Date.now());
    process.kill(Math.min(...pids), 'SIGKILL');
    await delay(killEveryMilliseconds);
  }
  return kills;
}

function resultOf(steps: readonly Step[], kills: readonly number[]): GoodputResult {
  const [first = 0] = kills;
  const before = steps.filter(({ at }) => at < first);
  const after = steps.filter(({ at }) => at >= first);
  const injections = kills.map((at) => ({ at, healedAt: at }));
  const recoveries = injections.map((one, i) => standstillSeconds(steps, one, injections[i + 1] ?? null));
  return {
    seconds: ((after.at(-1)?.at ?? 0) - first) / 1000,
    kills: kills.length,
    goodput: goodput(after),
    goodputUndisturbed: goodput(before),
    recoverySeconds: recoveries.flatMap((one) => one ?? []),
  };
}
