// Parses a process's own reason for exiting from the last line of its stderr, if that line has a known error code.

import { type ErrorCode, errorCatalogue, errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { isRestartedLocally } from '@thaw/common/failures/policy.ts';
import type { Child } from './child.ts';

export interface Reason {
  readonly code: ErrorCode;
  readonly message: string;
}

/** Returns null if the process reported no reason, or one after which it is restarted. */
export function reportedExitReason({ name, lastLines }: Pick<Child, 'name' | 'lastLines'>): Reason | null {
  const [, code = '', reason = ''] = /^error \[(\w+)\] (.*)$/.exec(lastLines().at(-1) ?? '') ?? [];
  if (isRestartedLocally(errorCodeOf(code))) return null;
  return Object.hasOwn(errorCatalogue, code) ? { code: code as ErrorCode, message: `${name}: ${reason}` } : null;
}
