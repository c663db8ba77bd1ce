import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { beginPreprocessing, onReport, onTick, samplesDone, secondsLeft } from './preprocessing.ts';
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
const range = (count) => Array.from({ length: count }, (_, i) => i);

/** Simulates pods that report every second, and make `rate` copies per second each. */
function aJob(fields = {}, chunkSizes = range(100).map(() => 100)) {
  const job = { state: beginPreprocessing({ ...plan, ...fields }, 0), now: 0, pods: new Map(), trainers: 1 };
  const report = (name, pod, more = {}) => {
    const extracted = { finished: pod.finished, capacity: 2, room: 'job', ...pod.extracted };
    const sent = { incarnation: name, cores: 3, samples: pod.samples, chunkSizes, extracted, ...pod.flags, ...more };
    job.state = onReport(job.state, sent, job.now);
  };
  const second = () => {
    job.now += 1;
    for (const [name, pod] of job.pods) {
      const [chunk] = job.state.chunks.assigned[name]?.chunks ?? [];
      if (chunk !== undefined) [pod.samples, pod.inChunk] = [pod.samples + pod.rate, pod.inChunk + pod.rate];
      if (pod.inChunk >= chunkSizes[chunk]) [pod.finished, pod.inChunk] = [[...pod.finished, chunk], 0];
      report(name, pod);
    }
    job.state = onTick(job.state, job.trainers, job.now);
  };
  return Object.assign(job, {
    start: (name, rate, more = {}) => job.pods.set(name, { rate, samples: 0, inChunk: 0, finished: [], ...more }),
    leave(name) {
      report(name, job.pods.get(name), { isLeaving: true });
      job.pods.delete(name);
    },
    until(condition) {
      while (!condition(job.state, job.now)) {
        assert.ok(job.now < 50_000, 'the job waits forever');
        second();
      }
      return job.state;
    },
    wait(seconds) {
      const end = job.now + seconds;
      return job.until((_, now) => now >= end);
    },
  });
}

const isReleased = ({ holdsTrainers }) => !holdsTrainers;
const hasEnded = ({ end }) => end !== null;

describe('preprocessing', () => {
  it('holds the trainers until two minutes of work are left', () => {
    const job = aJob();
    for (const name of 'ab') job.start(name, 1);
    const released = job.until(isReleased);
    assert.deepEqual([samplesDone(released), released.end], [9800, null]);
    assert.deepEqual(job.until(hasEnded).end, { fallback: '' });
  });

  it('holds the trainers until nine tenths of the samples are stored, however uneven the chunks are', () => {
    const job = aJob(
      {},
      range(100).map((chunk) => (chunk % 10 === 0 ? 1000 : 0)),
    );
    job.start('a', 100, { finished: range(100).filter((chunk) => chunk % 10 !== 0) });
    assert.equal(samplesDone(job.wait(1)), 0);
    assert.equal(samplesDone(job.until(isReleased)), 9000);
  });

  it('ends with the first report if the store has all copies', () => {
    const job = aJob();
    job.start('a', 1, { finished: range(100) });
    assert.deepEqual([job.wait(1).end, job.state.holdsTrainers], [{ fallback: '' }, false]);
  });

  it('reassigns the chunks of a pod that leaves at once, and those of a silent pod after 30 s', () => {
    const job = aJob();
    for (const name of 'abc') job.start(name, 1);
    job.wait(1);
    job.leave('a');
    job.pods.delete('b');
    assert.deepEqual([Object.keys(job.wait(30).chunks.assigned), job.state.chunks.unassigned.length], [['b', 'c'], 96]);
    assert.deepEqual([Object.keys(job.wait(1).chunks.assigned), job.state.chunks.unassigned.length], [['c'], 98]);
  });

  it('ignores a pod that it does not know until the report is whole', () => {
    const state = beginPreprocessing(plan, 0);
    assert.equal(onReport(state, { incarnation: 'a', cores: 3, samples: 50, chunkSizes: [] }, 1), state);
  });

  const fallbacks = [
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
      const job = aJob();
      arrange(job);
      assert.match(job.until(isReleased).end.fallback, reason);
      assert.equal(job.now, seconds);
    });
  }

  it('does not take pods that crash before they store a copy for progress', () => {
    const job = aJob({ pods: 1 });
    while (!job.state.end && job.now < 2000) {
      job.pods.clear();
      job.start(`pod-${job.now}`, 1);
      job.wait(50);
    }
    assert.equal(job.now, 650);
  });

  it('waits for a chunk that takes longer than the time limit, and for as few pods as the user has asked for', () => {
    const job = aJob({ pods: 1, chunks: 2 }, [5000, 5000]);
    job.start('a', 1);
    assert.deepEqual(job.until(hasEnded).end, { fallback: '' });
  });

  it('always ends, and never holds the trainers again', () => {
    const step = fc.tuple(fc.constantFrom('start', 'leave', 'kill'), fc.nat(5), fc.integer({ min: 1, max: 400 }));
    fc.assert(
      fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
        const job = aJob();
        let [done, holds] = [0, true];
        const check = (state) => {
          assert.ok(samplesDone(state) >= done && (holds || !state.holdsTrainers));
          assert.ok(state.holdsTrainers || state.end?.fallback || samplesDone(state) >= 9000);
          [done, holds] = [samplesDone(state), state.holdsTrainers];
          return hasEnded(state);
        };
        for (const [action, rate, seconds] of steps) {
          const [oldest] = job.pods.keys();
          if (action === 'start') job.start(`pod-${job.now}`, 10 * rate);
          else if (oldest) action === 'leave' ? job.leave(oldest) : job.pods.delete(oldest);
          check(job.wait(seconds));
        }
        job.until(check);
      }),
      { numRuns: 20 },
    );
  });

  it('adds its phase to the status, the time left and the progress', () => {
    const job = aJob();
    const status = { state: 'Gathering', progress: { remainingSeconds: 5000 } };
    assert.equal(withPreprocessing(status, job.state).progress.remainingSeconds, 6000);
    for (const name of 'ab') job.start(name, 1);
    const state = job.until((one) => samplesDone(one) === 5000);
    const { preprocessing, progress } = withPreprocessing(status, state);
    assert.deepEqual([secondsLeft(state), progress.remainingSeconds], [2500, 7500]);
    assert.deepEqual(
      [preprocessing.podsWanted, preprocessing.podsWorking, progress.outlook.operation],
      [4, 2, 'Preprocessing'],
    );
    assert.equal(withCopiesMade({ ratio: 0 }, state, 5000).ratio, 0.25);
    const after = withPreprocessing(status, job.until(hasEnded));
    assert.deepEqual([after.progress, after.preprocessing.podsWanted], [status.progress, 0]);
  });
});
