// The retry policy for reading and decoding a sample. It also classifies the final error.

import type { ErrorCode } from './catalogue.ts';
import type { RetryPolicy } from './retry.ts';
import { messageOf, ThawError } from './thaw-error.ts';

export interface RetryOptions {
  readonly code: ErrorCode;
  readonly what: string;
  /** Whether an error is permanent. Such an error is rethrown unchanged, without a retry. */
  readonly isFinal?: (thrown: unknown) => boolean;
}

const attempts = 3;
const retryMilliseconds = 200;
const allocationErrorCodes = ['ENOMEM', 'ERR_MEMORY_ALLOCATION_FAILED'];
/** How V8, libc, libvips and its decoders report a failed allocation in errors that have no code. */
const allocationPhrases = [
  'array buffer allocation failed',
  'cannot allocate memory',
  'out of memory',
  'insufficient memory',
  'memory allocation error',
  'std::bad_alloc',
];
/** Matches a phrase only as a whole clause, so that a path or a quoted value that contains it does not match. */
const allocationFailure = new RegExp(`(^|: )(${allocationPhrases.join('|')})($|: | \\(| --)`, 'im');

/**
 * Allows three attempts. The final error has the code of the last ThawError, OutOfMemory for a failed allocation, or
 * else `code`.
 */
export function readRetries({ code, what, isFinal }: RetryOptions): RetryPolicy {
  return {
    pauseAfter(cause, tries) {
      if (isFinal?.(cause)) throw cause;
      if (tries < attempts) return retryMilliseconds * tries;
      const reason = messageOf(cause).trim();
      throw new ThawError(codeOf(cause) ?? code, `${what} (${attempts} attempts): ${reason}`, { cause });
    },
  };
}

/** The error code that an error implies, if any. The message counts only if the error has no code of its own. */
function codeOf(error: unknown): ErrorCode | null {
  if (error instanceof ThawError) return error.code;
  if (!(error instanceof Error)) return null;
  const { code } = error as NodeJS.ErrnoException;
  const isOutOfMemory = code ? allocationErrorCodes.includes(code) : allocationFailure.test(error.message.trim());
  return isOutOfMemory ? 'OutOfMemory' : null;
}
