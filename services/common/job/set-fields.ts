// Parses and applies command-line overrides such as `--set train.seed=2`. Paths are relative to `spec`.

import { parse } from 'yaml';
import { ThawError } from '../errors/thaw-error.ts';
import type { FieldPath } from '../schema/problem.ts';
import { valueAt } from './problems.ts';
import { defaultPreset } from './schema/train.ts';

export interface SetField {
  readonly path: FieldPath;
  readonly value: unknown;
  /** The argument as typed, for error messages. */
  readonly text: string;
}

/** Parses one override. Throws JobInvalid. */
export function setField(text: string): SetField {
  const [, name = '', value = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  const path = fieldPath(name);
  if (path.some((part) => part === '')) {
    throw new ThawError(
      'JobInvalid',
      `--set ${text}: found no field and value; expected FIELD=VALUE, such as train.seed=2`,
    );
  }
  try {
    return { path, value: parse(value) as unknown, text: `--set ${text}` };
  } catch (cause) {
    throw new ThawError(
      'JobInvalid',
      `--set ${text}: the value is not valid YAML; expected a value such as 3, true or [a, b]`,
      {
        cause,
      },
    );
  }
}

/** Parses a name such as `train.schedule.stages[1].epochs` into a path. Empty parts are preserved. */
export function fieldPath(name: string): FieldPath {
  const parts = name
    .trim()
    .replace(/^spec\./, '')
    .split(/\.|(?=\[)/);
  return ['spec', ...parts.map((part) => (/^\[\d+\]$/.test(part) ? Number(part.slice(1, -1)) : part))];
}

/** Applies overrides to a job. The last override of a field wins. Array items must already exist. */
export function withFields(value: unknown, fields: readonly SetField[]): unknown {
  return fields.reduce((job, field) => replaced(job, expandShorthand(job, field), 0), value);
}

const withSource: ReadonlySet<string> = new Set(['spec.model', 'spec.data']);

/** Expands shorthand. As in a job file, a string for `model` or `data` sets its source. */
function expandShorthand(job: unknown, field: SetField): SetField {
  const name = field.path.join('.');
  if (name === epochsPath) return epochsOf(job, field);
  return withSource.has(name) && typeof field.value === 'string'
    ? { ...field, path: [...field.path, 'source'] }
    : field;
}

/** The pseudo-field for `--epochs 5`. The real field depends on the schedule. */
export const epochsField = 'epochs';
const epochsPath = `spec.${epochsField}`;

function epochsOf(job: unknown, field: SetField): SetField {
  const schedule = ['spec', 'train', 'schedule'];
  const { stages, preset } = (valueAt(job, schedule) ?? {}) as { readonly stages?: unknown; readonly preset?: unknown };
  if (!Array.isArray(stages)) {
    if (preset !== undefined) return { ...field, path: [...schedule, 'epochs'] };
    return { ...field, path: schedule, value: { preset: defaultPreset, epochs: field.value } };
  }
  if (stages.length === 1) return { ...field, path: [...schedule, 'stages', 0, 'epochs'] };
  const found = `the job has ${stages.length} stages`;
  const expected = `set the epochs per stage, such as --set train.schedule.stages[0].epochs=${field.value}`;
  throw new ThawError('JobInvalid', `--epochs ${field.value}: ${found}; ${expected}`);
}

function replaced(value: unknown, field: SetField, depth: number): unknown {
  const key = field.path[depth];
  if (key === undefined) return field.value;
  if (typeof key === 'number') {
    if (Array.isArray(value) && key < value.length) {
      return value.map((item, i) => (i === key ? replaced(item, field, depth + 1) : item));
    }
    const found = Array.isArray(value) ? `a list of ${value.length}` : 'no list';
    throw new ThawError('JobInvalid', `${field.text}: found ${found}; expected one with an item [${key}]`);
  }
  const fields = value !== null && typeof value === 'object' && !Array.isArray(value) ? value : {};
  const inner = (fields as Readonly<Record<string, unknown>>)[key];
  return { ...fields, [key]: replaced(inner, field, depth + 1) };
}
