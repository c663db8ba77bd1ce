// Lists all epochs of a run for its pages. The stages retain a limited number of epoch records, and the event log has
// the others.

import { type EpochMetrics, type RunSummary, trainedEpoch } from '@thaw/results/run-summary.ts';
import type { EpochRecord } from '@thaw/tasks/evaluation/measurements.ts';

export interface RunHistory {
  /** The epochs in order; `epoch` counts from 0 over the whole job. */
  readonly epochs: readonly EpochMetrics[];
  /** Number of trained epochs without recorded metrics. */
  readonly epochsMissing: number;
}

/** The epochs of one stage. */
export interface StageEpochs {
  /** Number of epochs that the stage has trained. */
  readonly epochs: number;
  /** Records of the epochs that are still kept. */
  readonly history: readonly EpochRecord[];
}

export function runHistory(stages: readonly StageEpochs[], { trained }: Pick<RunSummary, 'trained'>): RunHistory {
  const epochs = new Map(trained);
  for (const [stage, { history }] of stages.entries()) {
    for (const record of history) epochs.set(record.epoch, metricsFromRecord(record, stage));
  }
  const sorted = [...epochs.values()].sort((a, b) => a.epoch - b.epoch);
  const ran = stages.reduce((sum, stage) => sum + stage.epochs, 0);
  return { epochs: sorted, epochsMissing: Math.max(0, ran - sorted.length) };
}

function metricsFromRecord(record: EpochRecord, stage: number): EpochMetrics {
  const { trainSeconds: seconds, seconds: secondsByPart, validation, retention = null } = record;
  return { ...trainedEpoch({ ...record, stage, seconds, secondsByPart }), validation, retention };
}
