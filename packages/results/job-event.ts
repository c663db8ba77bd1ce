// The job's events as they come over the wire: each is one JSON object, as in OUT/events.jsonl.

import type { ClassSizes } from '@thaw/common/data/class-counts.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { Correction } from '@thaw/job/corrections.ts';
import type { EngineClass__Output } from '@thaw/proto/gen/thaw/v1/EngineClass.ts';
import type {
  BadSamples,
  ChosenHead,
  ClassifierMetrics,
  Metrics,
  RankedBlock,
  Retention,
  RolledBack,
  StageRestart,
  StepParts,
} from '@thaw/tasks/evaluation/measurements.ts';
import type { JobFailure } from './phase.ts';

export type JobEvent = LogEntry & {
  readonly id: string;
  readonly sequence: number;
  /** When it happened, in ISO 8601. */
  readonly at: string;
};

export interface EventLine {
  /** The event's raw JSON. */
  readonly text: string;
  readonly event: JobEvent;
}

/** The events with a sequence number above `after`. A reopened watch replays all events. Throws ProtocolViolation. */
export function newEvents(lines: readonly string[], after: number): EventLine[] {
  return lines.map((text) => ({ text, event: parsed(text) })).filter(({ event }) => event.sequence > after);
}

const shownCharactersMax = 200;

function parsed(text: string): JobEvent {
  try {
    const value = JSON.parse(text) as Partial<JobEvent> | null;
    if (typeof value?.kind === 'string' && Number.isInteger(value.sequence)) return value as JobEvent;
  } catch {
    // Reported by the error below.
  }
  const found = text.slice(0, shownCharactersMax);
  throw new ThawError(
    'ProtocolViolation',
    `found the job event ${found}; expected a JSON object with kind and sequence`,
  );
}

