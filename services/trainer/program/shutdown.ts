// A trainer's shutdown after training ends or fails: reporting, waiting for pod deletion, and the exit status.

import { type ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { exitStatus } from './exit-status.ts';
import { awaitPodDeletion } from './signals.ts';

export interface ShutdownOptions {
  readonly link: CommsLink;
  readonly log: Logger;
  /** Whether another process is started when this one ends. */
  readonly isReplaced: boolean;
  /** Returns whether a termination signal was received. */
  readonly isLeaving: () => boolean;
  /** Lowers this process's CPU priority. */
  readonly yieldProcessor: () => void;
}

/** Waits for the outcome of the training, and closes the link. Returns the exit status. */
export async function shutDownAfter(
  trainerProcess: NodeJS.Process,
  training: Promise<string>,
  options: ShutdownOptions,
): Promise<number> {
  const { link, log, isReplaced, isLeaving, yieldProcessor } = options;
  try {
    const outcome = await training;
    log.info({ outcome }, 'finished');
    if (outcome === 'Released') yieldProcessor();
    await link.close();
    // A pod that already received SIGTERM is terminating, and gets no further signal before SIGKILL.
    if (isReplaced && !isLeaving()) await awaitPodDeletion(trainerProcess, outcome === 'Released');
    return exitStatus.finished;
  } catch (thrown) {
    const error = toThawError(thrown);
    log.error({ code: error.code, err: error }, error.message);
    trainerProcess.stderr.write(`error [${error.code}] ${error.message}\n`);
    link.send({ failure: { code: error.code, message: error.message, ...failureLocation(error) } });
    await link.close();
    return exitStatus.failed;
  }
}

/** Extracts the stage, step and tensor from an error's data, where present. */
function failureLocation({ data }: ThawError): { stage?: number; step?: number; tensor?: string } {
  return {
    ...(typeof data.stage === 'number' && { stage: data.stage }),
    ...(typeof data.step === 'number' && { step: data.step }),
    ...(typeof data.tensor === 'string' && { tensor: data.tensor }),
  };
}
