// What a trainer does when it gets a signal or loses its launcher: while it starts, while it trains, and afterwards.

import type { CommsLink } from '../comms/comms-link.ts';
import type { Environment } from './environment.ts';
import { exitStatus } from './exit-status.ts';

/** Seconds before SIGKILL that a trainer keeps for its goodbye, or half its grace if that is less. Until then it waits to be let go. */
const goodbyeSeconds = 5;

/** How long a trainer waits for the end of its pod after it was let go. */
const letGoMilliseconds = 60_000;
/** How long a trainer whose job is over waits for the end of its pod; far longer than that takes. */
const doneMilliseconds = 86_400_000;

type Signalled = Pick<NodeJS.Process, 'on' | 'once' | 'off' | 'exit' | 'stdin'>;

/**
 * Makes SIGTERM end a trainer on a cluster at once, until the returned function is called. The first process of a
 * container ignores a signal that it has no handler for, and would be waited for.
 */
export function leaveEarly(own: Signalled, { isReplaced }: Pick<Environment, 'isReplaced'>): () => void {
  const leave = (): never => own.exit(exitStatus.asked);
  if (isReplaced) own.once('SIGTERM', leave);
  return () => void own.off('SIGTERM', leave);
}

/**
 * Makes SIGTERM and SIGINT requests to leave: the coordinator is asked, and has this trainer finish as soon as the
 * others train without it, or what it holds is stored. The trainer leaves by itself before it takes part, without a
 * coordinator, and when it is not let go in time; when its launcher is gone, at once. A second signal ends it at once.
 * Returns a function that says whether a signal has come.
 */
export function leaveWhenAsked(
  own: Signalled,
  link: CommsLink,
  { launched, graceSeconds }: Pick<Environment, 'launched' | 'graceSeconds'>,
): () => boolean {
  let isLeaving = false;
  const leave = async (reason: string): Promise<void> => {
    if (isLeaving) return;
    isLeaving = true;
    link.send({ goodbye: { appliedStep: link.board.get('step'), reason } });
    await link.close();
    own.exit(exitStatus.asked);
  };
  const ask = async (reason: string): Promise<void> => {
    const isHeard = await link.askToLeave(reason).catch(() => false);
    if (!isHeard) return leave(reason);
    const milliseconds = (graceSeconds - Math.min(goodbyeSeconds, graceSeconds / 2)) * 1000;
    setTimeout(() => void leave(`${reason}, not let go within ${milliseconds / 1000} s`), milliseconds).unref();
  };
  let signals = 0;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    own.on(signal, () => {
      if (signals > 0) own.exit(exitStatus.asked);
      signals += 1;
      void ask(signal);
    });
  }
  if (launched) {
    const gone = (): void => void leave('the launcher is gone');
    if (own.stdin.closed) gone();
    else own.stdin.once('close', gone);
    own.stdin.resume();
  }
  return () => signals > 0;
}

/**
 * Waits until the pod is taken away. A trainer that was let go may be wanted again before that: it then ends, and is
 * started anew.
 */
export async function toBeTakenAway(own: Signalled, isLetGo: boolean): Promise<void> {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) own.on(signal, () => own.exit(exitStatus.finished));
  await new Promise((resolve) => setTimeout(resolve, isLetGo ? letGoMilliseconds : doneMilliseconds));
}
