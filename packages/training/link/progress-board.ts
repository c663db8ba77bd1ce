// The progress board: shared memory in which the compute thread publishes its progress for heartbeats and gauges. It
// has one writer, one reader and no lock. Each field is a separate float64, and a heartbeat that mixes values from two
// steps is harmless.

import { type Activity, type ActivitySeconds, activities } from '@thaw/results/activities.ts';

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

/** What the compute thread spends its time on. Only the comms thread knows whether `samples` are downloaded or decoded. */
const uses = ['idle', 'compute', 'samples', 'cache', 'recomputation', 'exchange'] as const;
type Use = (typeof uses)[number];
export type WaitReason = Extract<Use, 'idle' | 'samples' | 'cache'>;

const useOf: Readonly<Record<Phase, Use>> = {
  loading: 'idle',
  idle: 'idle',
  features: 'compute',
  compute: 'compute',
  exchange: 'exchange',
  apply: 'compute',
  evaluate: 'compute',
};

const metricFields = [
  'generation',
  'stage',
  'epoch',
  'step',
  // Number of calls to tick(), which shows that the trainer is not stalled.
  'ticks',
  'loss',
  // Moving average of the loss, and the number of samples that it covers.
  'smoothedLoss',
  'smoothedSamples',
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
  // Cumulative number of samples processed during feature extraction, and those that ran through all frozen layers.
  'prepared',
  'computed',
  // In the extraction pass: the value of `prepared` up to which chunks are reported, and the mean rows of a chunk.
  'reported',
  'chunkRows',
  // Cumulative wait for data loading during feature extraction.
  'featureWaitSeconds',
  // Cumulative FLOPs of the GPU's matmuls and convolutions.
  'flops',
  // Changes whenever a call to the GPU starts or ends, and is 0 while none is in progress.
  'deviceCall',
] as const;
export type BoardField = (typeof metricFields)[number];

/**
 * All fields of the board: the metrics, the current phase, its start time, whether the thread compiles or waits, and the
 * milliseconds previously spent in each phase. The activity clock and the use clock follow them.
 */
const fields = [...metricFields, 'phase', 'since', 'compiling', 'waits', ...phases] as const;

export interface ProgressBoard {
  enter(phase: Phase, total?: number): void;
  /** Counts the time until the next phase toward another activity. */
  spendOn(activity: Activity): void;
  /** Seconds by activity since the first phase. Compilation counts as start-up. */
  activitySeconds(): ActivitySeconds;
  /** Counts one micro-batch, block or chunk, and advances the phase's `done` by `samples`. */
  tick(samples?: number): void;
  /** Counts the time until `work` settles as a wait. Of overlapping waits, the newest counts. */
  waitFor<T>(awaited: WaitReason, work: Promise<T>): Promise<T>;
  /** Counts `work` as the recomputation of features that the cache lacks. */
  recomputing(work: () => void): void;
  /** Seconds by use since the first phase, including a wait that is still running. */
  useSeconds(): Readonly<Record<Use, number>>;
  /** While set, phase() is `loading`, in which the coordinator expects no ticks. Compilation can take minutes. */
  setCompiling(isCompiling: boolean): void;
  addFlops(flops: number): void;
  /** Bracket a call to the GPU. Calls may overlap. */
  beginDeviceCall(): void;
  endDeviceCall(): void;
  /** Whether the compute thread is in waitFor(). */
  isWaiting(): boolean;
  isCompiling(): boolean;
  set(values: Partial<Record<BoardField, number>>): void;
  get(field: BoardField): number;
  phase(): Phase;
  /** Seconds since the present phase was entered. */
  phaseSeconds(): number;
  /** Seconds spent in this phase so far. */
  seconds(phase: Phase): number;
}

export function newBoardBuffer(): SharedArrayBuffer {
  return new SharedArrayBuffer(
    (fields.length + clockLength(activities) + clockLength(uses)) * Float64Array.BYTES_PER_ELEMENT,
  );
}

