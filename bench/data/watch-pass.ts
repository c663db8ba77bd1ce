// Monitors the machines of a run until it ends: bytes downloaded, peak memory, and CPU time of the first pass.

import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { sumOf } from '@thaw/common/data/sum.ts';
import { eventsOf, type ThawProcess } from '../../test/support/thaw-process.ts';

export interface Machine {
  /** `thaw run` on the first machine, `thaw join` on the others. */
  readonly command: ThawProcess;
  /** Port of its trainer's metrics. */
  readonly port: number;
}

export interface WatchedPass {
  /** Bytes of samples that each machine's trainer has fetched. */
  readonly fetched: readonly number[];
  /** Peak memory in bytes of the largest process per role. */
  readonly memory: { readonly coordinator: number; readonly trainer: number };
  /** CPU seconds of all machines, each until its trainer was ready. */
  readonly startSeconds: number;
  /** CPU seconds from then until the first epoch was validated. */
  readonly passSeconds: number;
}

const pollMilliseconds = 500;
/** Linux counts CPU time in hundredths of a second. */
const ticksPerSecond = 100;

export async function watchPass(machines: readonly Machine[]): Promise<WatchedPass> {
  const { command: run } = machines[0] as Machine;
  const seen = machines.map((machine) => ({ ...machine, fetched: 0, start: 0, all: 0, isReady: false }));
  const memory = { coordinator: 0, trainer: 0 };
  let [isOver, isPassed] = [false, false];
  void run.ended.finally(() => {
    isOver = true;
  });
  for (; !isOver; await delay(pollMilliseconds)) {
    const events = eventsOf(run.stdout());
    const ready = events.filter(({ kind }) => kind === 'trainerReady').map(({ trainer }) => trainer);
    const readyPids = events.filter(({ trainer }) => ready.includes(trainer)).map(({ pid }) => pid);
    for (const one of seen) {
      const family = await one.command.family();
      one.fetched = Math.max(one.fetched, await fetchedBytes(one.port));
      for (const { pid, role } of family) {
        if (role === 'coordinator' || role === 'trainer') memory[role] = Math.max(memory[role], peakMemory(pid));
      }
      if (isPassed) continue;
      one.all = Math.max(one.all, sumOf([one.command, ...family].map(({ pid }) => processorSeconds(pid))));
      if (!one.isReady) one.start = one.all;
      one.isReady ||= family.some(({ pid }) => readyPids.includes(pid));
    }
    isPassed = events.some(({ kind }) => kind === 'epochEvaluated');
  }
  return {
    fetched: seen.map(({ fetched }) => fetched),
    memory,
    startSeconds: sumOf(seen.map(({ start }) => start)),
    passSeconds: sumOf(seen.map(({ start, all }) => all - start)),
  };
}

/** Returns 0 if the trainer is not listening. */
async function fetchedBytes(port: number): Promise<number> {
  const text = await fetch(`http://127.0.0.1:${port}/metrics`).then(
    (response) => response.text(),
    () => '',
  );
  return Number(/^thaw_trainer_sample_fetched_bytes_total\S* (\S+)$/m.exec(text)?.[1] ?? 0);
}

function peakMemory(pid: number): number {
  return 1024 * Number(/^VmHWM:\s+(\d+) kB$/m.exec(aboutProcess(pid, 'status'))?.[1] ?? 0);
}

/** CPU time of a process and its exited children, such as decoders. */
function processorSeconds(pid: number): number {
  const fields = aboutProcess(pid, 'stat').split(') ').at(-1)?.split(' ') ?? [];
  return sumOf(fields.slice(11, 15).map(Number)) / ticksPerSecond;
}

/** Returns an empty string if the process has exited. */
function aboutProcess(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}
