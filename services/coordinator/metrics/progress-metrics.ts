// The metrics of the dashboards' first screen. The process exports them from its start, while it still reads the dataset.

import { callbackGauges, labeledCallbackGauge } from '@thaw/common/metrics/callback-metrics.ts';
import type { JobOutlook__Output } from '@thaw/proto/gen/thaw/v1/JobOutlook.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { bottlenecks, operations } from '@thaw/results/outlook.ts';
import type { Registry } from 'prom-client';

/** A value that is not known is absent. */
export interface ProgressReading extends Partial<JobOutlook__Output> {
  readonly ratio?: number;
  readonly remainingSeconds?: number;
  readonly advisedTrainers?: number;
}

export function readingOf({ progress, advice, trainersAsked }: JobStatus__Output): ProgressReading {
  const { outlook, ratio = 0, remainingSeconds = 0 } = progress ?? {};
  const { doublingSavedSeconds = 0, samplesPerSecond = 0, ...counts } = outlook ?? {};
  return {
    ...counts,
    ratio,
    advisedTrainers: advice?.trainers ?? trainersAsked,
    ...(samplesPerSecond > 0 && { samplesPerSecond }),
    ...((remainingSeconds > 0 || ratio === 1) && { remainingSeconds, doublingSavedSeconds }),
  };
}

export function progressMetrics(registry: Registry, read: () => ProgressReading): void {
  const gauge = (name: string, help: string, field: NumberField): void =>
    callbackGauges(registry)(name, help, () => read()[field] ?? null);
  const labeled = (name: string, help: string, label: LabelField, field?: NumberField): void =>
    labeledCallbackGauge(registry, {
      name,
      help,
      labelNames: [labelNames[label]],
      read() {
        const reading = read();
        const [text, value] = [reading[label], field ? reading[field] : 1];
        return text === undefined || value === undefined ? [] : [[{ [labelNames[label]]: text }, value]];
      },
    });
  labeled('thaw_coordinator_operation_info', `1 for the job's operation: ${operations.join(', ')}.`, 'operation');
  labeled('thaw_coordinator_bottleneck_info', `1 for what limits the job: ${bottlenecks.join(', ')}.`, 'bottleneck');
  const done =
    'Samples that have been listed, preprocessed, extracted, trained on, validated or tested, or candidate heads that have been scored, for the current one of these actions.';
  labeled('thaw_coordinator_samples_done', done, 'action', 'samplesDone');
  labeled('thaw_coordinator_samples_planned', 'Maximum samples of the current action.', 'action', 'samplesPlanned');
  gauge('thaw_coordinator_samples_per_second', 'Throughput of the current operation.', 'samplesPerSecond');
  gauge('thaw_coordinator_progress_ratio', 'Progress of the whole job, 0..1. It never falls.', 'ratio');
  gauge(
    'thaw_coordinator_remaining_seconds',
    'Estimated remaining time. Absent until an estimate exists.',
    'remainingSeconds',
  );
  gauge(
    'thaw_coordinator_doubling_saved_seconds',
    'How much sooner the job would end with twice the trainers. Absent until an estimate exists.',
    'doublingSavedSeconds',
  );
  gauge(
    'thaw_coordinator_trainers_advised',
    'The advised number of trainers; the requested number if no other is better.',
    'advisedTrainers',
  );
}

const labelNames: Readonly<Record<LabelField, string>> = {
  operation: 'operation',
  bottleneck: 'resource',
  action: 'action',
};

type LabelField = 'operation' | 'bottleneck' | 'action';
type NumberField = Exclude<keyof ProgressReading, LabelField>;
