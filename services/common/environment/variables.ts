// Parses environment variables for all programs. An empty variable counts as unset.

import { ThawError } from '../errors/thaw-error.ts';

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
