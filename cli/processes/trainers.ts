// Supervises the trainers of a local run: starts the requested number, reports each exit to the coordinator, and
// applies the restart policy. Trainers take the lowest free name, so a name identifies a slot rather than a process.
// The caller decides how the run reacts when a trainer cannot be kept alive.

import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { secondsText } from '@thaw/common/text/number-text.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { type JobEvent, newEvents } from '@thaw/results/job-event.ts';
import { type Child, describeExit, processLostError } from './child.ts';
import { type Reason, reportedExitReason } from './exit-reason.ts';
import type { LostProcess } from './local-run.ts';
import { freeNames, restartDecision, restartsText, type Verdict } from './restart-policy.ts';

export interface TrainersOptions {
  /** The initial number of trainers. */
  readonly wanted: number;
  /** The minimum number of trainers that the job needs. */
  readonly min: number;
  readonly start: (name: string) => Child;
  /** Whether the job is over, or has been asked to end. */
  readonly isOver: () => boolean;
  /** Reports a process exit to the coordinator. */
  readonly report: (child: Child, reason: string) => void;
  readonly warn: (message: string) => void;
  /** Called at most once, when the run cannot continue. */
  readonly lose: (lost: LostProcess) => void;
  /** Monotonic time in milliseconds. */
  readonly monotonic: () => number;
  /** Calls `run` after a delay. Returns a function that cancels the call. */
  readonly after: (milliseconds: number, run: () => void) => () => void;
}

export interface Trainers {
  /** Applies a coordinator update: the requested trainer count, and which trainers are ready or rejected. */
  update(update: JobUpdate__Output): void;
  /** Stops supervising, so that no more trainers are started. */
  close(): void;
}

/** A trainer slot, held by a running process or a scheduled restart. */
interface Slot {
  readonly child: Child | null;
  /** Cancels the scheduled restart. */
  readonly cancel: () => void;
  readyAt: number | null;
  /** The coordinator's reason for rejecting the trainer, or null if it was not rejected. */
  refusal: Reason | null;
}

/** States of a job that needs no trainer any more. */
const overStates: ReadonlySet<string> = new Set(['Exporting', 'Succeeded', 'Failed', 'Cancelled']);

export function superviseTrainers(options: TrainersOptions): Trainers {
  const trainers = new TrainerSupervisor(options);
  trainers.fill();
  return trainers;
}

class TrainerSupervisor implements Trainers {
  readonly #options: TrainersOptions;
  readonly #slots = new Map<string, Slot>();
  /**
   * Trainers that will not be restarted. Their slots stay empty while the others train, until the requested count
   * changes.
   */
  readonly #givenUp = new Set<string>();
  /** Consecutive crashes, by name. */
  readonly #deaths = new Map<string, number>();
  /** PID of the latest trainer that joined under each name. */
  readonly #joined = new Map<string, number>();
  #wanted: number;
  #state = '';
  /** Whether the status describes this run. Before the first event, it may still describe the run being resumed. */
  #hasStarted = false;
  /** Number of the newest event. */
  #sequence = 0;
  #isClosed = false;

  constructor(options: TrainersOptions) {
    this.#options = options;
    this.#wanted = options.wanted;
  }

