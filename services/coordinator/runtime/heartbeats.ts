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

const unknownTimes = { stepSeconds: 0, ownSeconds: 0, exchangeSeconds: 0, samplesPerSecond: 0 };

export function createHeartbeats(): Heartbeats {
  const last = new Map<string, Heartbeat__Output>();
  return {
    observe: (from, heartbeat) => void last.set(from, heartbeat),
    of: (incarnation) => last.get(incarnation) ?? null,
    training({ generation, members, directive }) {
      const training = directive === null ? members : (generation?.members ?? members);
      const beats = training.flatMap(({ incarnation }) => last.get(incarnation) ?? []);
      const firstStep = directive?.work.kind === 'train' ? directive.work.train.stageFirstStep : 0;
      // Until its first step of a stage ends, a trainer repeats the times of the stage before.
      return beats.map((beat) => (beat.step < firstStep ? { ...beat, ...unknownTimes } : beat));
    },
  };
}
