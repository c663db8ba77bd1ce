// Converts run events to metric points for experiment trackers. As in Keras, epochs count from 0 over the whole job.
// Pure.

import type { JobEvent } from '@thaw/results/job-event.ts';
import { leakyTest, namedMetricsIn } from '@thaw/results/metric-text.ts';
import type { EpochRecord } from '@thaw/tasks/evaluation/measurements.ts';
import type { StageRecord } from '../core/state/stage-record.ts';

export const trackedSplits = ['train', 'validation', 'test', leakyTest, 'retention'] as const;
export type TrackedSplit = (typeof trackedSplits)[number];

export interface RunPoint {
  readonly set: TrackedSplit;
  readonly epoch: number;
  /** Values by metric name, such as `loss`, `accuracy` and the conventional `learning_rate`. */
  readonly metrics: Readonly<Record<string, number>>;
}

/** The points that an event adds. A reused or extended stage contributes its cached epochs from `stages`. */
export function pointsOf(event: JobEvent, stages: readonly Pick<StageRecord, 'epochs'>[]): readonly RunPoint[] {
  switch (event.kind) {
    case 'epochTrained':
      return [trained(event)];
    case 'epochEvaluated':
      return evaluated(event);
    case 'stageReused':
    case 'stageContinued':
      return (stages[event.stage]?.epochs ?? []).flatMap((epoch) => [trained(epoch), ...evaluated(epoch)]);
    case 'tested':
      if (event.test.count === 0) return [];
      return [{ set: event.leaked ? leakyTest : 'test', epoch: event.epoch, metrics: valuesIn(event.test) }];
    default:
      return [];
  }
}

type Trained = Pick<EpochRecord, 'epoch' | 'loss' | 'accuracy' | 'learningRate'>;

function trained({ epoch, loss, accuracy, learningRate }: Trained): RunPoint {
  return { set: 'train', epoch, metrics: { ...valuesIn({ loss, accuracy }), learning_rate: learningRate } };
}

function evaluated({ epoch, validation, retention }: Pick<EpochRecord, 'epoch' | 'validation' | 'retention'>) {
  const points: RunPoint[] = [];
  if (validation) points.push({ set: 'validation', epoch, metrics: valuesIn(validation) });
  if (retention) points.push({ set: 'retention', epoch, metrics: valuesIn(retention) });
  return points;
}

function valuesIn(metrics: object): Readonly<Record<string, number>> {
  return Object.fromEntries(namedMetricsIn(metrics).map(({ name, value }) => [name, value]));
}
