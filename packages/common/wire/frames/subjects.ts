// NATS subjects of one exchange: a generation's gradients in one stage, or a state transfer. Subjects contain the job's
// UID, so that jobs with the same name never collide.

import { ThawError } from '../../errors/thaw-error.ts';

export interface GenerationSubjects {
  /** Subject of announcements and sums, which go to every member. */
  readonly everyone: string;
  /** Subject of parts, NACKs and retransmissions, which go to one member. */
  member(index: number): string;
}

export function generationSubjects(uid: string, generation: number, stage: number): GenerationSubjects {
  const prefix = `${jobPrefix(uid)}.${generation}.${stage}`;
  return { everyone: `${prefix}.all`, member: (index) => `${prefix}.to.${index}` };
}

/** Subject on which a trainer receives requests for its nats-server's address, and the replies to its own. */
export function directorySubject(uid: string, incarnation: string): string {
  return `${jobPrefix(uid)}.peer.${incarnation}`;
}

function jobPrefix(uid: string): string {
  if (!/^[A-Za-z0-9_-]+$/.test(uid)) {
    throw new ThawError(
      'ProtocolViolation',
      `the job uid "${uid}" is invalid in a NATS subject; expected letters, digits, _ and -`,
    );
  }
  return `thaw.${uid}`;
}
