// Interfaces for the runtime's I/O. The implementations are in adapters/, and tests provide fakes.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { SamplePosition } from '@thaw/common/data/sample-file.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import type { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import type { RunEstimates } from '@thaw/job/job-plan.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import type { CoordinatorMessage } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type {
  Checkpoint,
  JobState,
  OutboxEvent,
  RestorePoint,
  SeenBadSamples,
  StageResult,
} from '../core/state/state.ts';
import type { LostClassCheck } from './lost-class-check.ts';
import type { PreprocessorPool } from './preprocessor-pool.ts';

/** Stores the job's state in one JetStream KV entry, by compare-and-set. */
export interface StateStore {
  /** Throws TermSuperseded if another coordinator has written, and BrokerLost on timeout. */
  save(state: JobState): Promise<void>;
}

export interface EventStream {
  /** Resolves when the stream holds the event; one that it holds already is not added again. */
  append(event: OutboxEvent): Promise<void>;
  /** Writes the event to OUT/events.jsonl only, idempotently. Records the end of a job whose stream is gone. */
  project(event: OutboxEvent): Promise<void>;
}

/** Open control streams by trainer incarnation. Sending to a trainer that is gone does nothing. */
export interface Sessions {
  send(to: string, message: CoordinatorMessage): void;
  /** Sends the reason for a refusal and closes the stream. */
  refuse(to: string, code: ErrorCode, message: string): void;
  /** Closes a stream without a message; a trainer that still lives will connect again. */
  disconnect(to: string): void;
  /** Number of open streams. */
  open(): number;
  closeAll(): void;
}

export interface ResultExporter {
  /** Writes OUT/model, the labels, the report and the model card. Returns the digest of the final weights. */
  export(state: JobState, badSamples?: SeenBadSamples): Promise<{ readonly weightsDigest: string }>;
}

/** The stage cache, shared by all jobs. Failures are logged, never thrown. */
export interface StageCache {
  /** Returns the job's leading cached stages in order, after copying the required states into the job's blob store. */
  find(keys: StageKeys): Promise<FoundStages>;
  /** Stores the result of a stage. `badSamples`: all unreadable samples that the job has encountered so far. */
  keep(result: StageResult, badSamples: BadSamples__Output['samples']): Promise<void>;
}

/** The keys to look for after the stages that were found so far; null if there is none. */
export interface StageKeys {
  /** The key of the next stage. */
  next(found: readonly StageResult[]): string | null;
  /** The key of the next stage's epochs, under which a shorter run of that stage is also cached. */
  nextEpochs(found: readonly StageResult[]): string | null;
}

export interface CheckpointStore {
  /**
   * Stores a checkpoint. Resolves once its file is on disk and the state that it refers to was read back. Throws
   * StorageFailed or BlobCorrupt.
   */
  keep(checkpoint: Checkpoint, badSamples: SeenBadSamples): Promise<Digest>;
}

/** The newest intact restore point, and what was read from it. */
export interface LoadedCheckpoint {
  /** The checkpoint to resume from, or null. */
  readonly checkpoint: Checkpoint | null;
  readonly restorePoints: readonly RestorePoint[];
  /** All unreadable samples that were encountered up to the checkpoint. */
  readonly badSamples: SeenBadSamples;
  /** Why newer restore points cannot be used, one sentence each. */
  readonly damaged: readonly string[];
}

export interface FoundStages {
  readonly results: readonly StageResult[];
  /** A cached run of the next stage with fewer epochs, if any. */
  readonly shorter?: StageResult;
  /** Unreadable samples that were encountered up to the end of the last stage. */
  readonly badSamples: BadSamples__Output['samples'];
}

export interface CoordinatorPorts {
  readonly clock: Clock;
  /** When this process started, on the monotonic clock. The default is the time of the coordinator's creation. */
  readonly startedAt?: number;
  readonly log: Logger;
  /** Shows a warning to the user. */
  readonly warn?: ((message: string) => void) | undefined;
  /** The state of this process's requests to a bucket. */
  readonly ownRequests?: Pick<RetryDeadline, 'problem'> | undefined;
  /** Whether a sample's object can be read now. Absent for a local dataset. */
  readonly isReadable?: ((sample: SamplePosition) => Promise<boolean>) | undefined;
  /** Absent if the job reads no samples. */
  readonly lostClass?: LostClassCheck | undefined;
  readonly store: StateStore;
  readonly stream: EventStream;
  readonly sessions: Sessions;
  readonly exporter: ResultExporter;
  /** Estimates the job with the model that its head search has chosen. */
  replan(head: HeadCandidate): RunEstimates;
  /** Removes the exported files. */
  withdraw(): Promise<void>;
  /** The stage cache. */
  readonly stages: StageCache;
  readonly checkpoints: CheckpointStore;
  /** Returns a function that deletes an unreferenced state, unless the state has been stored again in the meantime. */
  discard(digest: string): () => Promise<void>;
  /** Loads the checkpoint to resume from when no trainer holds the state, and deletes all unneeded blobs. */
  loadCheckpoint(state: JobState): Promise<LoadedCheckpoint>;
  readonly natsUrl: string;
  /** Absent unless preprocessing pods make the job's compact copies. */
  readonly preprocessors?: PreprocessorPool | undefined;
  /** Number of trainer slots on this machine. Absent if only the job limits the number of trainers. */
  readonly trainerSlots?: number | undefined;
  /** True if this process is restarted when it exits. It then exits on losing the broker instead of failing the job. */
  readonly isReplaced?: boolean;
}
