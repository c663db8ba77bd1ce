// Metadata that Thaw stores in exported models of any format: preprocessing, the layer before the head, and class
// names.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalities } from '@thaw/tasks/tasks.ts';
import { z } from 'zod';

export interface ThawMetadata {
  readonly preprocessing?: object;
  /** Name of the layer that the head was attached to. */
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

/** Validates Thaw's metadata in a model file; `location` names the file and field in errors. Throws ModelInvalid. */
export function thawMetadata(stored: unknown, location: string): ThawMetadata {
  const { success, data, error } = schema.safeParse(stored ?? {});
  if (!success) {
    const { path, message } = causeOf(error.issues[0] as z.core.$ZodIssue);
    throw new ThawError('ModelInvalid', `${location}.${path.join('.')}: ${message}`);
  }
  const { preprocessing, cut, labels } = data;
  return { ...(preprocessing && { preprocessing }), ...(cut !== undefined && { cut }), ...(labels && { labels }) };
}

/** Picks the error to report for settings that match no modality: the first error of the closest match. */
function causeOf(issue: z.core.$ZodIssue): Pick<z.core.$ZodIssue, 'path' | 'message'> {
  if (issue.code !== 'invalid_union') return issue;
  const [nearest] = alternativesOf([issue]).toSorted((a, b) => a.length - b.length);
  const [inner] = nearest ?? [];
  return inner ? { path: [...issue.path, ...inner.path], message: inner.message } : issue;
}

/** The errors of each member of a union. A modality's own settings may be a union too. */
function alternativesOf(issues: readonly z.core.$ZodIssue[]): (readonly z.core.$ZodIssue[])[] {
  const [first] = issues;
  return first?.code === 'invalid_union' ? first.errors.flatMap(alternativesOf) : [issues];
}
