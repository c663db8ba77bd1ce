// How a trainer ends once its training is over or has failed: whom it tells, what it waits for, and its exit status.

import { type ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { CommsLink } from '../comms/comms-link.ts';
import { exitStatus } from './exit-status.ts';
import { toBeTakenAway } from './signals.ts';

export interface Ending {
  readonly link: CommsLink;
  readonly log: Logger;
  /** Whether another process is started when this one ends. */
  readonly isReplaced: boolean;
  /** Says whether a signal has come. */
  readonly wasAsked: () => boolean;
  /** Gives other processes precedence. */
  readonly yieldProcessor: () => void;
}

/** Waits for the outcome of the training, and closes the link. Returns the exit status. */
export async function endAfter(own: NodeJS.Process, training: Promise<string>, ending: Ending): Promise<number> {
  const { link, log, isReplaced, wasAsked, yieldProcessor } = ending;
  try {
    const outcome = await training;
    log.info({ outcome }, 'finished');
    if (outcome === 'Released') yieldProcessor();
    await link.close();
    // A pod that has had its signal is being taken away already, and gets no other before it is killed.
    if (isReplaced && !wasAsked()) await toBeTakenAway(own, outcome === 'Released');
    return exitStatus.finished;
  } catch (thrown) {
    const error = toThawError(thrown);
    log.error({ code: error.code, err: error }, error.message);
    own.stderr.write(`error [${error.code}] ${error.message}\n`);
    link.send({ failure: { code: error.code, message: error.message, ...momentOfFailure(error) } });
    await link.close();
    return exitStatus.failed;
  }
}

/** Stage, step and tensor of an error, as far as it names them. */
function momentOfFailure({ data }: ThawError): { stage?: number; step?: number; tensor?: string } {
  return {
    ...(typeof data.stage === 'number' && { stage: data.stage }),
    ...(typeof data.step === 'number' && { step: data.step }),
    ...(typeof data.tensor === 'string' && { tensor: data.tensor }),
  };
}
