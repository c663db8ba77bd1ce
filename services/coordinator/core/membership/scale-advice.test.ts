import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { adviseOnPass, adviseOnSteps } from './scale-advice.ts';

const room = { min: 1, max: 64, startSeconds: 30, isOneMachine: false };

describe('scaling advice for feature extraction', () => {
  it('adds trainers only while each new trainer would work for longer than it takes to start', () => {
    const advice = adviseOnPass({ secondsLeft: 900, limit: 'decoding' }, 1, room);
    assert.deepEqual([advice?.trainers, advice?.limit, Math.round(advice?.savedSeconds ?? 0)], [29, 'decoding', 840]);
  });

  it('never exceeds the maximum number of trainers', () => {
    const advise = (limit: 'compute' | 'bucket') => adviseOnPass({ secondsLeft: 900, limit }, 2, { ...room, max: 4 });
    assert.deepEqual(advise('compute'), { trainers: 4, savedSeconds: 435, limit: 'frozen layers' });
    assert.equal(advise('bucket')?.limit, 'bucket');
  });

  it('rounds a fractional optimal number of trainers down', () => {
    // 930 s of one trainer are left, which are 23.25 starts.
    const advice = adviseOnPass({ secondsLeft: 465, limit: null }, 2, { ...room, startSeconds: 40 });
    assert.deepEqual(advice, { trainers: 21, savedSeconds: (1 - 2 / 21) * (465 - 40), limit: 'frozen layers' });
  });

  it('is omitted if extraction ends before new trainers could start', () => {
    for (const secondsLeft of [40, 60]) assert.equal(adviseOnPass({ secondsLeft, limit: null }, 1, room), null);
  });
});

describe('scaling advice for training steps', () => {
  const beats = (trainers: number, changes = {}) =>
    Array.from({ length: trainers }, () => ({
      ownSeconds: 8 / trainers,
      exchangeSeconds: 0.01,
      gradientBytes: 4e6,
      ...changes,
    }));
  const steps = { shards: 8, left: 1000, exchangesPerStep: 1, tried: new Map(), nodes: [] };

  it('adds trainers while compute is the bottleneck', () => {
    const advice = adviseOnSteps(beats(1), room, steps);
    assert.deepEqual([advice?.trainers, advice?.limit], [8, 'computing']);
    assert.ok((advice?.savedSeconds ?? 0) > 6000, `${advice?.savedSeconds} s`);
  });

  it('adds trainers despite very large gradients only if all trainers share one machine', () => {
    const large = beats(1, { gradientBytes: 600e6 });
    assert.equal(adviseOnSteps(large, room, steps), null);
    assert.equal(adviseOnSteps(large, { ...room, isOneMachine: true }, steps)?.trainers, 8);
  });

  it('adds trainers if local steps make the gradient exchange rare', () => {
    const large = beats(1, { gradientBytes: 600e6 });
    assert.equal(adviseOnSteps(large, room, { ...steps, exchangesPerStep: 1 / 64 })?.trainers, 8);
  });

  it('removes trainers if the gradient exchange is the bottleneck', () => {
    const advice = adviseOnSteps(beats(8, { ownSeconds: 0.001, exchangeSeconds: 0.1 }), room, steps);
    assert.deepEqual([advice?.trainers, advice?.limit], [1, 'exchange']);
  });

  it('prefers measured step times to estimates', () => {
    const tried = new Map([2, 3, 4, 5, 6, 7, 8].map((trainers) => [trainers, 9]));
    assert.equal(adviseOnSteps(beats(1), room, { ...steps, tried }), null);
  });

  it('is omitted if training ends before new trainers could start', () => {
    assert.equal(adviseOnSteps(beats(1), room, { ...steps, left: 3 }), null);
  });

  it('bases the predicted time saving on the slowest trainer', () => {
    const uneven = [
      { ownSeconds: 2, exchangeSeconds: 1, gradientBytes: 0 },
      { ownSeconds: 3, exchangeSeconds: 7 / 64, gradientBytes: 0 },
      { ownSeconds: 2.5, exchangeSeconds: 0.5, gradientBytes: 0 },
    ];
    // The slowest has three shards. The exchange of an empty gradient does not depend on the number of nodes.
    const savedSeconds = 1000 * (3 + 7 / 64) - (1000 * (1 + 7 / 64) + 30);
    assert.deepEqual(adviseOnSteps(uneven, room, steps), { trainers: 8, savedSeconds, limit: 'computing' });
  });

  it('predicts the gradient exchange time from the number of nodes that the trainers run on', () => {
    const exchangeOfEight = (nodes: readonly string[], isOneMachine = false): string => {
      const measured = beats(nodes.length, {
        ownSeconds: 800 / nodes.length,
        exchangeSeconds: 4,
        gradientBytes: 750e6,
      });
      const limits = { ...room, startSeconds: 0, isOneMachine };
      const saved = adviseOnSteps(measured, limits, { ...steps, left: 1, nodes })?.savedSeconds ?? 0;
      return (800 / nodes.length + 4 - saved - 100).toFixed(1);
    };
    // A link carries 1 gradient with two nodes, 1.5 with four and 1.75 with eight.
    assert.equal(exchangeOfEight(['a', 'b']), '7.0');
    // The model attributes a part of the time to the pods within a node, which does not grow.
    assert.equal(exchangeOfEight(['a', 'a', 'b', 'b']), '5.6');
    // No link has been measured, so a gradient takes 6 s at the default speed.
    assert.equal(exchangeOfEight(['a', 'a']), '13.0');
    // Through shared memory, each trainer copies as much however many there are.
    assert.equal(exchangeOfEight(['a', 'a'], true), '4.0');
  });

  it('assumes that a single trainer spends no time on the gradient exchange', () => {
    const advice = adviseOnSteps(beats(2, { ownSeconds: 0.25, exchangeSeconds: 1 }), room, steps);
    assert.deepEqual(advice, { trainers: 1, savedSeconds: 1250 - 500, limit: 'exchange' });
  });

  it('prefers fewer trainers unless more trainers are at least 5% faster', () => {
    const advised = (...seconds: number[]) => {
      const tried = new Map(seconds.map((one, i) => [i + 1, one]));
      return adviseOnSteps(beats(2), { ...room, max: 4, startSeconds: 0 }, { ...steps, tried })?.trainers;
    };
    assert.deepEqual([advised(2, 1, 0.96, 0.93), advised(2, 1, 0.94, 0.93), advised(1, 1, 1, 1)], [undefined, 3, 1]);
  });

  it('respects trainers.min', () => {
    const advice = adviseOnSteps(beats(8, { ownSeconds: 0.001, exchangeSeconds: 0.1 }), { ...room, min: 3 }, steps);
    assert.equal(advice?.trainers, 3);
  });
});
