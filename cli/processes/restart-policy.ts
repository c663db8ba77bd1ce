// Decides whether and when an exited process is restarted. A crashed trainer is replaced, with exponential backoff per
// trainer name. A trainer that reported its own error or keeps crashing is not restarted, and the run continues
// only if enough other trainers are training. The policy is pure: it uses no processes, clocks or timers.

import type { Exit } from './child.ts';

/** Restart delays, indexed by the number of consecutive crashes. The policy gives up after the last one. */
const backoffMilliseconds: readonly number[] = [0, 1000, 2000, 4000, 8000];
/**
 * How long a trainer must stay ready for its crash count to reset. The time counts from readiness, because a trainer
 * that crashes while loading the model may take this long on every attempt.
 */
const stableMilliseconds = 30_000;
/**
 * Restart delay after exit status 0, which means that the job has ended or the trainer was surplus. If the job has
 * ended, the launcher learns of it within this time.
 */
const finishedMilliseconds = 1000;

/** A trainer that has ended. */
export interface Ending {
  readonly exit: Exit;
  /** Whether the trainer reported its own error or was rejected. */
  readonly gaveReason: boolean;
  /** How long the trainer was ready, or null if it never became ready. */
  readonly readyMilliseconds: number | null;
  /** Consecutive crashes under this name before this exit. */
  readonly deaths: number;
}

/** The state of the run when a trainer ends. */
export interface RestartContext {
  /** Whether the job is over, or has been asked to end. */
  readonly isOver: boolean;
  /** Whether the job has finished waiting for trainers and started training. */
  readonly isTraining: boolean;
  /** How many other trainers are alive or about to be started. */
  readonly others: number;
  /** How many trainers the job wants; none while it is suspended. */
  readonly wanted: number;
  /** The minimum number of trainers that the job needs. */
  readonly min: number;
}

export type Verdict =
  /** No action: there are enough trainers, or none are needed. */
  | { readonly kind: 'none' }
  | { readonly kind: 'restart'; readonly afterMilliseconds: number; readonly deaths: number }
  /** The trainer would fail again, so the others continue without it. */
  | { readonly kind: 'giveUp' }
  /** The run cannot continue. `restarts` counts the trainer's consecutive restarts. */
  | { readonly kind: 'end'; readonly restarts: number };

export function restartDecision(ending: Ending, { isOver, isTraining, others, wanted, min }: RestartContext): Verdict {
  if (isOver || wanted === 0) return { kind: 'none' };
  const isDispensable = isTraining && others >= min;
  if (ending.gaveReason) return isDispensable ? { kind: 'giveUp' } : { kind: 'end', restarts: 0 };
  if (others >= wanted) return { kind: 'none' };
  const { exit, readyMilliseconds } = ending;
  const deaths = readyMilliseconds !== null && readyMilliseconds >= stableMilliseconds ? 0 : ending.deaths;
  if (exit.code === 0) return { kind: 'restart', afterMilliseconds: finishedMilliseconds, deaths };
  const afterMilliseconds = backoffMilliseconds[deaths];
  if (afterMilliseconds === undefined) return isDispensable ? { kind: 'giveUp' } : { kind: 'end', restarts: deaths };
  return { kind: 'restart', afterMilliseconds, deaths: deaths + 1 };
}

/** Returns the `count` lowest-numbered unused trainer names. */
export function freeNames(used: ReadonlySet<string>, count: number): string[] {
  const names: string[] = [];
  for (let i = 0; names.length < count; i++) {
    const name = trainerName(i);
    if (!used.has(name)) names.push(name);
  }
  return names;
}

function trainerName(index: number): string {
  return `trainer-${index}`;
}

/** The number in a trainer's name, from 0. */
export function trainerIndex(name: string): number {
  return Number(name.slice(name.lastIndexOf('-') + 1));
}

/** Returns a message suffix with the number of restarts that were tried. */
export function restartsText(restarts: number): string {
  return restarts > 0 ? `, after ${restarts} consecutive restarts` : '';
}
