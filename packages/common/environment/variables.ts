// Parses environment variables for all programs. An empty variable counts as unset.

import { ThawError } from '../errors/thaw-error.ts';
import { logLevelOf } from '../system/logger.ts';
import { cacheDirectory } from './cache-directory.ts';
import { metricsListen } from './metrics-listen.ts';

/** A required variable. `what` describes the expected value for the error. Throws SettingInvalid. */
export function requiredVariable(env: NodeJS.ProcessEnv, name: string, what: string): string {
  const value = env[name];
  if (!value) throw new ThawError('SettingInvalid', `${name} is not set; expected ${what}`);
  return value;
}

/** A number of bytes in digits; undefined where the variable is not set. Throws SettingInvalid. */
export function bytesVariable(env: NodeJS.ProcessEnv, name: string): number | undefined {
  const text = env[name];
  if (!text) return undefined;
  const bytes = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(bytes)) return bytes;
  throw new ThawError('SettingInvalid', `${name}: found "${text}"; expected an integer number of bytes, 0 or more`);
}

/** The settings that coordinators and trainers share. */
export function processSettings(env: NodeJS.ProcessEnv) {
  return {
    /** Whether a launcher started this process, and ends it by closing stdin. */
    launched: env.THAW_LAUNCHED === '1',
    /** Whether this process is restarted whenever it exits, as a pod is. */
    isReplaced: env.THAW_REPLACED === '1',
    logFile: env.THAW_LOG_FILE,
    logLevel: logLevelOf(env.THAW_LOG_LEVEL),
    cacheDirectory: cacheDirectory(env),
    /** Address, host:port, at which metrics are served. */
    metricsListen: metricsListen(env),
    isPlaintextAllowed: env.THAW_INSECURE_PLAINTEXT === '1',
  };
}

export type ProcessSettings = Readonly<ReturnType<typeof processSettings>>;
