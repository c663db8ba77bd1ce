import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Observation } from '../link/messages.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import type { RoundOutcome } from './epoch-work.ts';
import { isFirstRound, localStepObserver, observeRound } from './observe-step.ts';
import type { RunningEpoch } from './running-epoch.ts';

const reduced = { count: 8, loss: 4, bytes: { sent: 30, received: 12 }, acknowledgedSyncPoint: 0 };

function aTrainer(hasAccuracy = true) {
  const board = progressBoard(newBoardBuffer());
  const observed: Observation[] = [];
  const link = { board, observe: (one: Observation) => observed.push(one) };
  const clock = { milliseconds: 0 };
  const workOf = ({ generation = 5, stage = 1 } = {}) =>
    ({
      link,
      directive: { stage, epoch: 2 },
      generation: { number: generation, shardOwners: [0, 1] },
      runtime: { stage: {}, layout: { length: 10 }, bits: 32, hasAccuracy },
      shards: [0],
      log: { debug: () => {} },
      now: () => clock.milliseconds,
      learningRateAt: () => 0.01,
    }) as unknown as RunningEpoch;
  const begin = (first: number, last: number) => ({
    round: { first, last, isFirst: isFirstRound(workOf()) },
    stepped: localStepObserver(workOf(), { first, last }),
  });
  const steps = (
    step: number,
    given: Partial<RoundOutcome> = {},
    exchange = 1,
    { begun, ...position }: { begun?: ReturnType<typeof begin>; generation?: number; stage?: number } = {},
  ) => {
    const outcome: RoundOutcome = {
      round: { first: step, last: step },
      reduced,
      metrics: { correct: 6 },
      learningRate: 0.01,
      applied: { penalty: 0.125, gradientNorm: 3 },
      stepsSkipped: 0,
      stepsNonFinite: 0,
      samples: 4,
    };
    const round = { ...(given.round ?? outcome.round), isFirst: isFirstRound(workOf(position)), ...begun?.round };
    observeRound(
      workOf(position),
      round,
      { ...outcome, ...given },
      { data: 0.5, features: 0.25, compute: 1, exchange, apply: 0.25 },
    );
  };
  return { board, observed, steps, begin, clock };
}

test('training progress shows the loss including regularization, the accuracy and the total throughput', () => {
  const { board, observed, steps } = aTrainer();
  steps(7);
  const fields = ['loss', 'accuracy', 'samplesPerSecond', 'stepSeconds', 'gradientBytes', 'step', 'epoch'] as const;
  assert.deepEqual(
    fields.map((field) => board.get(field)),
    [0.625, 0.75, 8 / 3, 3, 40, 7, 2],
  );
  assert.deepEqual([board.get('learningRate'), board.get('gradientNorm')], [0.01, 3]);
  const [observation] = observed;
  assert.ok(observation?.kind === 'round');
  assert.deepEqual([observation.samples, observation.reducedBytes, observation.steps], [4, 42, 1]);
});

test('with local SGD, the displayed step time is per local step, not per synchronization', () => {
  const { board, observed, steps } = aTrainer();
  steps(4, { round: { first: 1, last: 4 } });
  steps(8, { round: { first: 5, last: 8 } });
  const fields = ['step', 'stepSeconds', 'ownSeconds', 'exchangeSeconds', 'samplesPerSecond'] as const;
  assert.deepEqual(
    fields.map((field) => board.get(field)),
    [8, 0.75, 0.5, 0.25, 8 / 3],
  );
  const [observation] = observed;
  assert.ok(observation?.kind === 'round');
  assert.deepEqual([observation.steps, observation.seconds.compute], [4, 0.25]);
});

test('with local SGD, the displayed loss switches from local to global at the first synchronization', () => {
  const { board, steps, begin, clock } = aTrainer();
  const shown = () =>
    (['step', 'loss', 'gradientNorm', 'samplesPerSecond', 'ownSeconds'] as const).map((field) => board.get(field));
  const sums = { count: 8, loss: 16, metrics: { correct: 4 }, gradientNorm: 7 };
  const first = begin(1, 4);
  clock.milliseconds = 1000;
  first.stepped({ shard: 0, step: 2 }, sums);
  assert.deepEqual(shown(), [2, 2, 7, 16, 0]);
  steps(4, {}, 1, { begun: first });
  assert.deepEqual(shown(), [4, 0.625, 3, 8 / 3, 0]);
  const second = begin(5, 8);
  second.stepped({ shard: 0, step: 8 }, sums);
  assert.deepEqual(shown(), [7, 0.625, 3, 8 / 3, 0]);
  steps(8, {}, 1, { begun: second });
  assert.equal(board.get('ownSeconds'), 0.5);
});

test('the displayed loss is unchanged by a step with no samples or an infinite loss', () => {
  const { board, observed, steps } = aTrainer();
  steps(1);
  steps(2, { reduced: { ...reduced, loss: Number.POSITIVE_INFINITY }, metrics: null, stepsNonFinite: 1 });
  steps(3, { reduced: { ...reduced, count: 0, loss: 0 } });
  assert.deepEqual([board.get('loss'), board.get('step')], [0.625, 3]);
  assert.deepEqual(
    observed.map((one) => one.kind === 'round' && one.stepsNonFinite),
    [0, 1, 0],
  );
});

test('the moving average of step times restarts after a membership or stage change', () => {
  const { board, steps } = aTrainer();
  const pace = () => [board.get('ownSeconds'), board.get('exchangeSeconds')];
  steps(1, {}, 9);
  assert.deepEqual(pace(), [0, 0]);
  steps(2, {}, 1);
  assert.deepEqual(pace(), [2, 1]);
  steps(3, {}, 2);
  assert.deepEqual(pace(), [2, 1.2]);
  steps(4, {}, 2, { generation: 6 });
  assert.deepEqual(pace(), [0, 0]);
  steps(5, {}, 2, { generation: 6, stage: 2 });
  assert.deepEqual(pace(), [0, 0]);
});

test('training progress reports no accuracy for a task that does not define accuracy', () => {
  const { board, steps } = aTrainer(false);
  steps(1);
  assert.ok(Number.isNaN(board.get('accuracy')));
});
