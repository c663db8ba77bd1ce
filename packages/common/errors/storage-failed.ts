// Converts a failed file operation to a StorageFailed error that names the operation.

import { storageProblem } from '../../setup/storage-problem.mjs';
import { ThawError } from './thaw-error.ts';

/** Wraps the error of a file operation. `doing`: what failed, such as `writing the report`. */
export function storageFailed(thrown: unknown, path: string, doing: string): ThawError {
  if (thrown instanceof ThawError) return thrown;
  const { code = '', message = String(thrown) } = thrown as NodeJS.ErrnoException;
  const text = storageProblem(thrown, { path, doing }) ?? `${doing} failed at ${path}: ${message}`;
  return new ThawError('StorageFailed', text, { data: { path, errno: code }, cause: thrown });
}

/** Returns a handler for `catch` that throws the error of storageFailed. */
export function failStorage(path: string, doing: string): (thrown: unknown) => never {
  return (thrown) => {
    throw storageFailed(thrown, path, doing);
  };
}
