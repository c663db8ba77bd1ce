// The inputs of the training loop, and what it learns from a round.

import { stageOwners } from '@thaw/common/data/shards.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import type { Round } from '@thaw/schedule/rounds.ts';
import type { Upcoming } from '../cache/read-ahead.ts';
import type { Checkpoints, StepDone } from '../checkpoints/checkpoints.ts';
import type { Collective, Generation, StepResult } from '../collective/collective.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { TrainingStage } from '../stage/training-stage.ts';
import type { Applied } from '../state/update-rule.ts';
import type { EpochBatches } from './epoch-batches.ts';
import type { StepGradients } from './step-gradients.ts';

export interface Membership {
  readonly generation: Generation;
  /** This member's index in the generation. */
  readonly rank: number;
  /** The revision of the directive. */
  readonly revision: number;
}

/** One member's part in a directive to train. */
export interface Assignment extends Membership {
  readonly directive: Train__Output;
}

interface Owner extends Pick<Membership, 'generation' | 'rank'> {
  readonly runtime?: { readonly stage: Pick<TrainingStage['stage'], 'shards'> };
}

/** A member's shards in the stage of `runtime`, which may be none. Without a stage, they are shards of the job. */
export function ownedShards({ generation, rank, runtime }: Owner): number[] {
  const owners = stageOwners(generation.shardOwners, runtime?.stage.shards);
  return [...owners.keys()].filter((shard) => owners[shard] === rank);
}

export interface EpochData {
  /** Computes the features that the epoch will read and the cache lacks. */
  fill(): Promise<void>;
  batchesOf(shards: readonly number[]): EpochBatches;
  /** The samples that this member is likely to read after the directed steps. */
  readonly afterEpoch?: Upcoming;
}

export interface EpochWork extends Assignment {
  readonly term: number;
  readonly runtime: TrainingStage;
  readonly data: EpochData;
  readonly collective: Pick<Collective, 'exchange'>;
  readonly gradients: StepGradients;
  readonly link: Pick<CommsLink, 'board' | 'check' | 'interruptible' | 'observe'>;
  readonly checkpoints: Pick<Checkpoints, 'newestSyncPoint' | 'afterStep' | 'isHaltAgreed'>;
  readonly log: Pick<Logger, 'debug'>;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Yields to the event loop. */
  readonly turn: () => Promise<void>;
  /** Called after each round with the step that the state has reached, and the sums of its epoch. */
  readonly applied: (step: number, sums: StepDone['sums']) => void;
}

/** A round that has been all-reduced and applied. All fields but `samples` and the bytes are equal on every member. */
export interface RoundOutcome {
  readonly round: Round;
  readonly reduced: Pick<StepResult, 'count' | 'loss' | 'bytes' | 'acknowledgedSyncPoint'>;
  /** The round's metric sums by name, such as the number of correct predictions. Null if its sums must not count. */
  readonly metrics: Readonly<Record<string, number>> | null;
  /** The learning rate of the last step. */
  readonly learningRate: number;
  /** Means over the steps that were applied; null if there were none. */
  readonly applied: Omit<Applied, 'learningRate'> | null;
  readonly stepsSkipped: number;
  /** The skipped steps that had NaN or infinity. */
  readonly stepsNonFinite: number;
  /** Samples that this member has computed. */
  readonly samples: number;
}
