// The trainers in the job's durable state.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { EngineClass__Output } from '@thaw/proto/gen/thaw/v1/EngineClass.ts';

export interface JobEngine {
  readonly engineClass: EngineClass__Output;
  readonly probeDigest: string;
  /** Digest of the determinism check for each stage. */
  readonly stageProbeDigests: readonly string[];
  /** Digest of the check of the math functions and sample decoders. */
  readonly runtimeDigest: string;
  /** The last release whose trainers had these results. */
  readonly release: string;
  /** Identifies the samples of the checks that were unavailable. Digests are comparable only if these are the same. */
  readonly uncheckedSamples?: string;
}

export interface Member {
  /** The random ID of the trainer's process. A restarted trainer has a new one. */
  readonly incarnation: string;
  readonly name: string;
  readonly pid: number;
  readonly ready: boolean;
  readonly metricsPort: number;
  /** True for an extra trainer that does not count toward the desired number. */
  readonly isGuest: boolean;
  /** The trainer's node, if it has reported one. */
  readonly node?: string;
  /** The result of the trainer's compilation check, until the job has chosen its mode. */
  readonly checked?: CompileChoice;
  /** Why the trainer has asked to leave; absent while it stays. */
  readonly leaving?: string;
  /** The trainer's time per shard as a multiple of a typical trainer's; absent if it is about 1. */
  readonly slowdown?: number;
}

export interface Generation {
  readonly number: number;
  readonly members: readonly Pick<Member, 'incarnation' | 'name' | 'node'>[];
  /** The owner of each shard, as an index into `members`. */
  readonly shardOwners: readonly number[];
  readonly firstStep: number;
}

/** An error for which a trainer was removed. */
export interface NodeFault {
  readonly incarnation: string;
  readonly trainer: string;
  readonly node: string;
  readonly code: ErrorCode;
  readonly message: string;
  /** The same for faults between which the job has not advanced. */
  readonly position: string;
  /** The step of the job's newest checkpoint at that time. */
  readonly checkpointStep: number;
  /** The node's trainers that have had this error in this position. */
  readonly failedTrainers: readonly string[];
}
