// Job file names that have two spellings. Users write the standard name. The other name is valid as an alias, and is the
// one that resolved jobs, digests and reports store, so both spellings give the same job.

import { z } from 'zod';

const standardNames: ReadonlyMap<string, string> = new Map([
  ['products', 'matmulPrecision'],
  ['momentMap', 'temporalMap'],
  ['focalMoments', 'focalSegments'],
  ['moment', 'temporalCrop'],
]);
const storedNames = new Map([...standardNames].map(([stored, standard]) => [standard, stored]));

export const standardName = (name: string): string => standardNames.get(name) ?? name;
export const storedName = (name: string): string => storedNames.get(name) ?? name;

/** An enum that accepts both spellings and parses to the stored one. */
export function enumWithAliases(stored: readonly string[]) {
  return z.enum([...new Set([...stored.map(standardName), ...stored])]).overwrite(storedName);
}

/** Adds the standard name of each field that has one. The object needs `.overwrite(withStoredKeys)`. */
export function fieldsWithAliases<Shape extends Readonly<Record<string, z.ZodType>>>(fields: Shape): Shape {
  const entries = Object.entries(fields).flatMap(([key, field]) => {
    const standard = standardName(key);
    return standard === key
      ? [[key, field]]
      : [
          [standard, field],
          [key, field.describe(`Alias of ${standard}.`)],
        ];
  });
  return Object.fromEntries(entries);
}

/** Reports a field that is set under both of its names. */
export function refuseBothNames(value: object, context: z.RefinementCtx): void {
  for (const [stored, standard] of standardNames) {
    if (!(stored in value && standard in value)) continue;
    context.addIssue({
      code: 'custom',
      path: [stored],
      message: `${stored} is an alias of ${standard}; set only one of them`,
    });
  }
}

export function withStoredKeys<Value extends object>(value: Value): Value {
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [storedName(key), field])) as Value;
}
