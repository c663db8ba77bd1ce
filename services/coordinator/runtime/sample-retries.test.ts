import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { aPlan, incarnationOf, JobDriver } from '../testing/builders.ts';
import { sampleRetries } from './sample-retries.ts';
import { createSeenSamples } from './seen-samples.ts';

/** A job that allows two bad samples. The objects of even samples are readable again at once. */
function aJob() {
  const play = new JobDriver(
    aPlan({ replicas: 1, maxBadSamples: 0.002, samples: { train: 1000, validation: 10, test: 10 } }),
  ).gather(1);
  const seen = createSeenSamples([], 1);
  const retries = sampleRetries(seen, async ({ index }) => index % 2 === 0);
  let now = 0;
  /** Reports denied samples, and returns those that are skipped after the next attempt. */
  const deny = async (...indices: number[]) => {
    const samples = seen.firstSeen(indices.map((index) => ({ split: 'train', id: `${index}`, reason: '403', index })));
    play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples });
    for (const milliseconds of [5000, 250]) {
      now += milliseconds;
      for (const event of retries.tick(play.state, now)) play.dispatch(event);
      await turn();
    }
    return seen.skipped()?.splits?.flatMap((split) => split.indices);
  };
  return { play, seen, deny };
}

test('only the samples that are unreadable at once count toward the limit', async () => {
  const { play, deny } = aJob();
  assert.deepEqual([await deny(0, 2), await deny(1, 4), play.state.failure], [[], [1], null]);
  assert.deepEqual([play.state.badSamples.counts.train, play.state.badSamples.recovered], [4, { train: 3 }]);
  await deny(0, 2);
  assert.equal(play.state.failure?.code, 'TooManyBadSamples');
});

test('a recovery renews the directive after a step, and never interrupts one', async () => {
  const { play, deny } = aJob();
  await deny(0);
  assert.deepEqual([play.kind(), play.state.syncPoint], ['train', null]);
  play.dispatch({ kind: 'reached', step: 1 });
  assert.equal(play.state.syncPoint?.kind, 'halt');
});

test('a sample that fails after three recoveries waits for the next epoch', async () => {
  const { play, deny } = aJob();
  assert.deepEqual([await deny(0), await deny(0), await deny(0), await deny(0)], [[], [], [], [0]]);
  play.state = { ...play.state, cursor: { ...play.state.cursor, epoch: 1 } };
  assert.deepEqual(await deny(), []);
});

test('the next coordinator inherits which samples have recovered', async () => {
  const { seen, deny } = aJob();
  await deny(0, 1);
  const next = createSeenSamples(JSON.parse(JSON.stringify(seen.all())), 2);
  assert.deepEqual([next.all(), next.skipped()?.splits], [seen.all(), [{ name: 'train', indices: [1] }]]);
});