export type LogEntry =
  /** The job has started. */
  | {
      readonly kind: 'jobStarted';
      readonly uid: string;
      readonly name: string;
      readonly jobDigest: string;
      readonly trainers: number;
      readonly shards: number;
      readonly stages: readonly string[];
      /** The sizes of the classes, if the log has it. */
      readonly classes?: ClassSizes;
      readonly reading?: DataReading;
      /** A sentence on the time that unfreezing takes, and how to skip it. */
      readonly costNote?: string;
      /** Warnings for the user, one sentence each. */
      readonly warnings?: readonly string[];
    }
  /** A stopped job resumes from its latest intact checkpoint. */
  | {
      readonly kind: 'jobResumed';
      readonly term: number;
      readonly trainers: number;
      /**
       * Steps completed after the checkpoint, which are repeated. Steps in the last second before the stop are not
       * counted.
       */
      readonly stepsRedone: number;
      /** Stages that were entered before the stop, the current one last. */
      readonly stages: readonly ResumedStage[];
      readonly stagesTotal: number;
      /** The position after which training resumes. */
      readonly stage: number;
      readonly epoch: number;
      readonly epochInStage: number;
      readonly step: number;
      /** Why newer checkpoints are unusable, one sentence each. */
      readonly damaged?: readonly string[];
      /** The settings that this resume changes. */
      readonly corrections?: readonly Correction[];
    }
  /** Another coordinator took over because the previous one exited or stalled. Trainers continue. */
  | { readonly kind: 'coordinatorReplaced'; readonly term: number }
  /** A trainer has connected to the coordinator. */
  | { readonly kind: 'trainerJoined'; readonly trainer: string; readonly incarnation: string; readonly pid: number }
  /** A trainer has compared the compiled model with the op-by-op one. All trainers use its `mode`. */
  | ({ readonly kind: 'compileChecked'; readonly trainer: string } & CompileChoice)
  /** A trainer has loaded the model and run the determinism check. */
  | {
      readonly kind: 'trainerReady';
      readonly trainer: string;
      readonly engineClass: EngineClass__Output;
      readonly probeDigest: string;
    }
  /** The run continues from this step on an engine with different results, after an upgrade or on request. */
  | { readonly kind: 'engineChanged'; readonly step: number; readonly reason: string }
  /** The feature cache could not write or read rows. Only the first problem of a stage is logged. */
  | { readonly kind: 'cacheProblem'; readonly trainer: string; readonly message: string }
  /** A trainer disappeared or failed. */
  | ({ readonly kind: 'trainerLost'; readonly trainer: string; readonly pid: number; readonly reason: string } & Judged)
  /** A trainer has left, because it was asked to leave or is no longer needed. */
  | { readonly kind: 'trainerLeft'; readonly trainer: string; readonly pid: number; readonly reason: string }
  /** The requested number of trainers has changed. */
  | { readonly kind: 'trainersScaled'; readonly from: number; readonly to: number }
  /** These trainers wait, because the stage is faster without them. */
  | { readonly kind: 'trainersIdle'; readonly trainers: readonly string[]; readonly reason: string }
  /** Too few trainers remain. Training resumes automatically when there are enough. */
  | { readonly kind: 'trainingPaused'; readonly reason: string; readonly step: number }
  /** The trainers are released. Training continues from this step when the job is resumed. */
  | { readonly kind: 'jobSuspended'; readonly reason: string; readonly step: number }
  /** A suspended job continues. */
  | { readonly kind: 'jobUnsuspended'; readonly trainers: number; readonly step: number }
  /** A trainer has asked to leave, and keeps training until the others can continue without it. */
  | { readonly kind: 'trainerLeaving'; readonly trainer: string; readonly pid: number; readonly reason: string }
  /** The coordinator has rejected a trainer. */
  | { readonly kind: 'trainerRefused'; readonly trainer: string; readonly code: string; readonly message: string }
  /** A new trainer group starts to train. */
  | {
      readonly kind: 'generationStarted';
      readonly generation: number;
      readonly trainers: readonly string[];
      /** The index in `trainers` of each shard's trainer. */
      readonly shardOwners: readonly number[];
      readonly firstStep: number;
      readonly reason: string;
    }
  /** The pretrained model was tested before training. This applies to language models, which need no new head. */
  | { readonly kind: 'sourceTested'; readonly test: Metrics }
  /** A recurring job's currently served model was tested on this run's test set. */
  | { readonly kind: 'servedTested'; readonly run: string; readonly test: Metrics }
  /** The pretrained model was evaluated on its previous task. Only in jobs with retention. */
  | { readonly kind: 'oldTaskMeasured'; readonly oldTask: ClassifierMetrics }
  /** A stage has started. */
  | {
      readonly kind: 'stageStarted';
      readonly stage: number;
      readonly name: string;
      readonly epochsMax: number;
      readonly stepsMax: number;
      /** The validation metric that decides which epoch is best, if the log has it. */
      readonly metric?: string;
      /** The number of training samples. Set for a head stage on a part of the data, and for `full-head`. */
      readonly trainSamples?: number;
    }
  /** A stage was taken from the cache instead of being trained. */
  | {
      readonly kind: 'stageReused';
      readonly stage: number;
      readonly name: string;
      /** Name and uid of the job that has trained the stage. */
      readonly job: string;
      readonly uid: string;
      /** When the stage was trained, in ISO 8601. */
      readonly trainedAt: string;
      readonly epochs: number;
      /** Job-global number of the stage's last epoch. */
      readonly lastEpoch: number;
      readonly steps: number;
      readonly reason: string;
      readonly bestEpoch: number;
      readonly bestValue: number;
      /** Validation metrics of the best epoch. */
      readonly validation: Metrics | null;
      /** Seconds that the stage took when it was trained. */
      readonly seconds: number;
      /** Why the stage was rolled back; absent for one that was not. */
      readonly rolledBack?: RolledBack;
    }
  /** The stage continues from the cached epochs of a shorter run. Follows `stageStarted`. */
  | {
      readonly kind: 'stageContinued';
      readonly stage: number;
      /** Name and uid of the job that has trained these epochs. */
      readonly job: string;
      readonly uid: string;
      /** When these epochs were trained, in ISO 8601. */
      readonly trainedAt: string;
      readonly epochs: number;
      /** Job-global number of the last cached epoch. */
      readonly lastEpoch: number;
      readonly steps: number;
      readonly bestEpoch: number;
      /** Validation metrics of the best epoch. */
      readonly validation: Metrics | null;
      readonly seconds: number;
    }
  /** An epoch's training steps are complete. */
  | {
      readonly kind: 'epochTrained';
      readonly stage: number;
      readonly epoch: number;
      readonly step: number;
      readonly loss: number;
      /** Training accuracy; absent for tasks that have none. */
      readonly accuracy?: number;
      readonly learningRate: number;
      readonly seconds: number;
      readonly secondsByPart: StepParts;
      /** All-reduce bytes sent and received in the epoch, summed over the trainers. */
      readonly reducedBytes: number;
    }
  /** An epoch was evaluated on the validation set. */
  | {
      readonly kind: 'epochEvaluated';
      readonly stage: number;
      readonly epoch: number;
      readonly validation: Metrics;
      readonly best: boolean;
      /** Metrics on the previous task; absent without retention. */
      readonly retention?: Retention;
    }
  /** A stage's initial model was evaluated on the validation set, with the stage's own input. */
  | { readonly kind: 'stageStartEvaluated'; readonly stage: number; readonly validation: Metrics }
  /** A stage starts again from its initial weights, at a lower learning rate. */
  | ({ readonly kind: 'stageRestarted'; readonly stage: number; readonly name: string } & StageRestart)
  /** A fixed subset of the validation set was evaluated within a long epoch. */
  | {
      readonly kind: 'subsetEvaluated';
      readonly stage: number;
      readonly epoch: number;
      readonly step: number;
      readonly validation: Metrics;
      /** The previous stage's metrics on the subset. Absent in the event that measures them. */
      readonly baseline?: Metrics;
    }
  /** The training state at the end of an epoch was stored. */
  | {
      readonly kind: 'stateStored';
      readonly stage: number;
      readonly epoch: number;
      readonly digest: string;
      readonly bytes: number;
      readonly best: boolean;
    }
  /** A checkpoint was stored. */
  | {
      readonly kind: 'snapshotStored';
      readonly stage: number;
      readonly epoch: number;
      readonly step: number;
      readonly digest: string;
      /** Size of the checkpoint's state. */
      readonly bytes: number;
      /** How long training paused for the checkpoint. */
      readonly pauseSeconds: number;
    }
  /** A stage has ended. */
  | {
      readonly kind: 'stageEnded';
      readonly stage: number;
      readonly name: string;
      readonly reason: string;
      readonly bestEpoch: number;
      readonly bestValue: number;
      readonly seconds: number;
      /** Why the stage was rolled back; absent for one that was not. `bestEpoch` is still the stage's own best. */
      readonly rolledBack?: RolledBack;
    }
  /** The backbone's depth and the head's pooling were chosen. */
  | ({ readonly kind: 'headChosen' } & ChosenHead)
  /** An extraction pass of ten seconds or more has ended. No epoch's time includes it. */
  | {
      readonly kind: 'featuresExtracted';
      readonly stage: number;
      readonly seconds: number;
      /** Whether the pass also made most samples' compact copies. */
      readonly madeCopies: boolean;
    }
  /** The chosen depth and pooling have changed the estimated time of unfreezing. */
  | { readonly kind: 'jobReplanned'; readonly costNote: string }
  /** The blocks were ranked for unfreezing. */
  | {
      readonly kind: 'blocksRanked';
      /** The stage whose best weights were used for the ranking. */
      readonly stage: number;
      readonly samples: number;
      /** Blocks in unfreezing order. */
      readonly blocks: readonly RankedBlock[];
    }
  /** Samples could not be read, and are skipped. */
  | {
      readonly kind: 'badSamples';
      readonly samples: BadSamples['listed'];
      /** Number of additional bad samples that are not listed. */
      readonly more?: number;
    }
  /** The gradient all-reduce takes most of a step. Logged once per job. */
  | {
      readonly kind: 'slowExchange';
      readonly stage: number;
      readonly name: string;
      /** The exchange's share of a step. */
      readonly share: number;
      /** The remedies: the stage's localSteps, and a smaller number of trainers. 0 if one does not help. */
      readonly localSteps: number;
      readonly trainers: number;
    }
  /** The calibration temperature was fitted on the validation set. */
  | { readonly kind: 'calibrated'; readonly temperature: number; readonly samples: number }
  /** The selected weights were evaluated on the test set. */
  | { readonly kind: 'tested'; readonly test: Metrics; readonly epoch: number; readonly leaked?: number }
  /** The job has succeeded. */
  | { readonly kind: 'jobSucceeded'; readonly weightsDigest: string; readonly steps: number }
  /** The job has failed. */
  | ({ readonly kind: 'jobFailed' } & JobFailure & Judged)
  /** The job was canceled. */
  | { readonly kind: 'jobCancelled'; readonly reason: string };

interface Judged {
  /** After a trainer's error: why the failure policy lets the job continue or fail. */
  readonly verdict?: string;
}

export interface ResumedStage {
  readonly stage: number;
  readonly name: string;
  /** Job-global number of the stage's first epoch. */
  readonly firstEpoch: number;
  readonly best: { readonly epoch: number; readonly validation: Metrics } | null;
  readonly metric?: string;
}
