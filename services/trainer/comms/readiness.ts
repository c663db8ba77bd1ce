// Decides whether a trainer is ready, for /ready. Kubernetes relies on it: a rolling update or an eviction waits until
// the new trainer is a member of the trainer group.

import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';

export interface ReadinessState {
  readonly incarnation: string;
  /** Whether the coordinator has admitted the trainer. */
  readonly isWelcome: boolean;
  /** Whether the trainer has reported that it loaded the job and ran the determinism check. */
  readonly isReady: boolean;
  /** The newest directive; null before the first one. */
  readonly directive: Directive__Output | null;
}

/** Returns why the trainer is not a member of the active generation, or null if it is. */
export function unready({ incarnation, isWelcome, isReady, directive }: ReadinessState): string | null {
  if (!isWelcome) return 'waiting to be admitted by the coordinator';
  if (!isReady) return 'loading the job and running the determinism check';
  if (!directive) return 'waiting to join the trainer group';
  if (directive.finish) {
    const { outcome, reason } = directive.finish;
    return outcome === 'Released' ? `released: ${reason}` : `the job has ended: ${outcome}: ${reason}`;
  }
  // `isDealt` marks the first pass over the data. All trainers take part in it, so it does not count as preparing.
  if (directive.prepare && !directive.prepare.isDealt) return 'preparing to join the trainer group';
  const isMember = directive.generation?.members.some((member) => member.incarnation === incarnation);
  return isMember ? null : 'waiting to join the trainer group';
}
