import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { entitiesMax, mergeUpdates, mlflowUpdates } from './mlflow/mlflow-updates.ts';
import { pointsOf } from './run-points.ts';

const validation = { loss: 0.5, accuracy: 0.75, count: 8 };
const trained = { epoch: 3, loss: 0.25, accuracy: 0.5, learningRate: 0.01, step: 9 };

test('the metrics of an epoch are tracked separately for each split', () => {
  const points = (event: object, stages: object[] = []) => pointsOf(event as JobEvent, stages as never);
  const ofTraining = { set: 'train', epoch: 3, metrics: { loss: 0.25, accuracy: 0.5, learning_rate: 0.01 } };
  assert.deepEqual(points({ kind: 'epochTrained', ...trained }), [ofTraining]);
  const retention = { accuracy: 0.9, loss: 0.1, drop: 0.02 };
  const validated = { set: 'validation', epoch: 3, metrics: { loss: 0.5, accuracy: 0.75 } };
  const kept = { set: 'retention', epoch: 3, metrics: { accuracy: 0.9, loss: 0.1 } };
  assert.deepEqual(points({ kind: 'epochEvaluated', epoch: 3, validation, retention }), [validated, kept]);
  const epochs = [{ ...trained, validation }];
  assert.deepEqual(points({ kind: 'stageReused', stage: 1 }, [{ epochs: [] }, { epochs }]), [ofTraining, validated]);
  assert.deepEqual(points({ kind: 'tested', epoch: 3, test: validation })[0]?.set, 'test');
  assert.deepEqual(points({ kind: 'tested', epoch: 3, test: validation, leaked: 2 })[0]?.set, 'leaky_test');
  assert.deepEqual(points({ kind: 'tested', epoch: 3, test: { ...validation, count: 0 } }), []);
  assert.deepEqual(points({ kind: 'stateStored' }), []);
});

const news = (sequence: number, event: object, points: readonly object[] = []) => {
  return { at: 1000 * sequence, event: { sequence, ...event }, points };
};

test('an MLflow update contains the losses, named loss, val_loss and batch_loss, and the run status', () => {
  const point = { set: 'validation', epoch: 3, metrics: { loss: 0.5 } };
  const events = [
    news(1, { kind: 'x' }, [point]),
    news(2, { kind: 'epochEvaluated' }, [point, { ...point, set: 'train' }]),
    news(3, { kind: 'jobSucceeded', weightsDigest: 'w' }),
  ];
  const losses = [{ loss: 0.125, at: 7, step: 8 }];
  assert.deepEqual(mlflowUpdates({ events, losses } as never, 1), [
    {
      metrics: [
        { key: 'val_loss', value: 0.5, timestamp: 2000, step: 3 },
        { key: 'loss', value: 0.5, timestamp: 2000, step: 3 },
        { key: 'batch_loss', value: 0.125, timestamp: 7, step: 8 },
      ],
      tags: [
        { key: 'thaw.ended', value: 'succeeded' },
        { key: 'thaw.weights', value: 'w' },
      ],
      status: { name: 'FINISHED', endTime: 3000 },
      sequence: 3,
    },
  ]);
  assert.deepEqual(mlflowUpdates({ events, losses: [] } as never, 3), []);
  const statusOf = (event: object) => mlflowUpdates({ events: [news(1, event)], losses: [] } as never, 0)[0]?.status;
  assert.equal(statusOf({ kind: 'jobFailed', code: 'A', message: 'b' })?.name, 'FAILED');
  assert.equal(statusOf({ kind: 'jobCancelled', reason: 'b' })?.name, 'KILLED');
  assert.deepEqual(statusOf({ kind: 'jobResumed' }), { name: 'RUNNING', endTime: null });
});

test('a large MLflow update is sent in several requests, with the run status in the last request', () => {
  const losses = Array.from({ length: entitiesMax + 1 }, (_, step) => ({ loss: 1, at: 0, step }));
  const events = [news(4, { kind: 'jobCancelled', reason: 'a' })];
  const requests = mlflowUpdates({ events, losses } as never, 0);
  assert.deepEqual(
    requests.map(({ metrics, sequence, status }) => [metrics.length, sequence, status?.name]),
    [
      [entitiesMax, 0, undefined],
      [1, 4, 'KILLED'],
    ],
  );
  const [first, last] = requests as [(typeof requests)[0], (typeof requests)[0]];
  assert.equal(mergeUpdates(first, last), null);
  // A request holds so many metrics and tags together.
  const small = { ...first, metrics: first.metrics.slice(1 + last.tags.length), sequence: 9 };
  const both = mergeUpdates(small, last);
  assert.deepEqual(
    [both?.metrics.length, both?.sequence, both?.status?.name],
    [entitiesMax - last.tags.length, 9, 'KILLED'],
  );
  assert.equal(mergeUpdates(last, small), null);
});

test('a failed run that is resumed has the MLflow status RUNNING', () => {
  const points = ['test', 'retention'].map((set) => ({ set, epoch: 0, metrics: { loss: 1 } }));
  const events = [
    news(1, { kind: 'jobFailed', code: 'A', message: 'b' }),
    news(2, { kind: 'jobResumed' }),
    news(3, { kind: 'tested' }, points),
  ];
  const [request] = mlflowUpdates({ events, losses: [] } as never, 0);
  assert.deepEqual(
    [request?.status?.name, request?.tags, request?.metrics.map(({ key }) => key)],
    ['RUNNING', [{ key: 'thaw.ended', value: '[A] b' }], ['test_loss', 'retention_loss']],
  );
});
