// Validates JSON annotations against a schema and reports the location of the first mismatch.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { z } from 'zod';

/** Parses a value with a schema. The callback returns the value's location for errors. Throws DataInvalid. */
export function parseWithSchema<T>(schema: z.ZodType<T>, value: unknown, locationOf: () => string): T {
  const { success, data, error } = schema.safeParse(value);
  if (success) return data;
  const [issue] = error.issues;
  const where = issue && issue.path.length > 0 ? `${locationOf()}.${issue.path.join('.')}` : locationOf();
  throw new ThawError('DataInvalid', `${where}: ${issue?.message}`);
}
