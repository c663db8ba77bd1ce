// Reads variables of kinds that several programs have. An empty one counts as none.

import { ThawError } from '../errors/thaw-error.ts';

/** `what`: what is expected, in the user's words. Throws SetupMissing. */
export function requiredIn(env: NodeJS.ProcessEnv, name: string, what: string): string {
  const value = env[name];
  if (!value) throw new ThawError('SetupMissing', `${name} is not set; expected ${what}`);
  return value;
}

/** A number of bytes in digits; undefined where the variable is not set. Throws SetupMissing. */
export function bytesIn(env: NodeJS.ProcessEnv, name: string): number | undefined {
  const text = env[name];
  if (!text) return undefined;
  const bytes = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(bytes)) return bytes;
  throw new ThawError('SetupMissing', `${name}: found "${text}"; expected a whole number of bytes, 0 or more`);
}
