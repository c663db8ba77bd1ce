// Suggests a fix for an unknown key in a job file: a misspelling, a key that belongs in a nested object, or another
// tool's name for a field.

import type { FieldPath } from '@thaw/common/schema/problem.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import type { z } from 'zod';
import { jobSchema } from './schema/job.ts';

/** The hint that follows the unknown-key error. */
export function hintFor(key: string, parent: FieldPath): string {
  const near = intendedKey(key, parent);
  if (near !== undefined) return `did you mean "${near}"?`;
  const name = namesInOtherTools.get(key) ?? key;
  const deeper = objectsWith(name, schemaAt(parent));
  if (deeper.length > 0) return `expected ${name === key ? 'it' : `"${name}"`} in ${deeper.join(', ')}`;
  const known = Object.keys(shapeOf(schemaAt(parent)));
  return `expected ${known.length > 0 ? known.join(', ') : 'no key here'}`;
}

/** Keras, PyTorch and Ultralytics option names, mapped to the equivalent job fields. */
const namesInOtherTools: ReadonlyMap<string, string> = new Map([
  ['batch', 'microBatch'],
  ['batchSize', 'microBatch'],
  ['batch_size', 'microBatch'],
  ['lr', 'learningRate'],
]);

/** The valid key of `parent` that the user probably meant. */
export function intendedKey(key: string, parent: FieldPath): string | undefined {
  const known = Object.keys(shapeOf(schemaAt(parent)));
  const name = namesInOtherTools.get(key);
  return name === undefined ? nearest(key, known)[0] : known.find((one) => one === name);
}

/** Paths of the objects below `schema` that have the key, at the least depth at which there are any. */
function objectsWith(key: string, schema: z.ZodType | undefined): string[] {
  let level = Object.entries(shapeOf(schema));
  while (level.length > 0) {
    const found = level.filter(([, inner]) => Object.hasOwn(shapeOf(inner), key));
    if (found.length > 0) return found.map(([path]) => path);
    level = level.flatMap(([path, inner]) =>
      Object.entries(shapeOf(inner)).map(([name, below]): [string, z.ZodType] => [`${path}.${name}`, below]),
    );
  }
  return [];
}

function schemaAt(path: FieldPath): z.ZodType | undefined {
  let schema: z.ZodType | undefined = jobSchema;
  for (const key of path) {
    const outer = unwrapped(schema);
    schema = outer && 'element' in outer ? (outer.element as z.ZodType) : shapeOf(outer)[key];
  }
  return schema;
}

function shapeOf(schema: z.ZodType | undefined): Record<string, z.ZodType> {
  const object = unwrapped(schema);
  return object && 'shape' in object ? (object.shape as Record<string, z.ZodType>) : {};
}

/** The type inside of optional, default and prefault. */
function unwrapped(schema: z.ZodType | undefined): z.ZodType | undefined {
  let inner = schema;
  while (inner && !('shape' in inner) && !('element' in inner) && 'innerType' in inner.def)
    inner = inner.def.innerType as z.ZodType;
  return inner;
}
