// What Thaw notes in the models that it writes, whatever their format: how their samples were prepared, where the head
// begins, and what their classes are called.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalities } from '@thaw/common/tasks.ts';
import { z } from 'zod';

export interface ThawMetadata {
  readonly preprocessing?: object;
  /** Name of the layer that the head was put on. */
  readonly cut?: string;
  /** Names of the model's classes. */
  readonly labels?: readonly string[];
}

const schema = z
  .object({
    preprocessing: z.union(modalities.map(({ stored }) => stored)),
    cut: z.string().min(1),
    labels: z.array(z.string()),
  })
  .partial();

/** Checks what a model file holds of Thaw's notes; `place` names file and field in errors. Throws ModelInvalid. */
export function thawMetadata(stored: unknown, place: string): ThawMetadata {
  const { success, data, error } = schema.safeParse(stored ?? {});
  if (!success) {
    const { path, message } = causeOf(error.issues[0] as z.core.$ZodIssue);
    throw new ThawError('ModelInvalid', `${place}.${path.join('.')}: ${message}`);
  }
  const { preprocessing, cut, labels } = data;
  return { ...(preprocessing && { preprocessing }), ...(cut !== undefined && { cut }), ...(labels && { labels }) };
}

/** Finds what to report of settings that fit no modality: the first mistake for the modality that they fit best. */
function causeOf(issue: z.core.$ZodIssue): Pick<z.core.$ZodIssue, 'path' | 'message'> {
  if (issue.code !== 'invalid_union') return issue;
  const [nearest] = issue.errors.toSorted((a, b) => a.length - b.length);
  const [inner] = nearest ?? [];
  return inner ? { path: [...issue.path, ...inner.path], message: inner.message } : issue;
}
