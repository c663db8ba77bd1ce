// Simulates the updates of a whole run for tests and the demo, using the real coordinator core, status and protobuf
// messages. The trainers are fake: their metrics improve, and they report one bad sample.

import { jobStatus } from '@thaw/coordinator/core/progress/status.ts';
import { eventLine } from '@thaw/coordinator/core/state/event-log.ts';
import { buildReport } from '@thaw/coordinator/output/build-report.ts';
import { aHello, aPlan, aReady, aStage, incarnationOf, JobDriver } from '@thaw/coordinator/testing/builders.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobUpdate__Output } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { thawProto } from '@thaw/proto/load.ts';
import type { Report } from '@thaw/results/report.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';

export interface SimulatedUpdate {
  /** Time of the update, in milliseconds since the command started. */
  readonly at: number;
  readonly update: JobUpdate__Output;
}

export interface SimulatedRun {
  readonly updates: readonly SimulatedUpdate[];
  readonly report: Report;
  /** Wall time at which the command started. */
  readonly began: number;
}

const began = Date.UTC(2026, 0, 5, 12);

const plan: JobPlan = aPlan({
  name: 'digits',
  classes: 2,
  samples: { train: 960, validation: 120, test: 120 },
  stages: [
    aStage({
      name: 'head',
      stepsPerEpoch: 24,
      steps: 120,
      advanceOn: { metric: 'accuracy', mode: 'max', patience: 1, minDelta: 0.01 },
    }),
    aStage({ name: 'block5', stepsPerEpoch: 24, steps: 48 }),
    aStage({ name: 'everything', stepsPerEpoch: 24, steps: 48 }),
  ],
});

/** Correct predictions out of ten in each validation part, by epoch. The head plateaus in its fourth epoch. */
const script = [6, 7, 8, 8, 9, 8, 9, 10, 9];
const stepMilliseconds = 400;
const countMilliseconds = 300;
const countsInPhase = 5;

/** Simulates about three minutes of a job with three stages and two trainers. */
export function simulateRun(): SimulatedRun {
  const run = new SimulatedJob();
  run.gather();
  while (run.play.kind() !== 'finish') run.directive();
  run.play.dispatch({ kind: 'exported', weightsDigest: `sha256:${'9'.repeat(64)}` });
  run.tell();
  const report = buildReport(run.play.state, {
    weightsDigest: `sha256:${'9'.repeat(64)}`,
    dataDigest: `sha256:${'8'.repeat(64)}`,
    modelDigest: `sha256:${'7'.repeat(64)}`,
    seed: 7,
    loss: plainCrossEntropy,
    testIds: [],
    classes: ['no', 'yes'],
    endedAt: run.play.now,
  });
  return { updates: run.updates, report, began: began };
}

class SimulatedJob {
  readonly play = new JobDriver(plan);
  readonly updates: SimulatedUpdate[] = [];
  #told = 0;

  constructor() {
    this.play.now = began + 2000;
  }

  /** Records the update that a watcher would receive now. */
  tell(beat: Partial<Heartbeat__Output> | null = null): void {
    const { state, now } = this.play;
    const events = state.outbox.filter(({ sequence }) => sequence > this.#told).map(eventLine);
    this.#told = state.eventSequence;
    const status = jobStatus(state, beat ? [aHeartbeat(beat), aHeartbeat(beat)] : [], now);
    this.updates.push({ at: now - began, update: overTheWire({ status, events }) });
  }

  gather(): void {
    this.play.dispatch({ kind: 'started' });
    this.tell();
    for (const index of [0, 1]) this.play.dispatch({ kind: 'hello', hello: aHello(index) });
    this.tell();
    const engineClass = {
      engine: 'tensorflow',
      version: '2.21.0',
      device: 'cpu',
      cpuFeatures: 'avx2',
      threads: 1,
      gpu: '',
    };
    for (const index of [0, 1]) {
      this.play.dispatch({
        kind: 'ready',
        from: incarnationOf(index),
        ready: aReady({ engineClass, probeDigest: 'abc' }),
      });
      this.tell();
    }
    // A third trainer joins and fails the determinism check.
    this.play.dispatch({ kind: 'hello', hello: aHello(2) });
    const ready = aReady({ engineClass, probeDigest: 'def' });
    this.play.dispatch({ kind: 'ready', from: incarnationOf(2), ready });
    this.tell();
  }

  /** Executes the current directive, including the trainers' progress reports. */
  directive(): void {
    const { work } = this.play.state.directive ?? {};
    if (work?.kind === 'train') this.#train(work.train.firstStep, work.train.lastStep, work.train.epoch);
    if (work?.kind === 'evaluate') this.#count('evaluate', work.split === 'test' ? 60 : 30);
    this.play.reportAll(script);
    this.tell({ step: this.play.state.cursor.step, phase: 'idle' });
  }

  #train(first: number, last: number, epoch: number): void {
    this.#count('features', 480, first - 1);
    if (epoch === 1) this.#badSample();
    for (let step = first; step <= last; step++) {
      this.play.now += stepMilliseconds;
      const loss = 2 / (1 + step / 12) + ((step * 7) % 5) / 40 + 0.05;
      this.tell({
        step,
        phase: 'compute',
        metrics: { loss, accuracy: 1 - loss / 4 },
        samplesPerSecond: 320 + (step % 7),
      });
    }
  }

  #count(phase: string, total: number, step = this.play.state.cursor.step): void {
    for (let i = 0; i <= countsInPhase; i++) {
      this.play.now += countMilliseconds;
      this.tell({ step, phase, done: Math.round((total * i) / countsInPhase), total });
    }
  }

  #badSample(): void {
    const samples = [{ split: 'train', id: 'yes/0042.png', reason: 'found no PNG signature' }];
    this.play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples });
  }
}

function aHeartbeat(changes: Partial<Heartbeat__Output>): Heartbeat__Output {
  return {
    generation: 1,
    step: 0,
    phase: 'idle',
    activitySeconds: {},
    ticks: 0,
    waitingFor: '',
    bucketProblem: '',
    metrics: {},
    learningRate: 0.001,
    gradientNorm: 1,
    samplesPerSecond: 0,
    stepSeconds: 0.4,
    done: 0,
    total: 0,
    phaseSeconds: 0,
    ownSeconds: 0,
    exchangeSeconds: 0,
    gradientBytes: 0,
    ...changes,
  };
}

const { responseSerialize, responseDeserialize } = thawProto().Jobs.service.Watch;

/** Round-trips a message through protobuf, which fills in default fields and normalizes numbers. */
export function overTheWire(update: Parameters<typeof responseSerialize>[0]): JobUpdate__Output {
  return responseDeserialize(responseSerialize(update));
}
