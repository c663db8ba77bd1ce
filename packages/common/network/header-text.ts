// Checks tokens and keys that are sent in headers, which cannot hold a line break. `fetch` and gRPC would quote the
// secret in their error, so it is checked first.

import { ThawError } from '../errors/thaw-error.ts';

/** Describes why a header value is invalid, without quoting it; null if it is valid. */
export function headerFault(value: string): string | null {
  if (/[\r\n]/.test(value)) return 'a line break';
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is looked for
  return /[\x00-\x08\x0b-\x1f\x7f]|[^\x00-\xff]/.test(value) ? 'a character that is invalid in an HTTP header' : null;
}

/** Throws SettingInvalid for a secret that cannot be sent. `variable` names the secret's source in the message. */
export function requireSecret(variable: string, value: string): void {
  const fault = headerFault(value);
  if (fault)
    throw new ThawError(
      'SettingInvalid',
      `${variable}: found ${fault}; expected the value on one line, exactly as issued`,
    );
}
