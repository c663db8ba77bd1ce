// The training stall when the number of trainers changes: `thaw scale` from 1 to 4 to 2 during a run. The stall is the
// step interval of a remaining trainer around the change, minus the normal interval. Also checks that those trainers
// were not restarted. Runs with a small state and one of several hundred megabytes (--megabytes).

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { type LoggedStep, type StepLog, stepLog } from '../../test/support/step-log.ts';
import { eventsOf, killAll, runThaw, startThaw, type ThawProcess, until } from '../../test/support/thaw-process.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';

export interface SwitchResult {
  /** Size of the weights and optimizer state. */
  readonly stateMegabytes: number;
  readonly from: number;
  readonly to: number;
  /** Excess over the normal step interval, for each pass and remaining trainer. */
  readonly switchSeconds: readonly number[];
  readonly medianSeconds: number;
  /** Step interval before and after the change. */
  readonly usualSeconds: readonly [before: number, after: number];
  /** Whether all remaining trainers kept their processes. */
  readonly sameProcesses: boolean;
}

const sizes = [1, 4, 2] as const;
const epochs = 10_000;
/** Steps trained at each size before the next change. */
const stepsBetween = 12;
const pollMilliseconds = 100;
const bytesPerWeight = 3 * Float32Array.BYTES_PER_ELEMENT; // with the two slots of Adam
const bytesPerMegabyte = 1_000_000;

export async function benchSwitch({ megabytes = [1, 500], passes = 3 }: BenchmarkOptions, print: Print) {
  const results: SwitchResult[] = [];
  for (const size of megabytes) {
    const runs: Switch[][] = [];
    for (let pass = 0; pass < passes; pass++) runs.push(await switches(size));
    results.push(
      ...[0, 1].map((i) =>
        resultOf(
          size,
          i,
          runs.flatMap((run) => run[i] ?? []),
        ),
      ),
    );
  }
  for (const one of results) print(lineOf(one));
  return results;
}

/** One change of one run. */
interface Switch {
  readonly seconds: readonly number[];
  readonly usual: readonly [number, number];
  readonly sameProcesses: boolean;
}

/** A square dense layer in the head brings the state to about the requested size. */
async function switches(megabytes: number): Promise<Switch[]> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-switch-'));
  const units = Math.max(8, Math.round(Math.sqrt((megabytes * bytesPerMegabyte) / bytesPerWeight)));
  const dense = { dense: { units, activation: 'relu' } };
  await writeTinyJob(folder, {
    // The epoch outlasts the benchmark, to exclude the end-of-epoch checkpoint, which does not depend on scaling.
    images: { perClass: 1000 },
    changes: {
      spec: {
        model: { head: [{ globalAveragePooling: {} }, dense, dense] },
        train: { optimizer: { adam: { learningRate: 1e-4 } }, schedule: { stages: [{ ...head, epochs }] } },
      },
    },
  });
  const env = { THAW_LOG_LEVEL: 'debug' };
  const thaw = await startThaw(['run', 'job.yaml', '--out', 'out', '--json'], { cwd: folder, env });
  try {
    const log = stepLog(resultFiles(path.join(folder, 'out')).logs);
    const found: Switch[] = [];
    for (const [i, to] of sizes.slice(1).entries()) {
      await stepsDone(thaw, log);
      await runThaw(['scale', 'out', String(to)], { cwd: folder });
      const at = await until(thaw, () => generationOf(thaw, to, i));
      await stepsDone(thaw, log);
      found.push(switchAt(log.lines, { at, staying: Math.min(to, sizes[i] as number) }));
    }
    return found;
  } finally {
    await killAll(thaw);
    await rm(folder, { recursive: true, force: true });
  }
}

const head = { name: 'head', trainable: ['head/**'] } as const;

/** Waits until any trainer has done a few more steps. */
async function stepsDone(thaw: ThawProcess, log: StepLog): Promise<void> {
  await log.read();
  const from = log.newest;
  await until(thaw, async () => {
    await delay(pollMilliseconds);
    await log.read();
    return log.newest >= from + stepsBetween;
  });
}

/** Start time of the first generation of that size after the i-th change. */
function generationOf(thaw: ThawProcess, size: number, change: number): number | undefined {
  const generations = eventsOf(thaw.stdout()).filter(({ kind }) => kind === 'generationStarted');
  const found = generations.slice(change + 1).find(({ trainers }) => (trainers as readonly string[]).length === size);
  return found && Date.parse(String(found.at));
}

interface Change {
  readonly at: number;
  readonly staying: number;
}

function switchAt(steps: readonly LoggedStep[], { at, staying }: Change): Switch {
  const names = Array.from({ length: staying }, (_, i) => `trainer-${i}`);
  const ofEach = names.map((name) => steps.filter((step) => step.trainer === name));
  const gaps = ofEach.map((own) => {
    const after = own.findIndex((step) => step.at >= at);
    const before = intervals(own.slice(Math.max(0, after - stepsBetween), after));
    const later = intervals(own.slice(after, after + stepsBetween));
    const gap = ((own[after]?.at ?? Number.NaN) - (own[after - 1]?.at ?? Number.NaN)) / 1000;
    const usual = [spreadOf(before).median, spreadOf(later).median] as const;
    return { beyond: gap - usual[1], usual };
  });
  const pids = ofEach.map((own) => new Set(own.map(({ pid }) => pid)).size);
  return {
    seconds: gaps.map(({ beyond }) => beyond),
    usual: gaps[0]?.usual ?? [Number.NaN, Number.NaN],
    sameProcesses: pids.every((count) => count === 1),
  };
}

function intervals(steps: readonly LoggedStep[]): number[] {
  return steps.slice(1).map(({ at }, i) => (at - (steps[i]?.at ?? at)) / 1000);
}

function resultOf(stateMegabytes: number, change: number, runs: readonly Switch[]): SwitchResult {
  const switchSeconds = runs.flatMap(({ seconds }) => seconds);
  const usual = (side: 0 | 1): number => spreadOf(runs.map((run) => run.usual[side])).median;
  return {
    stateMegabytes,
    from: sizes[change] as number,
    to: sizes[change + 1] as number,
    switchSeconds,
    medianSeconds: spreadOf(switchSeconds).median,
    usualSeconds: [usual(0), usual(1)],
    sameProcesses: runs.every(({ sameProcesses }) => sameProcesses),
  };
}

function lineOf({ stateMegabytes, from, to, medianSeconds, switchSeconds, ...result }: SwitchResult) {
  const { usualSeconds, sameProcesses } = result;
  const [before, after] = usualSeconds.map((seconds) => seconds.toFixed(3));
  const worst = Math.max(...switchSeconds).toFixed(3);
  return (
    `${stateMegabytes} MB, ${from} -> ${to} trainers: median stall ${medianSeconds.toFixed(3)} s, ` +
    `max ${worst} s (${switchSeconds.length} samples); step time: ${before} s before, ${after} s after; ` +
    `${sameProcesses ? 'no restarts' : 'trainers RESTARTED'}`
  );
}
