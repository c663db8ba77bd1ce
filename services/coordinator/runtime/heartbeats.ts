// The last heartbeat of each trainer. They are never stored.

import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobState } from '../core/state/state.ts';

export interface Heartbeats {
  observe(from: string, heartbeat: Heartbeat__Output): void;
  /** The trainer's last heartbeat; null before its first one. */
  of(incarnation: string): Heartbeat__Output | null;
  /** The heartbeats of all members that train, or of all trainers while there is no directive. */
  training(state: JobState): Heartbeat__Output[];
}

export function createHeartbeats(): Heartbeats {
  const last = new Map<string, Heartbeat__Output>();
  return {
    observe: (from, heartbeat) => void last.set(from, heartbeat),
    of: (incarnation) => last.get(incarnation) ?? null,
    training({ generation, members, directive }) {
      const training = directive === null ? members : (generation?.members ?? members);
      return training.flatMap(({ incarnation }) => last.get(incarnation) ?? []);
    },
  };
}
