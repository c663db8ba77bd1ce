import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Observation } from '../../comms/messages.ts';
import { newBoardBuffer, progressBoard } from '../../comms/progress-board.ts';
import type { EpochWork } from './epoch-work.ts';
import { observeStep } from './observe-step.ts';

function aTrainer(task = 'imageClassification') {
  const board = progressBoard(newBoardBuffer());
  const observed: Observation[] = [];
  const link = { board, observe: (one: Observation) => observed.push(one) };
  const steps = (step: number, given: object = {}, exchange = 1, { generation = 5, stage = 1 } = {}) => {
    const work = {
      link,
      directive: { stage, epoch: 2 },
      generation: { number: generation },
      context: { job: { task, train: {} } },
      runtime: { layout: { length: 10 } },
    } as unknown as EpochWork;
    const bytes = { sent: 30, received: 12 };
    const result = { step, count: 8, loss: 4, figures: { correct: 6 }, bytes, nonFinite: [], ...given };
    const seconds = { data: 0.5, features: 0.25, compute: 1, exchange, apply: 0.25 };
    const applied = { penalty: 0.125, learningRate: 0.01, gradientNorm: 3 };
    observeStep(work, { result, applied, contributions: [{ count: 3 }, { count: 1 }], seconds } as never);
  };
  return { board, observed, steps };
}

test('the board shows the loss with its penalty, the accuracy, and the total throughput', () => {
  const { board, observed, steps } = aTrainer();
  steps(7);
  const fields = ['loss', 'accuracy', 'samplesPerSecond', 'stepSeconds', 'gradientBytes', 'step', 'epoch'] as const;
  assert.deepEqual(
    fields.map((field) => board.get(field)),
    [0.625, 0.75, 8 / 3, 3, 40, 7, 2],
  );
  assert.deepEqual([board.get('learningRate'), board.get('gradientNorm')], [0.01, 3]);
  const [observation] = observed;
  assert.ok(observation?.kind === 'step');
  assert.deepEqual([observation.samples, observation.reducedBytes, observation.isFinite], [4, 42, true]);
});

test('a step without samples or with an infinite loss keeps the last loss, and is still reported', () => {
  const { board, observed, steps } = aTrainer();
  steps(1);
  steps(2, { loss: Number.POSITIVE_INFINITY });
  steps(3, { count: 0, loss: 0 });
  steps(4, { nonFinite: ['a'] });
  assert.deepEqual([board.get('loss'), board.get('step')], [0.625, 4]);
  assert.deepEqual(
    observed.map((one) => one.kind === 'step' && one.isFinite),
    [true, false, true, false],
  );
});

test('seconds are smoothed from the second step of a generation or stage on', () => {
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

test('a task without a notion of correct predictions has no accuracy', () => {
  const { board, steps } = aTrainer('regression');
  steps(1);
  assert.ok(Number.isNaN(board.get('accuracy')));
});
