// Repeats the current directive to every member until it is acknowledged, and the open sync point until it is carried out:
// once a second, and whenever the core asks. Acknowledgments are not stored; after a restart everything is simply sent
// again.

import { syncPointMessage } from '../core/checkpoints/checkpoints.ts';
import { chunksFor, directedMembers, directiveFor, revisionsToSend } from '../core/membership/directive.ts';
import type { JobState } from '../core/state/state.ts';
import type { Sessions } from './ports.ts';
import type { SeenSamples } from './seen-samples.ts';

export interface Directives {
  send(state: JobState, to: string): void;
  sendSyncPoint(state: JobState, to: string): void;
  sendChunks(state: JobState, to: string): void;
  /** Sends a final directive to a former member. */
  release(to: string, finish: Released): void;
  acknowledged(from: string, revision: number): void;
  /** Sends the current directive again to members that have not acknowledged it. */
  resend(state: JobState): void;
  readonly resent: number;
}

export interface Released {
  readonly term: number;
  readonly revision: number;
  readonly reason: string;
}

export function createDirectives(sessions: Sessions, skippedSamples?: SeenSamples['skipped']): Directives {
  const revisions = new Map<string, number>();
  let resent = 0;
  const send = (state: JobState, to: string): void => {
    // The trainer may have ceased to be a member since this message was decided.
    const directive = directiveFor(state, to);
    if (!directive) return;
    const skipped = skippedSamples?.();
    sessions.send(to, { directive: skipped ? { ...directive, skipped } : directive });
    sendSyncPoint(state, to);
  };
  const sendSyncPoint = (state: JobState, to: string): void => {
    const syncPoint = syncPointMessage(state);
    if (syncPoint && directedMembers(state).includes(to)) sessions.send(to, { syncPoint });
  };
  const sendChunks = (state: JobState, to: string): void => {
    const chunks = chunksFor(state, to);
    if (chunks) sessions.send(to, { chunks });
  };
  return {
    send,
    sendChunks,
    sendSyncPoint,
    release(to, { term, revision, reason }) {
      sessions.send(to, { directive: { term, revision, finish: { outcome: 'Released', reason } } });
    },
    acknowledged(from, revision) {
      revisions.set(from, Math.max(revisions.get(from) ?? 0, revision));
    },
    resend(state) {
      for (const [incarnation, currentRevision] of revisionsToSend(state)) {
        if ((revisions.get(incarnation) ?? 0) >= currentRevision) {
          sendSyncPoint(state, incarnation);
          sendChunks(state, incarnation);
          continue;
        }
        resent += 1;
        send(state, incarnation);
      }
    },
    get resent() {
      return resent;
    },
  };
}
