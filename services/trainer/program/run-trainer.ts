// Runs a trainer in a given process and environment, and returns its exit status.

import { randomBytes } from 'node:crypto';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { lowerCpuPriority } from '@thaw/common/system/cpu-priority.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { commsThread } from '@thaw/training/link/comms-link.ts';
import { awaitLauncher } from '../await-launcher.ts';
import { openTrainer } from '../open-trainer.ts';
import { followDirectives } from '../trainer.ts';
import { commsOptions } from './comms-options.ts';
import { readEnvironment } from './environment.ts';
import { exitStatus } from './exit-status.ts';
import { shutDownAfter } from './shutdown.ts';
import { exitOnEarlySigterm, leaveOnSignal } from './signals.ts';

/** Trains until the coordinator directs it to finish. Never throws. `yieldProcessor` is called if the trainer is released. */
export async function runTrainer(
  nodeProcess: NodeJS.Process,
  given: NodeJS.ProcessEnv,
  yieldProcessor = lowerCpuPriority,
): Promise<number> {
  try {
    const startComms = commsThread();
    const env = await awaitLauncher(given, nodeProcess.stdin);
    if (env === null) return exitStatus.terminated;
    const environment = readEnvironment(env);
    const incarnation = randomBytes(8).toString('hex');
    const log = createLogger({ name: environment.name, file: environment.logFile, level: environment.logLevel });
    const options = await commsOptions(environment, incarnation, env);
    const removeEarlyHandler = exitOnEarlySigterm(nodeProcess, environment);
    const link = await startComms(options);
    nodeProcess.stdout.write(`${JSON.stringify({ ready: true, ...link.metrics })}\n`);
    const isLeaving = leaveOnSignal(nodeProcess, link, environment);
    removeEarlyHandler();
    const hasCoordinatorCache = environment.launched && !environment.isGuest;
    const training = openTrainer(link, { ...environment, hasCoordinatorCache, incarnation, log }).then(
      followDirectives,
    );
    const { isReplaced } = environment;
    return await shutDownAfter(nodeProcess, training, { link, log, isReplaced, isLeaving, yieldProcessor });
  } catch (thrown) {
    const error = toThawError(thrown);
    nodeProcess.stderr.write(`error [${error.code}] ${error.message}\n`);
    return exitStatus.failed;
  }
}
