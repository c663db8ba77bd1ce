// Executes one fault schedule: starts a run, injects each fault at its trigger, resumes the run if a fault stops it,
// and returns the outcome. The caller compares the weights with those of an undisturbed run.

import { setTimeout as delay } from 'node:timers/promises';
import { slowSteps } from '../../support/pacing.ts';
import type { Step } from '../../support/step-log.ts';
import type { Trigger } from './fault.ts';
import { type Event, type RunOptions, RunUnderTest } from './run-under-test.ts';
import { type Planned, type Schedule, triggerText } from './schedule.ts';

export interface PlayOptions extends Omit<RunOptions, 'trainers'> {
  /** Slows training from a step until a trigger, so that a short job cannot finish before the trigger. */
  readonly slow?: { readonly from: number; readonly milliseconds?: number; readonly until: Trigger };
}

export interface Happened {
  readonly kind: string;
  readonly description: string;
  readonly victims: readonly number[];
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly healedAt: number;
}

export interface Played {
  readonly out: string;
  readonly happened: readonly Happened[];
  readonly steps: readonly Step[];
  readonly events: readonly Event[];
  /** The command's exit status and last output, or null if it timed out. */
  readonly ended: { readonly status: number | null; readonly said: string } | null;
  /** The number of resumes. */
  readonly resumed: number;
  readonly weightsDigest: string | null;
  readonly seconds: number;
  /** Deletes the run's files. */
  remove(): Promise<void>;
}

const pollMilliseconds = 30;
const runMillisecondsMax = 600_000;
const resumesMax = 5;

export async function play({ trainers, planned }: Schedule, options: PlayOptions): Promise<Played> {
  const slow = options.slow && { ...options.slow, ...(await slowSteps(options.folder, options.slow)) };
  const run = new RunUnderTest({ ...options, trainers, env: { ...options.env, ...slow?.env } });
  const started = performance.now();
  await run.start();
  const reader = readSteps(run);
  const happened: Happened[] = [];
  const healing: Promise<void>[] = [];
  const faults = planned.map((one) => injectWhenDue(run, one, { happened, healing }));
  if (slow) faults.push(untilDue(run, slow.until).then(slow.release));
  const late = delay(runMillisecondsMax, null, { ref: false });
  const finished = untilFinished(run, () => Promise.all(healing));
  try {
    const end = await Promise.race([finished, late, Promise.all(faults).then(() => finished)]);
    const { events } = run;
    return {
      out: run.out,
      happened: happened.sort((a, b) => a.at - b.at),
      steps: run.steps.first(),
      events,
      ended: end && { status: end.status, said: end.said },
      resumed: end?.resumed ?? 0,
      weightsDigest: digestOf(events),
      seconds: (performance.now() - started) / 1000,
      remove: () => run.remove(),
    };
  } finally {
    run.close();
    await Promise.all([...faults, reader])
      .finally(() => run.kill())
      .catch(async (thrown: unknown) => {
        await run.remove(); // the caller gets no handle with which to clean up
        throw thrown;
      });
  }
}

async function readSteps(run: RunUnderTest): Promise<void> {
  while (!run.isOver) {
    await run.steps.read();
    await run.pause(pollMilliseconds);
  }
  await run.steps.read();
}

/** Waits for active faults to end before each resume, as a user would first fix the cause. */
async function untilFinished(run: RunUnderTest, healed: () => Promise<unknown>) {
  for (let resumed = 0; ; resumed++) {
    const { status, said } = await run.ended();
    if (status === 0 || resumed === resumesMax || run.isOver) {
      await run.steps.read();
      return { status, said, resumed };
    }
    await healed();
    await run.resume();
  }
}

interface FaultLog {
  readonly happened: Happened[];
  /** A promise for each fault so far, which resolves when the fault is over. */
  readonly healing: Promise<void>[];
}

async function injectWhenDue(
  run: RunUnderTest,
  { fault, when, random }: Planned,
  { happened, healing }: FaultLog,
): Promise<void> {
  await untilDue(run, when);
  if (run.isOver) return;
  const at = Date.now();
  const injected = await fault.inject(run, random);
  if (!injected) return;
  healing.push(injected.healed);
  await injected.healed;
  const description = `${triggerText(when)}: ${injected.description}`;
  happened.push({ kind: fault.kind, description, victims: injected.victims, at, healedAt: Date.now() });
}

/** Waits for a trigger and its delay, or for the end of the run. */
async function untilDue(run: RunUnderTest, when: Trigger): Promise<void> {
  while (!run.isOver && !isTriggered(run, when)) await run.pause(pollMilliseconds);
  await run.pause(when.delayMilliseconds);
}

function isTriggered(run: RunUnderTest, when: Trigger): boolean {
  if ('step' in when) return run.steps.newest >= when.step;
  return run.events.filter(({ kind }) => kind === when.event).length >= when.nth;
}

function digestOf(events: readonly Event[]): string | null {
  const digest = events.findLast(({ kind }) => kind === 'jobSucceeded')?.weightsDigest;
  return typeof digest === 'string' ? digest : null;
}
