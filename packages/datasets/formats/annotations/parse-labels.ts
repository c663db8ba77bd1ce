// Validates JSON annotations against a schema and reports the location of the first mismatch.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';
import { numberIn } from '../shared/cell-values.ts';

/** Parses a value with a schema. The callback returns the value's location for errors. Throws DataInvalid. */
export function parseWithSchema<T>(schema: z.ZodType<T>, value: unknown, locationOf: () => string): T {
  const { success, data, error } = schema.safeParse(value);
  if (success) return data;
  const [issue] = error.issues;
  const where = issue && issue.path.length > 0 ? `${locationOf()}.${issue.path.join('.')}` : locationOf();
  throw new ThawError('DataInvalid', `${where}: ${issue?.message}`);
}

/** A number, which may be written as a string. */
export const numberSchema = z.preprocess((value) => numberIn(value) ?? value, z.number());

/** A list of such numbers. Only a list that contains a string is converted, because polygons are long. */
export const numbersSchema = z.preprocess(
  (list) =>
    Array.isArray(list) && list.some((one) => typeof one === 'string') ? list.map((one) => numberIn(one) ?? one) : list,
  z.array(z.number()),
);
