// The error class shared by all parts of Thaw. Its message gives the location, the problem and the remedy; `data`
// contains the same facts as fields for logs and tests.

import { storageProblem } from '../../setup/storage-problem.mjs';
import { type ErrorCode, errorCatalogue } from './catalogue.ts';
import { withoutUrlSecrets } from './without-secrets.ts';

/**
 * Length limits for one line and for a whole message. Messages include user values of any length, and end up in logs
 * and stored state.
 */
const lineCharactersMax = 4_000;
const messageCharactersMax = 64_000;

/** Truncates long lines in the middle, which preserves the problem at the start and the remedy at the end. */
export function boundedText(message: string): string {
  if (message.length <= lineCharactersMax) return message;
  return withoutMiddle(
    message
      .split('\n')
      .map((line) => withoutMiddle(line, lineCharactersMax))
      .join('\n'),
    messageCharactersMax,
  );
}

function withoutMiddle(text: string, charactersMax: number): string {
  if (text.length <= charactersMax) return text;
  const half = charactersMax / 2;
  return `${text.slice(0, half)} … (${text.length - charactersMax} characters omitted) … ${text.slice(-half)}`;
}

export type ErrorData = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

export class ThawError extends Error {
  readonly code: ErrorCode;
  readonly data: ErrorData;

  constructor(code: ErrorCode, message: string, options: { data?: ErrorData; cause?: unknown } = {}) {
    super(boundedText(withoutUrlSecrets(message)), options.cause === undefined ? undefined : { cause: options.cause });
    this.name = `ThawError(${code})`;
    this.code = code;
    this.data = options.data ?? {};
  }

  get retryable(): boolean {
    return errorCatalogue[this.code].retryable;
  }
}

/**
 * Wraps whatever was thrown; a ThawError passes through unchanged. A file that cannot be written becomes StorageFailed,
 * whatever code was asked for.
 */
export function toThawError(thrown: unknown, code: ErrorCode = 'Internal'): ThawError {
  if (thrown instanceof ThawError) return thrown;
  const problem = storageProblem(thrown);
  if (problem !== null) return new ThawError('StorageFailed', problem, { cause: thrown });
  return new ThawError(code, messageOf(thrown), { cause: thrown });
}

export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** Marks a switch as exhaustive: a missing case is a compile error, and an unexpected value throws. */
export function assertNever(value: never, what: string): never {
  throw new ThawError('Internal', `unexpected ${what}: ${JSON.stringify(value)}`);
}

/** Throws if an internal invariant is violated. That indicates a bug in Thaw, never bad input. */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new ThawError('Internal', `invariant broken: ${message}`);
}
