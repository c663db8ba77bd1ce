// The error for a model file that is damaged or does not match its own description.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export function invalid(message: string, cause?: unknown): ThawError {
  return new ThawError('ModelInvalid', message, { cause });
}
