import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { PreprocessingReport__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingReport.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { noProgress } from '../progress/forecast.ts';
import {
  beginPreprocessing,
  followJob,
  onReport,
  type Preprocessing,
  samplesDone,
  secondsLeft,
} from './preprocessing.ts';
import { withCopiesMade, withPreprocessing } from './preprocessing-status.ts';

const plan = {
  pods: 4,
  cores: 3,
  memoryBytes: 1e9,
  scratchBytes: 1e9,
  samples: 10_000,
  chunks: 100,
  seconds: 1000,
  trainerCores: 8,
  timeoutSeconds: 600,
  bucketRetrySeconds: 900,
};
const range = (count: number) => Array.from({ length: count }, (_, i) => i);

interface SimulatedPod {
  /** Copies per second. */
  readonly rate: number;
  samples: number;
  inChunk: number;
  finished: number[];
  readonly extracted?: object;
  readonly flags?: object;
}

const gathering = { phase: 'Gathering', members: [], wanted: 1 };

/** Simulates pods that report every second. */
class Job {
  state: Preprocessing;
  now = 0;
  /** The differences of the job's own state from `gathering`. */
  facts: object = {};
  readonly pods = new Map<string, SimulatedPod>();
  readonly #chunkSizes: number[];

  constructor(fields = {}, chunkSizes = range(100).map(() => 100)) {
    this.state = beginPreprocessing({ ...plan, ...fields }, 0);
    this.#chunkSizes = chunkSizes;
  }

  start(name: string, rate: number, more: Partial<SimulatedPod> = {}) {
    this.pods.set(name, { rate, samples: 0, inChunk: 0, finished: [], ...more });
  }

  leave(name: string) {
    this.#report(name, this.pods.get(name) as SimulatedPod, { isLeaving: true });
    this.pods.delete(name);
  }

  until(condition: (state: Preprocessing) => boolean): Preprocessing {
    while (!condition(this.state)) {
      assert.ok(++this.now < 50_000, 'the job waits forever');
      for (const [name, pod] of this.pods) {
        const [chunk] = this.state.chunks.assigned[name]?.chunks ?? [];
        if (chunk !== undefined) {
          [pod.samples, pod.inChunk] = [pod.samples + pod.rate, pod.inChunk + pod.rate];
          if (pod.inChunk >= Number(this.#chunkSizes[chunk]))
            [pod.finished, pod.inChunk] = [[...pod.finished, chunk], 0];
        }
        this.#report(name, pod);
      }
      this.state = followJob(this.state, { ...gathering, ...this.facts } as never, this.now);
    }
    return this.state;
  }

  wait(seconds: number): Preprocessing {
    const end = this.now + seconds;
    return this.until(() => this.now >= end);
  }

  #report(incarnation: string, { samples, finished, ...pod }: SimulatedPod, more = {}) {
    const extracted = { finished, capacity: 2, room: 'job', ...pod.extracted };
    const fields = { incarnation, samples, chunkSizes: this.#chunkSizes, extracted, ...pod.flags, ...more };
    this.state = onReport(this.state, aReport(fields), this.now);
  }
}

const aReport = (fields: object) => ({ cores: 3, ...fields }) as PreprocessingReport__Output;
const isReleased = ({ holdsTrainers }: Preprocessing) => !holdsTrainers;
const fallbackOf = ({ end, stall }: Preprocessing) => end?.fallback ?? stall;
const hasEnded = ({ end }: Preprocessing) => end !== null;

describe('preprocessing', () => {
  it('holds the trainers until two minutes of work are left', () => {
    const job = new Job();
    for (const name of 'ab') job.start(name, 1);
    const released = job.until(isReleased);
    assert.deepEqual([samplesDone(released), released.end], [9800, null]);
    assert.deepEqual(job.until(hasEnded).end, { fallback: '' });
  });

  it('holds the trainers until nine tenths of the samples are stored, however uneven the chunks are', () => {
    const job = new Job(
      {},
      range(100).map((chunk) => (chunk % 10 === 0 ? 1000 : 0)),
    );
    job.start('a', 100, { finished: range(100).filter((chunk) => chunk % 10 !== 0) });
    assert.equal(samplesDone(job.wait(1)), 0);
    assert.equal(samplesDone(job.until(isReleased)), 9000);
  });

  it('ends with the first report if the store has all copies', () => {
    const job = new Job();
    job.start('a', 1, { finished: range(100) });
    assert.deepEqual([job.wait(1).end, job.state.holdsTrainers], [{ fallback: '' }, false]);
  });

  it('reassigns the chunks of a pod that leaves at once, and those of a silent pod after 30 s', () => {
    const job = new Job();
    for (const name of 'abc') job.start(name, 1);
    job.wait(1);
    job.leave('a');
    job.pods.delete('b');
    assert.deepEqual([Object.keys(job.wait(30).chunks.assigned), job.state.chunks.unassigned.length], [['b', 'c'], 96]);
    assert.deepEqual([Object.keys(job.wait(1).chunks.assigned), job.state.chunks.unassigned.length], [['c'], 98]);
  });

  it('ignores a pod that it does not know until the report is whole', () => {
    const state = beginPreprocessing(plan, 0);
    assert.equal(onReport(state, aReport({ incarnation: 'a', samples: 50, chunkSizes: [] }), 1), state);
  });

  const fallbacks: [string, (job: Job) => unknown, number, RegExp][] = [
    ['no pod is scheduled', () => undefined, 601, /^no preprocessing pod/],
    ['the pods hang', (job) => range(4).map((i) => job.start(`${i}`, 0)), 601, /made no copy/],
    [
      'an outage of the bucket outlasts its retries',
      (job) => range(4).map((i) => job.start(`${i}`, 0, { flags: { isWaitingForBucket: true } })),
      1501,
      /made no copy/,
    ],
    ['too few pods are scheduled', (job) => job.start('a', 1), 601, /^only 1 of 4 .* 3 cores, .* 8$/],
    ['the store refuses writes', (job) => job.start('a', 0, { extracted: { refusals: 5 } }), 1, /refuses/],
    [
      'the store is full',
      (job) => job.start('a', 0, { finished: range(100), extracted: { room: 'none' } }),
      1,
      /no room/,
    ],
  ];
  for (const [when, arrange, seconds, reason] of fallbacks) {
    it(`leaves the copies to the trainers if ${when}`, () => {
      const job = new Job();
      arrange(job);
      assert.match(fallbackOf(job.until(isReleased)), reason);
      assert.equal(job.now, seconds);
    });
  }

  it('lets pods that start after the time limit make the remaining copies', () => {
    const job = new Job();
    const status = () => withPreprocessing({} as JobStatus__Output, job.state).preprocessing;
    job.wait(700);
    assert.deepEqual([status()?.holdsTrainers, status()?.podsWanted, status()?.fallback !== ''], [false, 4, true]);
    for (const name of 'ab') job.start(name, 10);
    assert.deepEqual([job.wait(20).stall, job.state.holdsTrainers], ['', false]);
    assert.deepEqual([job.until(hasEnded).end, samplesDone(job.state)], [{ fallback: '' }, plan.samples]);
  });

  it('makes the copies of a job whose extraction pass was over before they were evicted', () => {
    const job = new Job();
    job.facts = { isPassOver: true };
    job.start('a', 100);
    assert.deepEqual([job.wait(5).holdsTrainers, samplesDone(job.until(hasEnded))], [true, plan.samples]);
  });

  it('does not take pods that crash before they store a copy for progress', () => {
    const job = new Job({ pods: 1 });
    while (job.state.holdsTrainers && job.now < 2000) {
      job.pods.clear();
      job.start(`pod-${job.now}`, 1);
      job.wait(50);
    }
    assert.equal(job.now, 650);
  });

  it('waits for a chunk that takes longer than the time limit, and for as few pods as the user has asked for', () => {
    const job = new Job({ pods: 1, chunks: 2 }, [5000, 5000]);
    job.start('a', 1);
    assert.deepEqual(job.until(hasEnded).end, { fallback: '' });
  });

  it('does not count a suspension toward the time limit', () => {
    const job = new Job();
    job.facts = { phase: 'Suspended' };
    job.wait(1000);
    job.facts = {};
    job.until(isReleased);
    assert.equal(job.now, 1601);
  });

  it('keeps the pods working after a trainer has joined, until the extraction pass is over', () => {
    const job = new Job();
    job.facts = { members: [{}] };
    assert.deepEqual([job.wait(1).holdsTrainers, job.state.end], [false, null]);
    job.facts = { members: [{}], isPassOver: true };
    assert.deepEqual(job.wait(1).end, { fallback: '' });
  });

  it('always releases the trainers, and never holds them again', () => {
    const step = fc.tuple(fc.constantFrom('start', 'leave', 'kill'), fc.nat(5), fc.integer({ min: 1, max: 400 }));
    fc.assert(
      fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
        const job = new Job();
        let [done, holds] = [0, true];
        const check = (state: Preprocessing) => {
          assert.ok(samplesDone(state) >= done && (holds || !state.holdsTrainers));
          assert.ok(state.holdsTrainers || !holds || fallbackOf(state) || samplesDone(state) >= 9000);
          [done, holds] = [samplesDone(state), state.holdsTrainers];
          return isReleased(state);
        };
        for (const [action, rate, seconds] of steps) {
          const [oldest] = job.pods.keys();
          if (action === 'start') job.start(`pod-${job.now}`, 10 * rate);
          else if (oldest) action === 'leave' ? job.leave(oldest) : job.pods.delete(oldest);
          const end = job.now + seconds;
          job.until((state) => {
            check(state);
            return job.now >= end;
          });
        }
        job.until(check);
      }),
      { numRuns: 20 },
    );
  });

  it('adds its phase to the status, the time left and the progress', () => {
    const job = new Job();
    const status = { state: 'Gathering', progress: { remainingSeconds: 5000 } } as JobStatus__Output;
    assert.equal(withPreprocessing(status, job.state).progress?.remainingSeconds, 6000);
    for (const name of 'ab') job.start(name, 1);
    const state = job.until((one) => samplesDone(one) === 5000);
    const { preprocessing, progress } = withPreprocessing(status, state);
    assert.deepEqual([secondsLeft(state), progress?.remainingSeconds], [2500, 7500]);
    assert.deepEqual(
      [preprocessing?.podsWanted, preprocessing?.podsWorking, progress?.outlook?.operation],
      [4, 2, 'Preprocessing'],
    );
    assert.equal(withCopiesMade(noProgress, state, 5000).ratio, 0.25);
    const after = withPreprocessing(status, job.until(hasEnded));
    assert.deepEqual([after.progress, after.preprocessing?.podsWanted], [status.progress, 0]);
  });
});
