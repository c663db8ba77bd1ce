// The events that the core receives and the effects that it requests. The runtime translates sockets, files and timers
// into events, and effects into messages.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import type { BestStored__Output } from '@thaw/proto/gen/thaw/v1/BestStored.ts';
import type { CheckpointTaken__Output } from '@thaw/proto/gen/thaw/v1/CheckpointTaken.ts';
import type { Extracted__Output } from '@thaw/proto/gen/thaw/v1/Extracted.ts';
import type { Failure__Output } from '@thaw/proto/gen/thaw/v1/Failure.ts';
import type { Hello__Output } from '@thaw/proto/gen/thaw/v1/Hello.ts';
import type { Ready__Output } from '@thaw/proto/gen/thaw/v1/Ready.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { SlowExchange__Output } from '@thaw/proto/gen/thaw/v1/SlowExchange.ts';
import type { Checkpoint, GroupSize, JobState, RestorePoint, SeenBadSamples, StageResult } from './state.ts';

export type CoreEvent =
  /** The coordinator has taken the job under its own term. */
  | { readonly kind: 'started' }
  /** Replaces `started` for an unfinished job that has run before. */
  | {
      readonly kind: 'restored';
      /** The plan as prepared again: the same job, perhaps with another number of trainers. */
      readonly plan: JobPlan;
      readonly runToken: string;
      /**
       * True if the same coordinator process continues, so the waiting trainers and the requested count are unchanged.
       */
      readonly isSameProcess: boolean;
      /** The newest intact checkpoint; null when the job starts from the beginning. */
      readonly checkpoint: Checkpoint | null;
      /** The checkpoint's own restore point, followed by older ones. */
      readonly restorePoints: readonly RestorePoint[];
      readonly badSamples: SeenBadSamples;
      /** Why newer restore points cannot be used, one sentence each. */
      readonly damaged: readonly string[];
    }
  /** Replaces `started` after a coordinator failover during which the trainers kept running. */
  | { readonly kind: 'tookOver' }
  /** The user requests another number of trainers, which `scaleProblem` validates. */
  | { readonly kind: 'scale'; readonly replicas: number }
  | { readonly kind: 'hello'; readonly hello: Hello__Output }
  | { readonly kind: 'ready'; readonly from: string; readonly ready: Ready__Output }
  | { readonly kind: 'report'; readonly from: string; readonly report: Report__Output }
  | { readonly kind: 'extracted'; readonly from: string; readonly extracted: Extracted__Output }
  /** The heartbeats show that a stage is faster on another number of the ready trainers. */
  | { readonly kind: 'groupMeasured'; readonly size: GroupSize }
  /** The heartbeats show that members differ in speed. See `Member.slowdown`; the keys are incarnations. */
  | { readonly kind: 'speedsMeasured'; readonly slowdowns: Readonly<Record<string, number>> }
  /** Unreadable samples, each reported once: the runtime drops repetitions. */
  | { readonly kind: 'badSamples'; readonly from: string; readonly samples: BadSamples__Output['samples'] }
  /** Counted samples have become readable, or unreadable again. `samples` lists all that were ever unreadable. */
  | { readonly kind: 'badSamplesChanged'; readonly samples: SeenBadSamples; readonly haveRecovered: boolean }
  /** Cached results of the job's first stages, in order, with their unreadable samples that are not counted yet. */
  | {
      readonly kind: 'stagesFound';
      readonly results: readonly StageResult[];
      /** A cached run of the next stage with fewer epochs, if any. */
      readonly shorter?: StageResult;
      readonly badSamples: BadSamples__Output['samples'];
    }
  /** The interval between two checkpoints has passed. */
  | { readonly kind: 'checkpointDue' }
  | { readonly kind: 'checkpointTaken'; readonly from: string; readonly taken: CheckpointTaken__Output }
  | { readonly kind: 'bestStored'; readonly stored: BestStored__Output }
  /** The file of `storeCheckpoint` is stored under this digest. */
  | { readonly kind: 'checkpointStored'; readonly digest: Digest; readonly checkpoint: Checkpoint }
  /** The heartbeats show that the exchange takes most of a step. */
  | { readonly kind: 'slowExchange'; readonly found: SlowExchange__Output }
  /** Some trainer has applied this step. */
  | { readonly kind: 'reached'; readonly step: number }
  /** `isReplaced` is set on a cluster, which replaces a trainer that has failed. */
  | {
      readonly kind: 'failure';
      readonly from: string;
      readonly failure: Failure__Output;
      readonly isReplaced?: boolean;
    }
  | { readonly kind: 'compileChecked'; readonly from: string; readonly choice: CompileChoice }
  /** A fallback to a slower compile mode has waited this much longer for a second check. */
  | { readonly kind: 'fallbackWaited'; readonly seconds: number }
  | { readonly kind: 'cacheProblem'; readonly from: string; readonly message: string }
  /** A trainer asks to leave; it follows directives until it is released. */
  | { readonly kind: 'leaving'; readonly from: string; readonly reason: string }
  | { readonly kind: 'goodbye'; readonly from: string; readonly reason: string }
  /** The launcher has seen a trainer's process end. */
  | { readonly kind: 'exited'; readonly name: string; readonly pid: number; readonly reason: string }
  /**
   * A trainer is lost: its stream was closed for too long, or its heartbeats stopped. If it returns, it counts as new.
   */
  | { readonly kind: 'lost'; readonly from: string; readonly reason: string }
  /** Graceful shutdown, with a checkpoint if anything was trained since the last one. */
  | { readonly kind: 'stop'; readonly reason: string }
  /** Save a checkpoint and release the trainers until `resume`. */
  | { readonly kind: 'suspend'; readonly reason: string }
  | { readonly kind: 'resume' }
  | { readonly kind: 'cancel'; readonly reason: string }
  /** The coordinator itself has failed, for example because the broker is gone or the disk is full. */
  | { readonly kind: 'broken'; readonly code: ErrorCode; readonly message: string }
  | { readonly kind: 'exported'; readonly weightsDigest: string }
  /** The stream holds every outbox entry up to this sequence. */
  | { readonly kind: 'published'; readonly sequence: number };

