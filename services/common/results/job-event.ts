// The job's events as they come over the wire: each is one JSON object, as in OUT/events.jsonl.

import type { EngineClass__Output } from '@thaw/proto/gen/thaw/v1/EngineClass.ts';
import type { ClassSizes } from '../data/class-counts.ts';
import { ThawError } from '../errors/thaw-error.ts';
import type {
  BadSamples,
  ClassifierMetrics,
  Metrics,
  RankedBlock,
  Retention,
  RolledBack,
  StepParts,
} from './figures.ts';
import type { JobFailure } from './phase.ts';

export type JobEvent = LogEntry & {
  readonly id: string;
  readonly sequence: number;
  /** When it happened, in ISO 8601. */
  readonly at: string;
};

export interface EventLine {
  /** The event's JSON as it came. */
  readonly text: string;
  readonly event: JobEvent;
}

/**
 * The events of an update after number `after`. A watch that is opened again begins with all of them. Throws
 * ProtocolViolation.
 */
export function newEvents(lines: readonly string[], after: number): EventLine[] {
  return lines.map((text) => ({ text, event: parsed(text) })).filter(({ event }) => event.sequence > after);
}

const shownCharactersMax = 200;

function parsed(text: string): JobEvent {
  try {
    const value = JSON.parse(text) as Partial<JobEvent> | null;
    if (typeof value?.kind === 'string' && Number.isInteger(value.sequence)) return value as JobEvent;
  } catch {
    // The error below says it, for all that is no event.
  }
  const found = text.slice(0, shownCharactersMax);
  throw new ThawError(
    'ProtocolViolation',
    `found the job event ${found}; expected a JSON object with kind and sequence`,
  );
}