/** `time` returns positive, monotonic milliseconds. */
export function progressBoard(buffer: SharedArrayBuffer, time = sharedNow): ProgressBoard {
  const values = new Float64Array(buffer);
  const at = (field: (typeof fields)[number]): number => fields.indexOf(field);
  const [phaseAt, sinceAt, ticksAt, doneAt, totalAt] = [at('phase'), at('since'), at('ticks'), at('done'), at('total')];
  const [featureWaitAt, preparedAt, waitsAt] = [at('featureWaitSeconds'), at('prepared'), at('waits')];
  const value = (index: number): number => values[index] ?? 0;
  const current = (): Phase => phases[value(phaseAt)] ?? 'loading';
  /** Milliseconds since the present phase was entered. */
  const running = (now: number): number => (value(sinceAt) === 0 ? 0 : now - value(sinceAt));
  const clock = sharedClock(activities, values.subarray(fields.length), time);
  const useClock = sharedClock(uses, values.subarray(fields.length + clockLength(activities)), time);
  const phase = (): Phase => (value(at('compiling')) ? 'loading' : current());
  const waits: Use[] = [];
  const updateUse = (): void => useClock.enter(waits.at(-1) ?? useOf[phase()]);
  let interrupted: Activity = 'startup';
  const deviceCalls = { at: at('deviceCall'), open: 0, changes: 0 };
  const addDeviceCalls = (count: number): void => {
    deviceCalls.open += count;
    deviceCalls.changes += 1;
    values[deviceCalls.at] = deviceCalls.open > 0 ? deviceCalls.changes : 0;
  };
  return {
    beginDeviceCall: () => addDeviceCalls(1),
    endDeviceCall: () => addDeviceCalls(-1),
    isCompiling: () => value(at('compiling')) > 0,
    isWaiting: () => value(waitsAt) > 0,
    spendOn: clock.enter,
    activitySeconds: clock.seconds,
    useSeconds: useClock.seconds,
    enter(next, total = 0) {
      clock.enter(activityOf[next] ?? clock.current());
      const now = time();
      const before = at(current());
      values[before] = value(before) + running(now);
      values[sinceAt] = now;
      values[phaseAt] = phases.indexOf(next);
      values[doneAt] = 0;
      values[totalAt] = total;
      updateUse();
    },
    tick(samples = 1) {
      values[ticksAt] = value(ticksAt) + 1;
      values[doneAt] = value(doneAt) + samples;
      if (current() === 'features') values[preparedAt] = value(preparedAt) + samples;
    },
    async waitFor(awaited, work) {
      const started = time();
      waits.push(awaited);
      values[waitsAt] = value(waitsAt) + 1;
      updateUse();
      try {
        return await work;
      } finally {
        waits.splice(waits.indexOf(awaited), 1);
        values[waitsAt] = value(waitsAt) - 1;
        updateUse();
        if (awaited === 'samples' && current() === 'features')
          values[featureWaitAt] = value(featureWaitAt) + (time() - started) / 1000;
      }
    },
    recomputing(work) {
      waits.push('recomputation');
      updateUse();
      try {
        work();
      } finally {
        waits.pop();
        updateUse();
      }
    },
    setCompiling(isCompiling) {
      values[at('compiling')] = Number(isCompiling);
      if (isCompiling) interrupted = clock.current();
      clock.enter(isCompiling ? 'startup' : interrupted);
      updateUse();
    },
    addFlops(flops) {
      values[at('flops')] = value(at('flops')) + flops;
    },
    set(changes) {
      for (const [field, changed] of Object.entries(changes)) values[at(field as BoardField)] = changed;
    },
    get: (field) => value(at(field)),
    phase,
    phaseSeconds: () => running(time()) / 1000,
    seconds: (one) => (value(at(one)) + (one === current() ? running(time()) : 0)) / 1000,
  };
}

/** The milliseconds previously spent on each name, then the current name and its start time. */
function clockLength(names: readonly string[]): number {
  return names.length + 2;
}

/** Divides time among names. It starts with the first one. */
function sharedClock<Name extends string>(names: readonly Name[], values: Float64Array, time: () => number) {
  const [currentAt, sinceAt] = [names.length, names.length + 1];
  const current = (): Name => names[values[currentAt] ?? 0] as Name;
  const milliseconds = (name: Name, now: number): number =>
    (values[names.indexOf(name)] ?? 0) + (name === current() ? now - (values[sinceAt] || now) : 0);
  return {
    current,
    enter(name: Name): void {
      const now = time();
      const spent = milliseconds(current(), now);
      // In this order, the reader may miss the running time for a moment, but never counts it twice.
      values[sinceAt] = now;
      values[names.indexOf(current())] = spent;
      values[currentAt] = names.indexOf(name);
    },
    seconds: () =>
      Object.fromEntries(names.map((name) => [name, milliseconds(name, time()) / 1000])) as Record<Name, number>,
  };
}

/** Monotonic milliseconds that are the same for every thread of a process. */
function sharedNow(): number {
  return performance.timeOrigin + performance.now();
}