  update({ status, events }: JobUpdate__Output): void {
    for (const { event } of newEvents(events, this.#sequence)) {
      this.#sequence = event.sequence;
      this.#note(event);
    }
    if (!status || !this.#hasStarted) return;
    this.#state = status.state;
    if (this.#isOver()) return;
    // Retry every slot when the job is waiting for all its trainers, or when the requested count changes.
    if (status.state === 'Gathering' || status.trainersWanted !== this.#wanted) this.#givenUp.clear();
    this.#wanted = status.trainersWanted;
    this.#cancelSurplus();
    this.fill();
  }

  close(): void {
    this.#isClosed = true;
    for (const { cancel } of this.#slots.values()) cancel();
  }

  /** Starts the missing trainers, regardless of earlier crashes. */
  fill(): void {
    if (this.#isOver()) return;
    const missing = this.#wanted - this.#slots.size - this.#givenUp.size;
    for (const name of freeNames(this.#taken(), missing)) this.#start(name);
  }

  #isOver(): boolean {
    return this.#isClosed || overStates.has(this.#state) || this.#options.isOver();
  }

  #taken(): ReadonlySet<string> {
    return new Set([...this.#slots.keys(), ...this.#givenUp]);
  }

  #note(event: JobEvent): void {
    if (event.kind === 'jobStarted' || event.kind === 'jobResumed') this.#hasStarted = true;
    if (event.kind === 'trainerJoined') this.#joined.set(event.trainer, event.pid);
    if (event.kind === 'trainerLost') this.#endLost(event.pid);
    if (event.kind !== 'trainerReady' && event.kind !== 'trainerRefused') return;
    const slot = this.#slots.get(event.trainer);
    if (!slot?.child) return;
    if (event.kind === 'trainerRefused') slot.refusal = { code: errorCodeOf(event.code), message: event.message };
    else if (this.#joined.get(event.trainer) === slot.child.pid) slot.readyAt = this.#options.monotonic();
  }

  /** Kills a trainer that the job has dropped. A hung or frozen trainer would only rejoin and hang again. */
  #endLost(pid: number): void {
    for (const { child } of this.#slots.values()) if (child?.pid === pid) void child.stop(0);
  }

  #start(name: string): void {
    const child = this.#options.start(name);
    this.#slots.set(name, { child, cancel: () => undefined, readyAt: null, refusal: null });
    void child.exited.then(() => this.#ended(child));
  }

  #startAfter(name: string, milliseconds: number): void {
    const cancel = this.#options.after(milliseconds, () => {
      this.#slots.delete(name);
      if (!this.#isOver()) this.#start(name);
    });
    this.#slots.set(name, { child: null, cancel, readyAt: null, refusal: null });
  }

  /** Cancels surplus restarts, highest numbers first, which is the order in which the coordinator releases trainers. */
  #cancelSurplus(): void {
    for (const [name, { child, cancel }] of [...this.#slots].reverse()) {
      if (child || this.#slots.size <= this.#wanted) continue;
      cancel();
      this.#slots.delete(name);
    }
  }

  #ended(child: Child): void {
    const { name, exit } = child;
    const slot = this.#slots.get(name);
    if (slot?.child !== child || !exit) return;
    this.#slots.delete(name);
    if (!this.#isOver()) this.#options.report(child, describeExit(exit));
    const reason = slot.refusal ?? reportedExitReason(child);
    const { readyAt } = slot;
    const ending = {
      exit,
      gaveReason: reason !== null,
      readyMilliseconds: readyAt === null ? null : this.#options.monotonic() - readyAt,
      deaths: this.#deaths.get(name) ?? 0,
    };
    const circumstances = {
      isOver: this.#isOver(),
      isTraining: this.#state !== '' && this.#state !== 'Gathering',
      others: this.#slots.size,
      wanted: this.#wanted,
      min: this.#options.min,
    };
    this.#apply(restartDecision(ending, circumstances), child, reason);
  }

  #apply(verdict: Verdict, child: Child, reason: Reason | null): void {
    const { name, pid, exit } = child;
    const how = `${name} (pid ${pid}) ${exit ? describeExit(exit) : 'ended'}`;
    switch (verdict.kind) {
      case 'none':
        return;
      case 'giveUp':
        this.#givenUp.add(name);
        this.#options.warn(
          `${how}: ${reason ? `[${reason.code}] ${reason.message}` : 'it keeps crashing'}; not restarting it`,
        );
        return;
      case 'end': {
        this.close();
        this.#options.lose({ child, ...processLostError(exit, 'TrainerLost', how + restartsText(verdict.restarts)) });
        return;
      }
      case 'restart': {
        const { afterMilliseconds, deaths } = verdict;
        this.#deaths.set(name, deaths);
        const [next = name] = freeNames(this.#taken(), 1);
        const action = next === name ? 'restarting it' : `starting ${next} in its place`;
        const wait = afterMilliseconds > 0 ? ` in ${secondsText(afterMilliseconds / 1000)}` : '';
        if (exit?.code !== 0) this.#options.warn(`${how}; ${action}${wait}`);
        if (afterMilliseconds > 0) this.#startAfter(next, afterMilliseconds);
        else this.#start(next);
      }
    }
  }
}
