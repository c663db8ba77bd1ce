// Parses and applies command-line overrides such as `--set train.seed=2`. Paths are relative to `spec`.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FieldPath } from '@thaw/common/schema/problem.ts';
import { isFields } from '@thaw/common/text/parsed-fields.ts';
import { parse } from 'yaml';
import { valueAt } from './problems.ts';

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
  const applied = (job: unknown, field: SetField): unknown => replaced(job, field, 0);
  return fields.reduce((job, field) => expandShorthand(job, field).reduce(applied, job), value);
}

const withSource: ReadonlySet<string> = new Set(['spec.model', 'spec.data']);

/** Expands shorthand. As in a job file, a string for `model` or `data` sets its source. */
function expandShorthand(job: unknown, field: SetField): SetField[] {
  const name = field.path.join('.');
  if (name === epochsPath) return epochFields(job, field);
  const isSource = withSource.has(name) && typeof field.value === 'string';
  return [isSource ? { ...field, path: [...field.path, 'source'] } : field];
}

/** The pseudo-field for `--epochs 5`. The real field depends on the schedule. */
export const epochsField = 'epochs';
const epochsPath = `spec.${epochsField}`;

/** Sets the epochs of a preset or a single stage, and caps those of several stages. */
function epochFields(job: unknown, field: SetField): SetField[] {
  const schedule = ['spec', 'train', 'schedule'];
  const stages = valueAt(job, [...schedule, 'stages']);
  if (!Array.isArray(stages)) return [{ ...field, path: [...schedule, 'epochs'] }];
  return stages.flatMap((stage, index) => {
    if (valueAt(stage, ['steps']) !== undefined) {
      const steps = `train.schedule.stages[${index}].steps`;
      throw new ThawError('JobInvalid', `--epochs ${field.value}: found a stage with steps; use --set ${steps}=N`);
    }
    const isShortEnough = stages.length > 1 && Number(valueAt(stage, ['epochs'])) <= Number(field.value);
    return isShortEnough ? [] : [{ ...field, path: [...schedule, 'stages', index, 'epochs'] }];
  });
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
  const fields = isFields(value) ? value : {};
  return { ...fields, [key]: replaced(fields[key], field, depth + 1) };
}
