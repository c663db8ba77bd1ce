import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createAutoscaler } from './autoscaler.ts';

it('the autoscaler sends one request each time the recommended trainer count changes', () => {
  const isRequested: number[] = [];
  const follow = createAutoscaler((replicas) => isRequested.push(replicas), {
    isAutoscaled: (stage) => stage < 1,
    usual: 1,
  });
  const say = (trainersAsked: number, trainers: number | null, stage = 0) =>
    follow({
      trainersAsked,
      progress: { stage },
      advice: trainers === null ? null : { trainers, savedSeconds: 60, limit: 'decoding' },
    });
  say(1, null);
  say(1, 4);
  say(1, 4);
  say(4, 4);
  say(4, 1);
  say(1, 4);
  assert.deepEqual(isRequested, [4, 1, 4]);
  say(4, 4, 1);
  say(4, 4, 1);
  say(1, 4, 1);
  assert.deepEqual(isRequested, [4, 1, 4, 1], 'the next stage has the usual number, whatever is advised');
});

it('the trainer count returns to its default when training reaches a stage that is not autoscaled', () => {
  const isRequested: number[] = [];
  const follow = createAutoscaler((replicas) => isRequested.push(replicas), {
    isAutoscaled: (stage) => stage < 1,
    usual: 1,
  });
  const advice = { trainers: 2, savedSeconds: 60, limit: 'computing' };
  follow({ trainersAsked: 1, progress: { stage: 0 }, advice });
  follow({ trainersAsked: 1, progress: { stage: 1 }, advice: null });
  follow({ trainersAsked: 2, progress: { stage: 1 }, advice: null });
  assert.deepEqual(isRequested, [2, 1]);
  follow({ trainersAsked: 1, progress: { stage: 1 }, advice: null });
  follow({ trainersAsked: 3, progress: { stage: 1 }, advice: null });
  assert.deepEqual(isRequested, [2, 1], 'what the user asks for stays');
});

it('while autoscaling is on, a manually changed trainer count is reset to the recommended count', () => {
  const askedFor = (isAutoscaled: boolean): number[] => {
    const isRequested: number[] = [];
    const follow = createAutoscaler((replicas) => isRequested.push(replicas), {
      isAutoscaled: () => isAutoscaled,
      usual: 1,
    });
    const advice = { trainers: 4, savedSeconds: 60, limit: 'computing' };
    for (const trainersAsked of [2, 4, 2]) follow({ trainersAsked, progress: { stage: 0 }, advice });
    return isRequested;
  };
  assert.deepEqual([askedFor(true), askedFor(false)], [[4, 4], []]);
});

it('autoscaling that the job has not asked for ends when the user scales the job', () => {
  const isRequested: number[] = [];
  const follow = createAutoscaler((replicas) => isRequested.push(replicas), {
    isAutoscaled: () => true,
    usual: 1,
    yieldsToUser: true,
  });
  const say = (trainersAsked: number, trainers: number) =>
    follow({ trainersAsked, progress: { stage: 0 }, advice: { trainers, savedSeconds: 60, limit: 'computing' } });
  say(1, 4);
  say(1, 2);
  say(4, 2);
  say(2, 1);
  say(1, 1);
  assert.deepEqual(isRequested, [4, 2, 1], 'its own requests do not end it, even if they overlap');
  say(2, 1);
  say(2, 4);
  assert.deepEqual(isRequested, [4, 2, 1]);
});
