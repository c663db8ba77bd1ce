// Reduces a run's events to the summary that the terminal, the pages, sweeps and resumes all read. If a resume repeats an
// epoch, the later events count.

import { affectsWeights, type Correction } from '@thaw/job/corrections.ts';
import type { Metrics, Retention, StepParts } from '@thaw/tasks/evaluation/measurements.ts';
import type { StageStart } from './epoch-numbers.ts';
import type { JobEvent } from './job-event.ts';
import type { EngineChange } from './report.ts';

type EventOf<Kind extends JobEvent['kind']> = Extract<JobEvent, { readonly kind: Kind }>;

/** Epochs count from 0 over the whole job. Only addEvent() changes a summary. */
export interface RunSummary {
  firstEvent: JobEvent | null;
  lastEvent: JobEvent | null;
  /** The newest event of each kind. */
  latest: { readonly [Kind in JobEvent['kind']]?: EventOf<Kind> };
  /** The number of planned stages, including a fallback stage once it has started. */
  stagesTotal: number;
  /** Stages that were entered so far, the current one last. */
  stages: readonly StageSummary[];
  /** The last stage that has ever started. A resume can go back to the one before it. */
  furthestStage: number;
  /** The stages that have ended or were reused. */
  endedStages: ReadonlySet<number>;
  /** The newest epoch that is done, here or in an earlier run; -1 if there is none. */
  lastEpoch: number;
  /** The step of the newest event that records the job's position. */
  reachedStep: number;
  /** The epochs that this run has trained. */
  trained: Map<number, EpochMetrics>;
  /** The validated epochs, including cached ones. */
  validated: Map<number, ValidatedEpoch>;
  /** The epochs that were shown as the best so far, except those that a correction has replaced. */
  bests: BestEpoch[];
  /** The job's start and its resumes, oldest first. */
  starts: readonly EventOf<'jobStarted' | 'jobResumed'>[];
  corrections: readonly Correction[];
  /** The first change, from which on the run is not reproducible. */
  engineChange: EngineChange | null;
  badSamples: number;
  isSuspended: boolean;
}

export interface StageSummary extends StageStart {
  readonly index: number;
  readonly best: { readonly epoch: number; readonly validation: Metrics } | null;
  /** The validation metric that decides which epoch is best, where it is known. */
  readonly metric?: string | undefined;
}

export interface ValidatedEpoch {
  readonly epoch: number;
  readonly stage: number;
  /** Among cached epochs, only the best one has metrics. */
  readonly validation: Metrics | null;
}

export interface EpochMetrics extends ValidatedEpoch {
  readonly loss: number;
  /** Training accuracy; absent for tasks that do not define it. */
  readonly accuracy?: number;
  readonly learningRate: number;
  readonly seconds: number;
  /** Seconds per step phase; null if the log lacks them. */
  readonly parts: StepParts | null;
  /** Bytes of gradients all-reduced in the epoch; null if the log does not record them. */
  readonly reducedBytes: number | null;
  /** Accuracy on the previous task after the epoch; null in jobs that do not measure it. */
  readonly retention: Retention | null;
}

export interface BestEpoch {
  readonly epoch: number;
  /** The epoch's last step. */
  readonly step: number;
  /** The training loss. */
  readonly loss: number;
  readonly validation: Metrics;
}

export function summarize(events: readonly JobEvent[] = []): RunSummary {
  const run: RunSummary = {
    firstEvent: null,
    lastEvent: null,
    latest: {},
    stagesTotal: 0,
    stages: [],
    furthestStage: 0,
    endedStages: new Set(),
    lastEpoch: -1,
    reachedStep: 0,
    trained: new Map(),
    validated: new Map(),
    bests: [],
    starts: [],
    corrections: [],
    engineChange: null,
    badSamples: 0,
    isSuspended: false,
  };
  for (const event of events) addEvent(run, event);
  return run;
}

/** Returns a copy that addEvent() can change without affecting `run`. */
export function copySummary<Run extends RunSummary>(run: Run): Run {
  return { ...run, trained: new Map(run.trained), validated: new Map(run.validated), bests: [...run.bests] };
}

