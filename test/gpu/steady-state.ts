// Splits a trainer's recorded calls into steps, blocks or generated tokens, and sums the cost of each. Graphs are
// recognized by their work and not by their names, so that any version of the trainer can be measured.

import type { Call } from './null-gpu.ts';

/** The cost of one step, block or token. */
export type Cost = ReturnType<typeof countsOf>;

export interface Steps {
  /** Shards of this trainer. */
  readonly shards: number;
  /** Number of steps at the end of the job to examine. They must be in one epoch. */
  readonly steps: number;
}

/** Each step is measured from its first micro-batch to that of the next step. The gradient graph is the most frequent one. */
export function steadySteps(calls: readonly Call[], { shards, steps }: Steps): Cost[] {
  const runs = runsOfTopGraph(calls, Math.sign).slice(-shards * steps);
  const firstShards = runs.filter((_, index) => index % shards === 0);
  return steadyPeriods(calls, firstShards);
}

/** Blocks of the frozen prefix, in a job that trains only a head. */
export function steadyBlocks(calls: readonly Call[]): Cost[] {
  const runs = runsOfTopGraph(calls, (flops) => flops);
  return steadyPeriods(calls, runs);
}

/** A token ends with the download of its logits. */
export function steadyTokens(calls: readonly Call[], vocabularySize: number): Cost[] {
  const logits = calls.filter((call) => total([call], /^to host/).amount === 4 * vocabularySize);
  return steadyPeriods(calls, logits);
}

/** The driver's counters, by meaning. Launches include cuBLAS and cuDNN calls and memsets. */
export function countsOf(calls: readonly Pick<Call, 'counters'>[]) {
  const [up, down] = [total(calls, /^to device/), total(calls, /^to host/)];
  return {
    uploadBytes: up.amount,
    uploads: up.count,
    downloadBytes: down.amount,
    downloads: down.count,
    launches: total(calls, /^(launch|memset|flops)/).count,
    flops: total(calls, /^flops/).amount,
    /** Zero unless the driver is in timing mode. */
    busyMs: total(calls, /^busy ns/).amount / 1e6,
  };
}

/**
 * Of the periods between consecutive `marks`, keeps those without compilation that run the most common set of graphs.
 * That excludes evaluation and prefill. Throws if there is none.
 */
function steadyPeriods(calls: readonly Call[], marks: readonly Call[]): Cost[] {
  const periods = marks
    .slice(0, -1)
    .map((mark, i) => calls.slice(calls.indexOf(mark) + 1, calls.indexOf(marks[i + 1] as Call) + 1))
    .filter((own) => !own.some(({ isFirstRun }) => isFirstRun));
  const graphsOf = (own: readonly Call[]): string =>
    [...new Set(own.map(({ name }) => name))]
      .filter((name) => !/^(up|down)load$/.test(name))
      .sort()
      .join();
  const steady = topGroup(periods, graphsOf, () => 1);
  if (steady.length === 0) throw new Error(`no steady period between ${marks.length} runs`);
  return steady.map(countsOf);
}

function runsOfTopGraph(calls: readonly Call[], score: (flops: number) => number): Call[] {
  return topGroup(
    calls,
    ({ name }) => name,
    (call) => score(total([call], /^flops/).amount),
  );
}

/** Groups items by key, and returns the group with the highest total score. */
function topGroup<T>(items: readonly T[], keyOf: (item: T) => string, score: (item: T) => number): T[] {
  const scores = new Map<string, number>();
  for (const item of items) scores.set(keyOf(item), (scores.get(keyOf(item)) ?? 0) + score(item));
  const [top] = [...scores].sort(([, a], [, b]) => b - a);
  return items.filter((item) => keyOf(item) === top?.[0]);
}

function total(calls: readonly Pick<Call, 'counters'>[], names: RegExp): { count: number; amount: number } {
  const sum = { count: 0, amount: 0 };
  for (const [name, [count, amount]] of calls.flatMap(({ counters }) => Object.entries(counters))) {
    if (!names.test(name)) continue;
    sum.count += count;
    sum.amount += amount;
  }
  return sum;
}