export type LogEntry =
  | {
      readonly kind: 'jobStarted';
      readonly uid: string;
      readonly name: string;
      readonly jobDigest: string;
      readonly trainers: number;
      readonly shards: number;
      readonly stages: readonly string[];
      /** The sizes of the classes; absent in events of earlier versions. */
      readonly classes?: ClassSizes;
      /** Sentences about what the user must not overlook. */
      readonly warnings?: readonly string[];
    }
  | {
      readonly kind: 'jobResumed';
      readonly term: number;
      readonly trainers: number;
      /** Steps that were done before the stop and are done again; counted up to the last second before it. */
      readonly stepsRedone: number;
      /** Stages that were entered before the stop, the current one last. */
      readonly stages: readonly ResumedStage[];
      readonly stagesTotal: number;
      /** The place after which training goes on. */
      readonly stage: number;
      readonly epoch: number;
      readonly epochInStage: number;
      readonly step: number;
      /** Why newer snapshots cannot be used, in a sentence each. */
      readonly damaged?: readonly string[];
    }
  /** Another coordinator took over, because the one before had ended or stood still. Trainers go on. */
  | { readonly kind: 'coordinatorReplaced'; readonly term: number }
  | { readonly kind: 'trainerJoined'; readonly trainer: string; readonly incarnation: string; readonly pid: number }
  | {
      readonly kind: 'trainerReady';
      readonly trainer: string;
      readonly engineClass: EngineClass__Output;
      readonly probeDigest: string;
      /** Set for one that joined while others train, where the job names no place to share features. */
      readonly computesApart?: true;
    }
  /** A trainer has gone without a word, or with an error of its own. */
  | { readonly kind: 'trainerLost'; readonly trainer: string; readonly pid: number; readonly reason: string }
  /** A trainer has left, because it was asked to leave or is not wanted any more. */
  | { readonly kind: 'trainerLeft'; readonly trainer: string; readonly pid: number; readonly reason: string }
  | { readonly kind: 'trainersScaled'; readonly from: number; readonly to: number }
  /** Too few trainers are left; training goes on by itself as soon as there are enough. */
  | { readonly kind: 'trainingPaused'; readonly reason: string; readonly step: number }
  /** The trainers are let go; training goes on from this step when somebody resumes the job. */
  | { readonly kind: 'jobSuspended'; readonly reason: string; readonly step: number }
  | { readonly kind: 'jobUnsuspended'; readonly trainers: number; readonly step: number }
  /** A trainer has asked to leave, and trains until the others go on without it. */
  | { readonly kind: 'trainerLeaving'; readonly trainer: string; readonly pid: number; readonly reason: string }
  | { readonly kind: 'trainerRefused'; readonly trainer: string; readonly code: string; readonly message: string }
  | {
      readonly kind: 'generationStarted';
      readonly generation: number;
      readonly trainers: readonly string[];
      readonly shardOwners: readonly number[];
      readonly firstStep: number;
      readonly reason: string;
    }
  /** The source was tested before any training, as language models are: they can do their task from the start. */
  | { readonly kind: 'sourceTested'; readonly test: Metrics }
  /** The model that a job that repeats has served so far was tested on this run's test set. */
  | { readonly kind: 'servedTested'; readonly run: string; readonly test: Metrics }
  | { readonly kind: 'oldTaskMeasured'; readonly oldTask: ClassifierMetrics }
  | {
      readonly kind: 'stageStarted';
      readonly stage: number;
      readonly name: string;
      readonly epochsMax: number;
      readonly stepsMax: number;
      /** The validation metric that decides which epoch is best; absent in events of earlier versions. */
      readonly metric?: string;
    }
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
      /** Why the stage was undone; absent for one that was not. */
      readonly rolledBack?: RolledBack;
    }
  /** The stage goes on after epochs that were trained before, when it was to be shorter; comes after `stageStarted`. */
  | {
      readonly kind: 'stageContinued';
      readonly stage: number;
      /** Name and uid of the job that has trained these epochs. */
      readonly job: string;
      readonly uid: string;
      /** When they were trained, in ISO 8601. */
      readonly trainedAt: string;
      readonly epochs: number;
      /** Job-global number of the last of them. */
      readonly lastEpoch: number;
      readonly steps: number;
      readonly bestEpoch: number;
      /** Validation metrics of the best epoch. */
      readonly validation: Metrics | null;
      readonly seconds: number;
    }
  | {
      readonly kind: 'epochTrained';
      readonly stage: number;
      readonly epoch: number;
      readonly step: number;
      readonly loss: number;
      /** Share of right answers; absent where answers are neither right nor wrong. */
      readonly accuracy?: number;
      readonly learningRate: number;
      readonly seconds: number;
      readonly secondsByPart: StepParts;
      readonly reducedBytes: number;
    }
  | {
      readonly kind: 'epochEvaluated';
      readonly stage: number;
      readonly epoch: number;
      readonly validation: Metrics;
      readonly best: boolean;
      /** How well the previous task is still done; absent without retention. */
      readonly retention?: Retention;
    }
  | {
      readonly kind: 'stateStored';
      readonly stage: number;
      readonly epoch: number;
      readonly digest: string;
      readonly bytes: number;
      readonly best: boolean;
    }
  | {
      readonly kind: 'snapshotStored';
      readonly stage: number;
      readonly epoch: number;
      readonly step: number;
      readonly digest: string;
      /** Size of the state that the snapshot names. */
      readonly bytes: number;
      /** How long training stood still for the snapshot. */
      readonly pauseSeconds: number;
    }
  | {
      readonly kind: 'stageEnded';
      readonly stage: number;
      readonly name: string;
      readonly reason: string;
      readonly bestEpoch: number;
      readonly bestValue: number;
      readonly seconds: number;
      /** Why the stage was undone; absent for one that was not. `bestEpoch` is the best that the stage itself had. */
      readonly rolledBack?: RolledBack;
    }
  | {
      readonly kind: 'blocksRanked';
      /** The stage whose best weights the result has. */
      readonly stage: number;
      readonly samples: number;
      /** Blocks in the order in which they thaw. */
      readonly blocks: readonly RankedBlock[];
    }
  | {
      readonly kind: 'badSamples';
      readonly samples: BadSamples['listed'];
      /** How many samples there are beside those that are listed. */
      readonly more?: number;
    }
  | { readonly kind: 'calibrated'; readonly temperature: number; readonly samples: number }
  | { readonly kind: 'tested'; readonly test: Metrics; readonly epoch: number }
  | { readonly kind: 'jobSucceeded'; readonly weightsDigest: string; readonly steps: number }
  | ({ readonly kind: 'jobFailed' } & JobFailure)
  | { readonly kind: 'jobCancelled'; readonly reason: string };

export interface ResumedStage {
  readonly stage: number;
  readonly name: string;
  /** Job-global number of the stage's first epoch. */
  readonly firstEpoch: number;
  readonly best: { readonly epoch: number; readonly validation: Metrics } | null;
  readonly metric?: string;
}
