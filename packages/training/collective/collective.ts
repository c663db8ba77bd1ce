// The all-reduce interface of the training loop. Each member contributes float gradients for its shards, and all
// members receive identical int32 sums. docs/collective.md describes the protocol.
// A step goes through client.ts on the compute thread, then server.ts, open-exchange.ts and core/exchange.ts on the
// communication thread.

import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { Outcome } from './core/outcome.ts';
import type { SumBits } from './core/scale.ts';
import type { VectorSize } from './shared-buffers.ts';

export interface Generation {
  readonly number: number;
  /** Members sorted by incarnation; a member's index is its `source` in frames. */
  readonly members: readonly Member[];
  /** Index of the member that computes each shard. */
  readonly shardOwners: readonly number[];
  readonly firstStep: number;
}

export interface Member {
  /** Identifies one process lifetime: 64 random bits in hex, generated at startup. */
  readonly incarnation: string;
  readonly name: string;
  /** The member's node, if it has reported one. */
  readonly node?: string | undefined;
}

export interface Collective {
  /**
   * Opens the collective for a generation and a stage: subscribes to their subjects, and sizes the buffers for the
   * layout.
   */
  open(options: OpenOptions): Promise<void>;
  /**
   * Allocates and pre-faults memory for vectors of `size` and for `gradients` gradients, because the first access is
   * slow. The next open() reuses this memory if it is large enough.
   */
  reserve(size: VectorSize, gradients: number): void;
  /** Returns a zero-copy gradient buffer. `number` counts from 0 and is less than the job's shard count. */
  gradientAt(number: number): Float32Array;
  /** All-reduces this member's contribution. Resolves with the complete sums, which are identical on every member. */
  exchange(local: StepContribution): Promise<StepResult>;
  /**
   * Copies the sender's 32-bit words unchanged to every member: `words` is read on the sender and written on all
   * others. The collective must be open with a `sender`; steps count from 1.
   */
  broadcast(step: number, words: Int32Array): Promise<void>;
  /** Leaves the generation's subjects; idempotent. */
  close(): Promise<void>;
}

export interface OpenOptions {
  readonly generation: Generation;
  /** Index of the stage in the job; frames of another stage are dropped. */
  readonly stage: number;
  /** This member's index in `generation.members`. */
  readonly rank: number;
  readonly layout: TensorLayout;
  /** Identity of the stage's tensor set, announced and compared: sha256 hex of the names and shapes. */
  readonly tensorSet: string;
  readonly shards: number;
  /** Bit width of the integers in which gradients are summed and sent; 32 by default. */
  readonly bits?: SumBits;
  /** Index of the member that sends, for broadcasts; no gradients are exchanged then. */
  readonly sender?: number;
}

export interface StepContribution {
  readonly step: number;
  /** The highest sync point that this member has acknowledged. */
  readonly acknowledgedSyncPoint: number;
  /** One entry for each shard that this member computes in the step. */
  readonly shards: readonly ShardContribution[];
  /** Replaces the shards' gradients, if the caller sums them itself. */
  readonly summed?: SummedGradients;
}

/** The gradients of all of a member's shards, which the caller quantizes and sums where they are, such as on a GPU. */
export interface SummedGradients {
  /** Each tensor's largest |g| over the individual shards, as a float32 bit pattern. */
  readonly maxima: Uint32Array;
  /** Statistics that are already summed over the shards. They follow those of the shards in the result. */
  readonly statistics: BigInt64Array;
  /** Where each piece of the vector ends. Pieces are sent and received while others are still being copied. */
  readonly pieceEnds: readonly number[];
  /**
   * Writes one piece of the sum of the quantized gradients into the whole vector `parts`, once the members have agreed on
   * the exponents. It is never called on a single member. Returns false if the caller has abandoned the step.
   */
  write(piece: number, exponents: Int32Array, parts: Int32Array): boolean;
  /** Called for some of the pieces whose all-reduced `sums` are complete before the step is. */
  read?(piece: number, sums: Int32Array): void;
}

export interface ShardContribution {
  readonly shard: number;
  /** The shard's gradient, layout.length floats; null: all of them are 0. */
  readonly gradient: Float32Array | null;
  /** How many of the samples have a weight above 0. */
  readonly count: number;
  readonly weight: number;
  readonly loss: number;
  /** Additional integers to sum, if any. Within a step, the length must be the same for every shard. */
  readonly statistics?: BigInt64Array;
}

export interface StepResult extends Outcome {
  /** int32 sums over all shards, in layout order; valid until the next exchange. */
  readonly sums: Int32Array;
  /** Set for a single member with `summed`: its own sum is the result, and `sums` is empty. */
  readonly isLocal?: true;
  readonly seconds: { readonly announce: number; readonly reduce: number };
  readonly bytes: { readonly sent: number; readonly received: number };
}
