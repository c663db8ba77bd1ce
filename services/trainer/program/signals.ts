// Handles signals and the loss of the launcher during a trainer's startup, training and shutdown.

import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import type { Environment } from './environment.ts';
import { exitStatus } from './exit-status.ts';

/**
 * Seconds reserved before SIGKILL for sending the goodbye message, at most half the grace period. Until then, the
 * trainer waits to be released.
 */
const goodbyeSeconds = 5;

/** How long a released trainer waits for its pod to be deleted. */
const releasedMilliseconds = 60_000;
/** How long a trainer waits for pod deletion after the job has ended; far longer than deletion takes. */
const doneMilliseconds = 86_400_000;

type SignalTarget = Pick<NodeJS.Process, 'on' | 'once' | 'off' | 'exit' | 'stdin'>;

/**
 * On a cluster, exits immediately on SIGTERM until the returned function is called. PID 1 in a container ignores
 * signals without a handler, so Kubernetes would otherwise wait out the grace period.
 */
export function exitOnEarlySigterm(
  trainerProcess: SignalTarget,
  { isReplaced }: Pick<Environment, 'isReplaced'>,
): () => void {
  const leave = (): never => trainerProcess.exit(exitStatus.terminated);
  if (isReplaced) trainerProcess.once('SIGTERM', leave);
  return () => void trainerProcess.off('SIGTERM', leave);
}

/**
 * Handles SIGTERM and SIGINT as a graceful shutdown. The trainer asks to leave, and the coordinator releases it once
 * the others train without it or its state is stored. The trainer exits on its own if it has not joined yet, has no
 * coordinator, or is not released in time. It exits immediately if its launcher is gone or a second signal arrives.
 * Returns a function that reports whether a signal was received.
 */
export function leaveOnSignal(
  trainerProcess: SignalTarget,
  link: CommsLink,
  { launched, graceSeconds }: Pick<Environment, 'launched' | 'graceSeconds'>,
): () => boolean {
  let isLeaving = false;
  const leave = async (reason: string): Promise<void> => {
    if (isLeaving) return;
    isLeaving = true;
    link.send({ goodbye: { appliedStep: link.board.get('step'), reason } });
    await link.close();
    trainerProcess.exit(exitStatus.terminated);
  };
  const requestRelease = async (reason: string): Promise<void> => {
    const isRequestSent = await link.requestLeave(reason).catch(() => false);
    if (!isRequestSent) return leave(reason);
    const milliseconds = (graceSeconds - Math.min(goodbyeSeconds, graceSeconds / 2)) * 1000;
    setTimeout(() => void leave(`${reason}, not released within ${milliseconds / 1000} s`), milliseconds).unref();
  };
  let signals = 0;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    trainerProcess.on(signal, () => {
      if (signals > 0) trainerProcess.exit(exitStatus.terminated);
      signals += 1;
      void requestRelease(signal);
    });
  }
  if (launched) {
    const gone = (): void => void leave('the launcher is gone');
    if (trainerProcess.stdin.closed) gone();
    else trainerProcess.stdin.once('close', gone);
    trainerProcess.stdin.resume();
  }
  return () => signals > 0;
}

/**
 * Waits for the pod to be deleted. A released trainer may be needed again before that, so it exits after a timeout and
 * is restarted.
 */
export async function awaitPodDeletion(trainerProcess: SignalTarget, isReleased: boolean): Promise<void> {
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    trainerProcess.on(signal, () => trainerProcess.exit(exitStatus.finished));
  await new Promise((resolve) => setTimeout(resolve, isReleased ? releasedMilliseconds : doneMilliseconds));
}
