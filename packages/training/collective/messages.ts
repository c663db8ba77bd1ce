// Messages between the compute thread and the comms thread about an exchange. They are small, because vectors stay in
// shared memory. `opening` counts the calls to open(), so that stale messages can be dropped.

import type { Announcement } from '@thaw/common/wire/frames/announcement.ts';
import type { OpenOptions } from './collective.ts';
import type { Outcome } from './core/outcome.ts';
import type { SharedMemory } from './shared-buffers.ts';

/** The arguments of one call to open(), which starts a collective for one generation and stage. */
export interface Opening extends Required<Omit<OpenOptions, 'sender'>> {
  readonly opening: number;
  /** The member that broadcasts; null for an all-reduce. */
  readonly sender: number | null;
  readonly memory: SharedMemory;
}

export type ToServer =
  | { readonly kind: 'open'; readonly opening: Opening }
  | {
      readonly kind: 'begin';
      readonly opening: number;
      readonly step: number;
      readonly announcement: Announcement;
      /** Indices of the shared vectors that hold the gradients, or of the one that holds a broadcast's data. */
      readonly gradients: readonly number[];
      /** The shard of each gradient. */
      readonly shards: readonly number[];
      /** Set if the compute thread writes the step's parts itself, in these pieces, when it receives `scaled`. */
      readonly pieceEnds?: readonly number[];
    }
  /** The first `pieces` pieces of the order in `scaled` are written. */
  | { readonly kind: 'written'; readonly opening: number; readonly step: number; readonly pieces: number }
  | { readonly kind: 'close' };

/** The messages about a step, which the open exchange handles. */
export type StepMessage = Exclude<ToServer, { kind: 'open' | 'close' }>;

export type FromServer =
  /** The collective is open. `machine` is the machine ID in this member's announcements. */
  | { readonly kind: 'opened'; readonly opening: number; readonly machine: bigint }
  | {
      readonly kind: 'scaled';
      readonly opening: number;
      readonly step: number;
      readonly exponents: Int32Array;
      /** The pieces, in the order in which they are sent. */
      readonly order: readonly number[];
    }
  /** A piece's sums are complete. */
  | { readonly kind: 'reduced'; readonly opening: number; readonly step: number; readonly piece: number }
  | {
      readonly kind: 'done';
      readonly opening: number;
      readonly outcome: Outcome;
      readonly seconds: { readonly announce: number; readonly reduce: number };
      readonly bytes: { readonly sent: number; readonly received: number };
    }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
  | { readonly kind: 'closed' };
