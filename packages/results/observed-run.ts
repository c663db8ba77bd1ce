// Accumulates a run's history from its events: the stages with their best epochs, the last trained epoch and the number
// of unreadable samples. Pure.

import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import type { JobEvent } from './job-event.ts';

export interface ObservedRun {
  readonly stagesTotal: number;
  /** Stages that were entered so far, the current one last. */
  readonly stages: readonly ObservedStage[];
  /** Job-global number of the newest epoch that is done, here or in an earlier run; -1 when there is none. */
  readonly lastEpoch: number;
  /** The latest `epochTrained` event, if any. */
  readonly trained: Extract<JobEvent, { readonly kind: 'epochTrained' }> | null;
  readonly badSamples: number;
}

export interface ObservedStage {
  readonly index: number;
  readonly name: string;
  /** Job-global number of the stage's first epoch. */
  readonly firstEpoch: number;
  readonly best: { readonly epoch: number; readonly validation: Metrics } | null;
  /** The validation metric that decides which epoch is best, where it is known. */
  readonly metric?: string | undefined;
}

export const emptyObservedRun: ObservedRun = {
  stagesTotal: 0,
  stages: [],
  lastEpoch: -1,
  trained: null,
  badSamples: 0,
};

/** Applies an event to the history. Other fields of `run` are preserved. */
export function observeEvent<Run extends ObservedRun>(run: Run, event: JobEvent): Run {
  switch (event.kind) {
    case 'jobStarted':
      return { ...run, stagesTotal: event.stages.length };
    case 'jobResumed': {
      const stages = event.stages.map(({ stage: index, ...seen }) => ({ index, ...seen }));
      return { ...run, stages, lastEpoch: event.epoch - 1, stagesTotal: event.stagesTotal };
    }
    case 'stageStarted': {
      const { stage: index, name, metric } = event;
      const entered: ObservedStage = { index, name, firstEpoch: run.lastEpoch + 1, best: null, metric };
      return { ...run, stages: [...run.stages, entered] };
    }
    case 'stageReused': {
      const { stage: index, name, bestEpoch, validation, lastEpoch } = event;
      const best = validation && { epoch: bestEpoch, validation };
      const entered: ObservedStage = { index, name, firstEpoch: run.lastEpoch + 1, best };
      return { ...run, stages: [...run.stages, entered], lastEpoch };
    }
    case 'stageContinued': {
      const { stage, bestEpoch, validation, lastEpoch } = event;
      const best = validation && { epoch: bestEpoch, validation };
      return {
        ...run,
        stages: run.stages.map((observed) => (observed.index === stage ? { ...observed, best } : observed)),
        lastEpoch,
      };
    }
    case 'epochTrained':
      return { ...run, trained: event, lastEpoch: event.epoch };
    case 'epochEvaluated': {
      const { epoch, validation, stage } = event;
      if (!event.best) return run;
      const stages = run.stages.map((observed) =>
        observed.index === stage ? { ...observed, best: { epoch, validation } } : observed,
      );
      return { ...run, stages };
    }
    case 'badSamples':
      return { ...run, badSamples: run.badSamples + event.samples.length + (event.more ?? 0) };
    default:
      return run;
  }
}

/** The stage that a job-global epoch belongs to. */
export function stageOf({ stages }: ObservedRun, epoch: number): ObservedStage | undefined {
  return stages.findLast(({ firstEpoch }) => firstEpoch <= epoch);
}

/** Number of a job-global epoch within its stage, from 1. */
export function epochInStage(run: ObservedRun, epoch: number): number {
  return epoch - (stageOf(run, epoch)?.firstEpoch ?? 0) + 1;
}
