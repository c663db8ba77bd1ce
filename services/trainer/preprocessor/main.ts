// The process of a preprocessing pod, which makes compact copies for a job's trainers (ADR 51). It loads no model. The
// exit status is 0 after SIGTERM and 1 after an error. Without work it waits, because exiting would only restart it.

import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { readEnvironment } from '../program/environment.ts';
import { exitStatus } from '../program/exit-status.ts';
import { type Preprocessor, startPreprocessor } from './preprocessor.ts';

/** The time for storing the copies that are made, after SIGTERM. */
const leavingMilliseconds = 8000;

async function main(): Promise<void> {
  let preprocessor: Preprocessor | undefined;
  const terminated = Promise.race([once(process, 'SIGTERM'), once(process, 'SIGINT')]);
  const work = async (): Promise<void> => {
    const environment = readEnvironment(process.env);
    configureNetwork(environment.network);
    const log = createLogger({ name: environment.name, file: environment.logFile, level: environment.logLevel });
    const certificates = await readCertificates(environment.certificates, 'trainer');
    const cores = coresIn(process.env.THAW_PREPROCESSOR_CORES);
    preprocessor = await startPreprocessor({ ...environment, certificates, cores, log });
    await preprocessor.failed;
  };
  // Nothing else keeps the process alive while it has no work.
  setInterval(() => undefined, leavingMilliseconds);
  try {
    await Promise.race([work(), terminated]);
  } finally {
    await Promise.race([preprocessor?.leave(), delay(leavingMilliseconds)]);
  }
}

function coresIn(text: string | undefined): number {
  if (!text) return usableCpuCores();
  if (/^[1-9]\d{0,3}$/.test(text)) return Math.min(Number(text), usableCpuCores());
  throw new ThawError('SettingInvalid', `THAW_PREPROCESSOR_CORES: found "${text}"; expected a whole number of cores`);
}

main().then(
  () => process.exit(0),
  (thrown: unknown) => {
    const error = toThawError(thrown);
    process.stderr.write(`error [${error.code}] ${error.message}\n`);
    process.exit(exitStatus.failed);
  },
);