export type Effect =
  | { readonly kind: 'welcome'; readonly to: string }
  | { readonly kind: 'refuse'; readonly to: string; readonly code: ErrorCode; readonly message: string }
  /** Direct a former member to leave, under this revision. */
  | { readonly kind: 'release'; readonly to: string; readonly revision: number; readonly reason: string }
  /** Close the trainer's stream, should it still be open. */
  | { readonly kind: 'disconnect'; readonly to: string }
  /** Read the newest checkpoint, because no trainer holds the state. Results in `restored`. */
  | { readonly kind: 'takeUp' }
  /** Send the current directive. The runtime resends it until it is acknowledged. */
  | { readonly kind: 'direct'; readonly to: readonly string[] }
  /** Send the open sync point. The runtime resends it until it is carried out. */
  | { readonly kind: 'syncPoint'; readonly to: readonly string[] }
  /** Send these trainers their chunks. The runtime repeats that until the pass is over. */
  | { readonly kind: 'assignChunks'; readonly to: readonly string[] }
  /** Store the checkpoint's file. Results in `checkpointStored`. */
  | { readonly kind: 'storeCheckpoint'; readonly checkpoint: Checkpoint }
  /** Look up this job's stages in the cache. Results in `stagesFound`. */
  | { readonly kind: 'findStages' }
  /** Write a finished stage to the stage cache. */
  | { readonly kind: 'keepStage'; readonly result: StageResult }
  | { readonly kind: 'export' }
  /** Delete a stored state that nothing refers to. */
  | { readonly kind: 'discard'; readonly digest: string }
  /** Another coordinator has taken the job: exit without touching anything. */
  | { readonly kind: 'superseded'; readonly term: number }
  /** The job has ended: close the sessions and exit. */
  | { readonly kind: 'ended' };

export interface Decision {
  readonly state: JobState;
  readonly effects: readonly Effect[];
}

/** Chains two decisions. The effects of both run once the final state is stored. */
export function followedBy(decision: Decision, next: (state: JobState) => Decision): Decision {
  const { state, effects } = next(decision.state);
  return { state, effects: [...decision.effects, ...effects] };
}
