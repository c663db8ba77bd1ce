// Adds the job file's name, line and column to errors that are found only after the model and data are loaded.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FieldPath } from '@thaw/common/schema/problem.ts';
import { type HeadLayer, headNames } from '@thaw/graph/head.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';

/** Finds the path of the job's field that an error is about; null if it is not known. */
export type FieldLocator = (error: ThawError, parsed: ParsedJob) => FieldPath | null;

const namedPath = /^(spec(?:\.[A-Za-z0-9]+)*): /;

/** Finds the field that the message itself names, as in `spec.model.cut: …`. */
const byMessage: FieldLocator = ({ message }) => namedPath.exec(message)?.[1]?.split('.') ?? null;

/** Finds the field of an error in a model file: the one that the message names, or else the model's source. */
export const locateModelField: FieldLocator = (error, parsed) =>
  byMessage(error, parsed) ?? ['spec', 'model', 'source'];
export const locateDataField: FieldLocator = (error, parsed) => byMessage(error, parsed) ?? ['spec', 'data', 'source'];

export const locateRetentionField: FieldLocator = (error, parsed) =>
  byMessage(error, parsed) ?? ['spec', 'retention', 'source'];

/** Runs `work`, and prefixes any error with its location in the job file. */
export async function withJobLocation<T>(
  parsed: ParsedJob,
  work: () => T | Promise<T>,
  locateField: FieldLocator = byMessage,
): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.message.startsWith(`${parsed.fileName}:`)) throw thrown;
    const path = locateField(thrown, parsed);
    if (!path) throw thrown;
    const message = `${parsed.where(path)}: ${thrown.message.replace(namedPath, '')}`;
    throw new ThawError(thrown.code, message, { data: thrown.data, cause: thrown });
  }
}

/** Finds the head layer whose name the message starts with, as in `head/dense_1 (Dense): …`. */
export const locateHeadField: FieldLocator = (error, parsed) => {
  if (error.code === 'JobInvalid') return byMessage(error, parsed);
  const { head = [] } = parsed.job.spec.model;
  const index = headNames(head.map((layer) => Object.keys(layer)[0] as HeadLayer['kind'])).findIndex((name) =>
    error.message.startsWith(`head/${name} `),
  );
  if (index >= 0) return ['spec', 'model', 'head', index];
  return ['spec', 'model', error.message.startsWith('head/') ? 'head' : 'input'];
};

/** Finds the pattern that matches no layer, or the rank. */
export const locateAdaptersField: FieldLocator = ({ data }, { job }) => {
  const path = ['spec', 'model', 'adapters'];
  const { rank, layers, source } = job.spec.model.adapters ?? {};
  if (source !== undefined) return [...path, 'source'];
  if (data.field === 'rank') return rank === undefined ? path : [...path, 'rank'];
  const index = layers?.indexOf(String(data.pattern)) ?? -1;
  return index < 0 ? path : [...path, 'layers', index];
};

/**
 * Finds the field of a stage that does not fit, or the pattern that selects nothing. With a preset the file has no
 * stages, so the preset is named.
 */
export function locateStageField(index: number): FieldLocator {
  return ({ data }, { job }) => {
    const stages = job.spec.train.schedule?.stages;
    if (!stages) return ['spec', 'train', 'schedule', 'preset'];
    if (typeof data.field === 'string') return ['spec', 'train', 'schedule', 'stages', index, data.field];
    const pattern = stages[index]?.trainable?.indexOf(String(data.pattern)) ?? -1;
    const path = ['spec', 'train', 'schedule', 'stages', index, 'trainable'];
    return pattern < 0 ? path : [...path, pattern];
  };
}
