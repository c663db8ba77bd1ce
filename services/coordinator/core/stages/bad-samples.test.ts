import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPlan, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { assertIgnored, logged, training } from '../../testing/driver-actions.ts';
import { directiveFor } from '../membership/directive.ts';
import { encodeState, stateBytesMax } from '../state/stored-form.ts';

const bad = (id: string) => ({ split: 'train', id, reason: 'cut short' });

it('all unreadable samples are counted, even if there are too many to list individually', () => {
  const plan = aPlan({ maxBadSamples: 1, samples: { train: 1000, validation: 20, test: 20 } });
  const play = new JobDriver(plan).gather(2);
  const samples = Array.from({ length: 500 }, (_, i) => bad(`${'folder/'.repeat(500)}${i}.png`));
  for (let i = 0; i < 10; i++) {
    play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples: samples.slice(i * 50, (i + 1) * 50) });
  }
  const { counts, listed } = play.state.badSamples;
  assert.equal(counts.train, 500);
  assert.ok(listed.length > 5 && listed.length < 20, `${listed.length} listed`);
  const event = play.state.outbox.at(-1)?.entry;
  assert.ok(event?.kind === 'badSamples' && (event.more ?? 0) + event.samples.length === 50);
  const published = { ...play.state, outbox: play.state.outbox.slice(-1) };
  assert.ok(encodeState(published).length < stateBytesMax / 2);
});

it('too many bad samples fail the job with a message of bounded length', () => {
  const play = new JobDriver(aPlan()).gather(2);
  const samples = Array.from({ length: 30 }, (_, i) => bad(`${'x'.repeat(4000)}${i}`));
  play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples });
  assert.equal(play.state.failure?.code, 'TooManyBadSamples');
  assert.ok((play.state.failure?.message.length ?? 0) < 70_000);
  assert.ok(encodeState(play.state).length < stateBytesMax);
});

it('the TooManyBadSamples error lists the first 20 samples of the split, and counts the rest', () => {
  const play = training(2, { maxBadSamples: 0.2 });
  const ids = Array.from({ length: 23 }, (_, i) => `${i}.png`);
  play.dispatch({
    kind: 'badSamples',
    from: incarnationOf(0),
    samples: [{ ...bad('t.png'), split: 'test' }, ...ids.map(bad)],
  });
  assert.deepEqual(play.state.failure?.message.split('\n'), [
    '23 of 100 train samples are unreadable; data.maxBadSamples allows 20 %:',
    ...ids.slice(0, 20).map((id) => `  ${id}: cut short`),
    '  and 3 more',
  ]);
});

it("a bad sample's reason is truncated to 200 characters", () => {
  const play = training(2);
  play.dispatch({
    kind: 'badSamples',
    from: incarnationOf(0),
    samples: [{ ...bad('a.png'), reason: 'x'.repeat(201) }],
  });
  assert.deepEqual(play.state.badSamples.listed, [{ ...bad('a.png'), reason: 'x'.repeat(200) }]);
});

it('bad samples are ignored if their split is unknown or the job has ended', () => {
  const play = training(2);
  assertIgnored(play, { kind: 'badSamples', from: incarnationOf(0), samples: [{ ...bad('a.png'), split: 'other' }] });
  play.dispatch({ kind: 'cancel', reason: 'enough' });
  assertIgnored(play, { kind: 'badSamples', from: incarnationOf(0), samples: [bad('a.png')] });
});

it('the bad sample limit is printed without floating-point error', () => {
  const play = training(2, { maxBadSamples: 0.07 });
  const samples = ['a', 'b'].map((id) => ({ ...bad(id), split: 'test' }));
  play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples });
  const message = '2 of 20 test samples are unreadable; data.maxBadSamples allows 7 %:\n  a: cut short\n  b: cut short';
  assert.equal(play.state.failure?.message, message);
});

it('a badSamples event lists at most 12 KiB of samples, and gives only a count for the rest', () => {
  const sample = bad('x'.repeat(4096 - 'cut short'.length));
  const play = training(2, { maxBadSamples: 1 });
  const samples = [sample, sample, sample];
  for (const some of [samples, [...samples, bad('')]])
    play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples: some });
  assert.deepEqual(logged(play, 'badSamples'), [
    { kind: 'badSamples', samples },
    { kind: 'badSamples', samples, more: 1 },
  ]);
});

for (const [inPart, inRest, expected] of [
  [70, 0, ['train']],
  [104, 1250 - 104, ['pass', 'train']],
  [90, 1251 - 90, ['pass', 'TooManyBadSamples']],
] as const) {
  it(`${inPart} unreadable samples in a twelfth of 25,000 test samples, and ${inRest} in the rest, lead to: ${expected}`, () => {
    const samples = { train: 100, validation: 20, test: 25_000 };
    const plan = aPlan({ maxBadSamples: 0.05, samples, chunks: 4, checkedTestSamples: 2084 });
    const play = new JobDriver(plan).gather(2);
    const readsAll = () => directiveFor(play.state, incarnationOf(0))?.extract?.readsAllTests;
    const afterPass = (unreadable: number) => {
      const found = Array.from({ length: unreadable }, (_, i) => ({ ...bad(`${i}.mp4`), split: 'test' }));
      play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples: found });
      return play.state.failure?.code ?? play.reportAll().kind();
    };
    assert.equal(readsAll(), undefined);
    const first = afterPass(inPart);
    assert.deepEqual(readsAll() ? [first, afterPass(inRest)] : [first], expected);
  });
}

it('test samples that were found outside the pass are compared with the whole set', () => {
  const play = training(2, {
    maxBadSamples: 0.05,
    samples: { train: 100, validation: 20, test: 240 },
    checkedTestSamples: 20,
  });
  const samples = Array.from({ length: 12 }, (_, i) => ({ ...bad(`${i}.mp4`), split: 'test' }));
  play.dispatch({ kind: 'badSamples', from: incarnationOf(0), samples });
  assert.equal(play.state.failure, null);
});
