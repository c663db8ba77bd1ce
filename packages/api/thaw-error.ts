// The error class of the public API.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';

/** A failed operation. The message gives the location, the problem and the remedy. */
export class ThawError extends Error {
  /** Stable across releases. docs/runbook.md lists all codes. */
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'ThawError';
    this.code = code;
  }
}
