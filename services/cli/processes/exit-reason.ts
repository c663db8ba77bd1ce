// Parses a process's own reason for exiting from the last line of its stderr, if that line has a known error code.

import { disconnectedCodes, type ErrorCode, errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import type { Child } from './child.ts';

export interface Reason {
  readonly code: ErrorCode;
  readonly message: string;
}

/** Returns null if the process reported no reason, or only a lost connection. */
export function reportedExitReason({ name, lastLines }: Pick<Child, 'name' | 'lastLines'>): Reason | null {
  const [, code = '', reason = ''] = /^error \[(\w+)\] (.*)$/.exec(lastLines().at(-1) ?? '') ?? [];
  if (disconnectedCodes.some((one) => one === code)) return null;
  return Object.hasOwn(errorCatalogue, code) ? { code: code as ErrorCode, message: `${name}: ${reason}` } : null;
}