/** Changes the summary in place, because a long run has too many epochs to copy them for each event. */
export function addEvent(run: RunSummary, event: JobEvent): void {
  run.firstEvent ??= event;
  run.lastEvent = event;
  run.latest = { ...run.latest, [event.kind]: event };
  switch (event.kind) {
    case 'jobStarted':
      run.stagesTotal = event.stages.length;
      run.isSuspended = false;
      run.starts = [...run.starts, event];
      break;
    case 'jobResumed':
      addResume(run, event);
      break;
    case 'stageStarted':
      enterStage(run, event);
      run.furthestStage = Math.max(run.furthestStage, event.stage);
      break;
    case 'stageReused':
      enterStage(run, event);
      addCachedEpochs(run, event);
      run.endedStages = new Set([...run.endedStages, event.stage]);
      break;
    case 'stageContinued':
      addCachedEpochs(run, event);
      break;
    case 'stageEnded':
      run.endedStages = new Set([...run.endedStages, event.stage]);
      break;
    case 'epochTrained':
      run.trained.set(event.epoch, trainedEpoch(event));
      run.lastEpoch = event.epoch;
      run.reachedStep = event.step;
      break;
    case 'epochEvaluated':
      addValidation(run, event);
      break;
    case 'snapshotStored':
    case 'jobFailed':
      run.reachedStep = event.step ?? run.reachedStep;
      break;
    case 'jobSuspended':
    case 'jobUnsuspended':
      run.isSuspended = event.kind === 'jobSuspended';
      break;
    case 'engineChanged':
      run.engineChange ??= { step: event.step, reason: event.reason };
      break;
    case 'badSamples':
      run.badSamples += event.samples.length + (event.more ?? 0);
      break;
  }
}

function addResume(run: RunSummary, event: EventOf<'jobResumed'>): void {
  const { corrections = [] } = event;
  run.isSuspended = false;
  run.starts = [...run.starts, event];
  run.corrections = [...run.corrections, ...corrections];
  run.stagesTotal = event.stagesTotal;
  run.stages = event.stages.map(({ stage: index, ...entered }) => ({ index, ...entered }));
  run.lastEpoch = event.epoch - 1;
  run.reachedStep = event.step;
  if (corrections.some(affectsWeights)) run.bests = run.bests.filter(({ step }) => step <= event.step);
}

function enterStage(run: RunSummary, event: Pick<EventOf<'stageStarted'>, 'stage' | 'name' | 'metric'>): void {
  const { stage: index, name, metric } = event;
  run.stages = [...run.stages, { index, name, firstEpoch: run.lastEpoch + 1, best: null, metric }];
  run.stagesTotal = Math.max(run.stagesTotal, index + 1);
}

function addCachedEpochs(run: RunSummary, event: EventOf<'stageReused' | 'stageContinued'>): void {
  const { stage, epochs, lastEpoch, bestEpoch, validation } = event;
  for (let epoch = lastEpoch - epochs + 1; epoch <= lastEpoch; epoch++)
    run.validated.set(epoch, { epoch, stage, validation: run.validated.get(epoch)?.validation ?? null });
  run.validated.set(bestEpoch, { epoch: bestEpoch, stage, validation });
  run.lastEpoch = lastEpoch;
  setBest(run, stage, validation && { epoch: bestEpoch, validation });
}

function addValidation(run: RunSummary, event: EventOf<'epochEvaluated'>): void {
  const { epoch, stage, validation, retention = null } = event;
  const trained = run.trained.get(epoch);
  if (trained) run.trained.set(epoch, { ...trained, validation, retention });
  run.validated.set(epoch, { epoch, stage, validation });
  if (!event.best) return;
  const { step = 0, loss = 0 } = run.latest.epochTrained ?? {};
  run.bests.push({ step, loss, epoch, validation });
  setBest(run, stage, { epoch, validation });
}

function setBest(run: RunSummary, index: number, best: StageSummary['best']): void {
  run.stages = run.stages.map((stage) => (stage.index === index ? { ...stage, best } : stage));
}

type Trained = EventOf<'epochTrained'>;

/** The metrics of an epoch before its validation. */
export function trainedEpoch(
  event: Pick<Trained, (keyof EpochMetrics & keyof Trained) | 'secondsByPart'>,
): EpochMetrics {
  const { epoch, stage, loss, accuracy, learningRate, seconds, secondsByPart, reducedBytes } = event;
  return {
    epoch,
    stage,
    loss,
    ...(accuracy !== undefined && { accuracy }),
    learningRate,
    seconds,
    parts: secondsByPart ?? null,
    reducedBytes: reducedBytes ?? null,
    validation: null,
    retention: null,
  };
}
