// The trainer process: reads the environment, starts the comms thread, and trains until directed to finish. The exit
// status is 0 if the coordinator ended the job or released the trainer, 1 after an error, and 143 if the trainer left
// without being released. On a cluster (THAW_REPLACED=1), a finished trainer waits for SIGTERM, because exiting would
// only restart it.

import { randomBytes } from 'node:crypto';
import v8 from 'node:v8';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { lowerCpuPriority } from '@thaw/common/system/cpu-priority.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { programFlags } from '@thaw/common/system/program-list.ts';
import { awaitLauncher } from './await-launcher.ts';
import { commsThread } from './comms/comms-link.ts';
import { commsOptions } from './program/comms-options.ts';
import { readEnvironment } from './program/environment.ts';
import { exitStatus } from './program/exit-status.ts';
import { shutDownAfter } from './program/shutdown.ts';
import { exitOnEarlySigterm, leaveOnSignal } from './program/signals.ts';
import { openTrainer } from './train/open-trainer.ts';
import { followDirectives } from './train/trainer.ts';

async function main(): Promise<void> {
  v8.setFlagsFromString(programFlags.trainer); // set here for a trainer that runs from its source
  const startComms = commsThread();
  const env = (await awaitLauncher(process.env)) ?? process.exit(exitStatus.terminated);
  const environment = readEnvironment(env);
  const incarnation = randomBytes(8).toString('hex');
  const log = createLogger({ name: environment.name, file: environment.logFile, level: environment.logLevel });
  const options = await commsOptions(environment, incarnation, env);
  const removeEarlyHandler = exitOnEarlySigterm(process, environment);
  const link = await startComms(options);
  process.stdout.write(`${JSON.stringify({ ready: true, ...link.metrics })}\n`);
  const isLeaving = leaveOnSignal(process, link, environment);
  removeEarlyHandler();
  const hasCoordinatorCache = environment.launched && !environment.isGuest;
  const training = openTrainer(link, { ...environment, hasCoordinatorCache, incarnation, log }).then(followDirectives);
  const { isReplaced } = environment;
  process.exit(
    await shutDownAfter(process, training, { link, log, isReplaced, isLeaving, yieldProcessor: lowerCpuPriority }),
  );
}

main().catch((thrown: unknown) => {
  const error = toThawError(thrown);
  process.stderr.write(`error [${error.code}] ${error.message}\n`);
  process.exit(exitStatus.failed);
});
