// Reconstructs all epochs of a run from the event log, preferring the retained epoch records. If an epoch was trained
// twice after a coordinator restart, the later one counts.

import type { LogEntry } from '@thaw/results/job-event.ts';
import type { EpochRecord, Metrics, Retention, StepParts } from '@thaw/tasks/evaluation/measurements.ts';

export interface RunHistory {
  /** The epochs in order; `epoch` counts from 0 over the whole job. */
  readonly epochs: readonly EpochMetrics[];
  /** Number of trained epochs without recorded metrics. */
  readonly epochsMissing: number;
}

export interface EpochMetrics {
  readonly epoch: number;
  readonly stage: number;
  readonly loss: number;
  /** Training accuracy; absent for tasks that do not define it. */
  readonly accuracy?: number;
  readonly learningRate: number;
  readonly seconds: number;
  /** Seconds per step phase; null if the log lacks them. */
  readonly parts: StepParts | null;
  /** Bytes of gradients all-reduced in the epoch; null if the log does not record them. */
  readonly reducedBytes: number | null;
  readonly validation: Metrics | null;
  /** Accuracy on the previous task after the epoch; null in jobs that do not measure it. */
  readonly retention: Retention | null;
}

/** The epochs of one stage. */
export interface StageEpochs {
  /** Number of epochs that the stage has trained. */
  readonly epochs: number;
  /** Records of the epochs that are still kept. */
  readonly history: readonly EpochRecord[];
}

/** Epoch metrics by job-wide epoch number. */
export type LoggedEpochs = Map<number, EpochMetrics>;

/** Reads the epochs from the text of events.jsonl, leaving out an incomplete last line; none when the text is empty. */
export function loggedEpochs(log: string): LoggedEpochs {
  const epochs: LoggedEpochs = new Map();
  const completeLines = log.slice(0, log.lastIndexOf('\n') + 1);
  for (const line of completeLines.split('\n')) if (line !== '') noteEpoch(epochs, JSON.parse(line) as LogEntry);
  return epochs;
}

/** Records an event's epoch metrics. Other events are ignored. */
export function noteEpoch(epochs: LoggedEpochs, event: LogEntry): void {
  if (event.kind === 'epochTrained') epochs.set(event.epoch, metricsFromEvent(event));
  if (event.kind !== 'epochEvaluated') return;
  const known = epochs.get(event.epoch);
  const { validation, retention = null } = event;
  if (known) epochs.set(event.epoch, { ...known, validation, retention });
}

export function runHistory(stages: readonly StageEpochs[], logged: ReadonlyMap<number, EpochMetrics>): RunHistory {
  const epochs = new Map(logged);
  for (const [stage, { history }] of stages.entries()) {
    for (const record of history) epochs.set(record.epoch, metricsFromRecord(record, stage));
  }
  const sorted = [...epochs.values()].sort((a, b) => a.epoch - b.epoch);
  const ran = stages.reduce((sum, stage) => sum + stage.epochs, 0);
  return { epochs: sorted, epochsMissing: Math.max(0, ran - sorted.length) };
}

type Trained = Extract<LogEntry, { readonly kind: 'epochTrained' }>;

function metricsFromEvent(event: Pick<Trained, (keyof EpochMetrics & keyof Trained) | 'secondsByPart'>): EpochMetrics {
  const { epoch, stage, loss, accuracy, learningRate, seconds, secondsByPart, reducedBytes } = event;
  const parts = secondsByPart ?? null;
  return {
    epoch,
    stage,
    loss,
    ...(accuracy !== undefined && { accuracy }),
    learningRate,
    seconds,
    parts,
    reducedBytes: reducedBytes ?? null,
    validation: null,
    retention: null,
  };
}

function metricsFromRecord(record: EpochRecord, stage: number): EpochMetrics {
  const { trainSeconds: seconds, seconds: secondsByPart, validation, retention = null } = record;
  return { ...metricsFromEvent({ ...record, stage, seconds, secondsByPart }), validation, retention };
}
