// Runs one seed: first the fault-free job, then the same job with faults. The second run is checked continuously, and
// compared with the first at the end.

import type { JobState } from '@thaw/coordinator/core/state/state.ts';
import { Checks } from './checks.ts';
import { CoordinatorProcess } from './coordinator-process.ts';
import { Disk } from './disk.ts';
import { startFaults } from './faults.ts';
import { FrameNetwork } from './frame-network.ts';
import { InvariantViolation, Journal } from './journal.ts';
import { Launcher } from './launcher.ts';
import { Machines } from './machines.ts';
import { PolicyFaults } from './policy-faults.ts';
import { type SeededRandom, seededRandom } from './random.ts';
import { faultFree, type Scenario, scenarioOf } from './scenario.ts';
import { VirtualTime } from './virtual-time.ts';
import type { World } from './world.ts';

/** The time allowed after the last fault, in milliseconds, in addition to the job's own work. */
const recoveryMax = 120_000;

export interface Run {
  readonly seed: number;
  /** The failure reason, or null on success. */
  readonly failure: string | null;
  readonly journal: Journal;
  /** Simulated time. */
  readonly seconds: number;
  readonly restarts: number;
}

export interface RunOptions {
  readonly print?: (line: string) => void;
}

export async function simulate(seed: number, { print }: RunOptions = {}): Promise<Run> {
  const scenario = scenarioOf(seed);
  const calm = await play(newWorld(faultFree(scenario), { print: null, expected: null }));
  if (calm.failure !== null) {
    return { seed, failure: `fault-free run: ${calm.failure}`, journal: calm.world.journal, seconds: 0, restarts: 0 };
  }
  const expected = calm.world.checks.states;
  const world = newWorld(scenario, { print: print ?? null, expected });
  const { failure } = await play(world);
  const { journal, time, coordinator } = world;
  return {
    seed,
    failure: failure ?? firstDifference(outcomeOf(coordinator.state), outcomeOf(calm.world.coordinator.state)),
    journal,
    seconds: time.now / 1000,
    restarts: coordinator.state.term - 1,
  };
}

/** Runs a scenario with scripted faults. `script` runs after every event, and ends the run by returning true. */
export function playScript(scenario: Scenario, script: (world: World) => boolean): ReturnType<typeof play> {
  return play(newWorld(scenario, { print: null, expected: null }), script);
}

interface Setting {
  readonly print: ((line: string) => void) | null;
  /** The fault-free run's state digests by step. */
  readonly expected: ReadonlyMap<number, string> | null;
}

function newWorld(scenario: Scenario, { print, expected }: Setting): World {
  const time = new VirtualTime();
  const chances = new Map<string, SeededRandom>();
  const chance: World['chance'] = (purpose) => {
    const known = chances.get(purpose) ?? seededRandom(scenario.seed, purpose);
    chances.set(purpose, known);
    return known;
  };
  const world = {
    scenario,
    time,
    chance,
    journal: new Journal(time, print),
    disk: new Disk(),
    trainers: new Map(),
    draw: (purpose, [least, most]) => chance(purpose).between(least, most),
    clockRate: () => 1 + chance('clocks').between(-scenario.drift, scenario.drift) / 100,
  } as Omit<World, 'checks' | 'frames' | 'machines' | 'policyFaults' | 'launcher' | 'coordinator'> as World;
  return Object.assign(world, {
    checks: new Checks(world, expected),
    frames: new FrameNetwork(world),
    machines: new Machines(world),
    policyFaults: new PolicyFaults(world),
    launcher: new Launcher(world),
    coordinator: new CoordinatorProcess(world),
  });
}

async function play(
  world: World,
  script?: (world: World) => boolean,
): Promise<{ readonly world: World; readonly failure: string | null }> {
  const { time, scenario, coordinator, launcher } = world;
  const until = scenario.quietAt + recoveryMax + workOf(scenario);
  coordinator.start();
  launcher.fill(0);
  startFaults(world);
  try {
    while (!isOver(coordinator.state) && !script?.(world)) {
      if (!time.step()) throw new InvariantViolation('deadlock: no events are pending, and the job has not finished');
      // A tick comes after all promise callbacks, so the trainers' loops have run as far as they can.
      await new Promise(process.nextTick);
      if (time.now > until + world.policyFaults.delayMilliseconds)
        throw new InvariantViolation(`not finished after ${time.now / 1000} s: ${coordinator.state.reason}`);
    }
    return { world, failure: null };
  } catch (thrown) {
    if (thrown instanceof Error) return { world, failure: thrown.message };
    throw thrown;
  }
}

/** A gracefully stopped job does not count, because it will be resumed. */
function isOver({ phase }: JobState): boolean {
  return phase === 'Succeeded' || phase === 'Failed';
}

/** A generous time bound: three times all steps on one trainer at the slowest speed. */
function workOf(scenario: Scenario): number {
  const { plan, compute, apply, exchange, transfer, control, write, disk, lost, spoiled, preparing } = scenario;
  const steps = plan.stages.reduce((sum, stage) => sum + stage.steps, 0);
  const parts = plan.parts.validation + plan.parts.test + (plan.parts.retention ?? 0);
  // A lost frame is requested again after at least 250 ms, and retransmissions can be lost too. So can the query and
  // the reply that precede a request.
  const asking = (250 * (1 + 100 * (lost + spoiled))) / (1 - lost - spoiled) ** 2;
  const step = plan.shards * compute[1] + apply[1] + 4 * exchange[1] + asking;
  const epoch = parts * compute[1] + 4 * transfer[1] + 10 * (control[1] + 2 * write[1]) + 4 * disk[1];
  const { chunks = 0, headSearch } = scenario.plan;
  const searchChunks = headSearch ? headSearch.chunks + headSearch.cuts.length : 0;
  return 3 * (steps * (step + epoch) + (chunks + searchChunks) * preparing[1]);
}

/** Everything that determines the job's output, excluding times and names. */
function outcomeOf({
  phase,
  failure,
  stages,
  test,
  latestState,
  cursor,
  result,
  calibration,
  previousTask,
  head,
}: JobState) {
  const { step, epoch } = cursor;
  return {
    phase,
    failure,
    test,
    latestState,
    step,
    epoch,
    result,
    calibration,
    previousTask,
    head,
    stages: stages.map(
      ({
        stage,
        ended,
        firstStep,
        steps,
        epochsDone,
        epochs,
        best,
        plateau,
        ranking,
        rolledBack,
        subset,
        ...more
      }) => ({
        stage,
        ended,
        firstStep,
        steps,
        epochsDone,
        best,
        plateau,
        ranking,
        rolledBack,
        subset,
        start: more.start,
        restarts: more.restarts,
        epochs: epochs.map(({ trainSeconds: _, seconds: __, reducedBytes: ___, ...metrics }) => metrics),
      }),
    ),
  };
}

/** Describes the first difference between two plain values. Returns null if they are equal. */
function firstDifference(found: unknown, expected: unknown, path = 'result'): string | null {
  if (Object.is(found, expected)) return null;
  if (!isObject(found) || !isObject(expected)) return `${path}: found ${found}; expected ${expected}`;
  for (const key of new Set([...Object.keys(expected), ...Object.keys(found)])) {
    const difference = firstDifference(found[key], expected[key], `${path}.${key}`);
    if (difference) return difference;
  }
  return null;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
