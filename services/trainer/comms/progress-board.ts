// The progress board: shared memory in which the compute thread publishes its progress for heartbeats and gauges. It
// has one writer, one reader and no lock. Each field is a separate float64, and a heartbeat that mixes values from two
// steps is harmless.

import { type Activity, type ActivitySeconds, activities, activitySecondsOf } from '@thaw/common/results/activities.ts';

export const phases = ['loading', 'idle', 'features', 'compute', 'exchange', 'apply', 'evaluate'] as const;
export type Phase = (typeof phases)[number];

/** The activity that a phase belongs to. Idle time counts toward the activity that other members are still busy with. */
const activityOf: Readonly<Partial<Record<Phase, Activity>>> = {
  loading: 'startup',
  features: 'features',
  compute: 'steps',
  exchange: 'exchange',
  apply: 'steps',
  evaluate: 'evaluation',
};

const metricFields = [
  'generation',
  'stage',
  'epoch',
  'step',
  // Number of calls to tick(), which shows that the trainer is not stalled.
  'ticks',
  'loss',
  'accuracy',
  'learningRate',
  'gradientNorm',
  'samplesPerSecond',
  'stepSeconds',
  // Moving average of the step time, excluding the all-reduce.
  'ownSeconds',
  // Moving average of the all-reduce time.
  'exchangeSeconds',
  'gradientBytes',
  // Progress of the current phase, out of `total`.
  'done',
  'total',
  // Wait for data loading in the current phase.
  'waitedSeconds',
  // Cumulative number of samples processed during feature extraction.
  'prepared',
  // Cumulative wait for data loading during feature extraction.
  'featureWaitSeconds',
] as const;
export type BoardField = (typeof metricFields)[number];

/**
 * All fields of the board: the metrics, the current phase, its start time, whether the engine is compiling, and the
 * milliseconds previously spent in each phase. The activity clock follows them.
 */
const fields = [...metricFields, 'phase', 'since', 'compiling', ...phases] as const;

export interface ProgressBoard {
  enter(phase: Phase, total?: number): void;
  /** Counts the time until the next phase toward another activity. */
  spendOn(activity: Activity): void;
  /** Seconds by activity since the first phase. Compilation counts as start-up. */
  activitySeconds(): ActivitySeconds;
  /** Counts one micro-batch, block or chunk, and advances the phase's `done` by `samples`. */
  tick(samples?: number): void;
  /** Adds seconds that the engine spent idle, waiting for samples to be read and decoded. */
  waited(seconds: number): void;
  /** While set, phase() is `loading`, in which the coordinator expects no ticks. Compilation can take minutes. */
  setCompiling(isCompiling: boolean): void;
  set(values: Partial<Record<BoardField, number>>): void;
  get(field: BoardField): number;
  phase(): Phase;
  /** Seconds since the present phase was entered. */
  phaseSeconds(): number;
  /** Seconds spent in this phase so far. */
  seconds(phase: Phase): number;
}

export function newBoardBuffer(): SharedArrayBuffer {
  return new SharedArrayBuffer((fields.length + activityClockLength) * Float64Array.BYTES_PER_ELEMENT);
}

export function progressBoard(buffer: SharedArrayBuffer): ProgressBoard {
  const values = new Float64Array(buffer);
  const at = (field: (typeof fields)[number]): number => fields.indexOf(field);
  const [phaseAt, sinceAt, ticksAt, doneAt, totalAt] = [at('phase'), at('since'), at('ticks'), at('done'), at('total')];
  const [waitedAt, featureWaitAt, preparedAt] = [at('waitedSeconds'), at('featureWaitSeconds'), at('prepared')];
  const value = (index: number): number => values[index] ?? 0;
  const current = (): Phase => phases[value(phaseAt)] ?? 'loading';
  /** Milliseconds since the present phase was entered. */
  const running = (now: number): number => (value(sinceAt) === 0 ? 0 : now - value(sinceAt));
  const clock = activityClock(values.subarray(fields.length));
  let interrupted: Activity = 'startup';
  return {
    spendOn: clock.enter,
    activitySeconds: clock.seconds,
    enter(phase, total = 0) {
      clock.enter(activityOf[phase] ?? clock.current());
      const now = sharedNow();
      const before = at(current());
      values[before] = value(before) + running(now);
      values[sinceAt] = now;
      values[phaseAt] = phases.indexOf(phase);
      values[doneAt] = 0;
      values[totalAt] = total;
      values[waitedAt] = 0;
    },
    tick(samples = 1) {
      values[ticksAt] = value(ticksAt) + 1;
      values[doneAt] = value(doneAt) + samples;
      if (current() === 'features') values[preparedAt] = value(preparedAt) + samples;
    },
    waited(seconds) {
      values[waitedAt] = value(waitedAt) + seconds;
      if (current() === 'features') values[featureWaitAt] = value(featureWaitAt) + seconds;
    },
    setCompiling(isCompiling) {
      values[at('compiling')] = Number(isCompiling);
      if (isCompiling) interrupted = clock.current();
      clock.enter(isCompiling ? 'startup' : interrupted);
    },
    set(changes) {
      for (const [field, changed] of Object.entries(changes)) values[at(field as BoardField)] = changed;
    },
    get: (field) => value(at(field)),
    phase: () => (value(at('compiling')) ? 'loading' : current()),
    phaseSeconds: () => running(sharedNow()) / 1000,
    seconds: (phase) => (value(at(phase)) + (phase === current() ? running(sharedNow()) : 0)) / 1000,
  };
}

/** The milliseconds previously spent on each activity, then the current activity and its start time. */
const activityClockLength = activities.length + 2;

function activityClock(values: Float64Array) {
  const [currentAt, sinceAt] = [activities.length, activities.length + 1];
  const current = (): Activity => activities[values[currentAt] ?? 0] ?? 'startup';
  const milliseconds = (activity: Activity, now: number): number =>
    (values[activities.indexOf(activity)] ?? 0) + (activity === current() ? now - (values[sinceAt] || now) : 0);
  return {
    current,
    enter(activity: Activity): void {
      const now = sharedNow();
      const spent = milliseconds(current(), now);
      // In this order, the reader may miss the running time for a moment, but never counts it twice.
      values[sinceAt] = now;
      values[activities.indexOf(current())] = spent;
      values[currentAt] = activities.indexOf(activity);
    },
    seconds: (): ActivitySeconds => activitySecondsOf((activity) => milliseconds(activity, sharedNow()) / 1000),
  };
}

/** Monotonic milliseconds that are the same for every thread of a process. */
function sharedNow(): number {
  return performance.timeOrigin + performance.now();
}
