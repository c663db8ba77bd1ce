// Formats a field's type for the job file reference, with its bounds and allowed values.

import type { JsonSchema } from '@thaw/job/schema/json-schema.ts';
import { isSupported, type SchemaPath } from './supported.ts';

export function typeText(field: JsonSchema, path: SchemaPath): string {
  if (field.const !== undefined) return `\`${String(field.const)}\``;
  if (field.anyOf) return 'integer or string';
  if (field.enum) return valuesText(field.enum, (value) => isSupported(path, value));
  switch (field.type) {
    case 'array':
      return listText(field, path);
    case 'integer':
      return `integer${boundsText(field)}`;
    case 'number':
      return `number${boundsText(field)}`;
    case 'boolean':
      return 'boolean';
    case 'string':
      return stringTypeText(field, path);
    default:
      return field.additionalProperties instanceof Object ? mapText(field.additionalProperties) : 'object';
  }
}

function mapText({ type, anyOf }: JsonSchema): string {
  if (anyOf) return 'map of quantities';
  if (type === undefined) return 'object';
  return type === 'number' ? 'map of numbers' : 'map of strings';
}

function listText({ items = {}, minItems = 0, maxItems }: JsonSchema, path: SchemaPath): string {
  const length = minItems === maxItems ? `${minItems} ` : '';
  if (items.enum) return `list of ${valuesText(items.enum, (value) => isSupported(path, [value]))}`;
  if (items.type === 'object') return `list of objects${atMost(maxItems)}`;
  if (items.type === 'array') return `list of lists of strings${atMost(maxItems)}`;
  return `list of ${length}${items.type === 'string' ? 'strings' : 'numbers'}${length === '' ? atMost(maxItems) : ''}`;
}

function atMost(maxItems: number | undefined): string {
  return maxItems === undefined ? '' : `, at most ${maxItems}`;
}

function valuesText(values: readonly unknown[], supported: (value: unknown) => boolean): string {
  const taken = values.filter((value) => supported(value));
  return taken.map((value) => `\`${String(value)}\``).join(', ');
}

/** The bounds of a number in words: `, 0..1`, `> 0`, `≥ 1`. */
function boundsText({ minimum, maximum, exclusiveMinimum, exclusiveMaximum }: JsonSchema): string {
  const closed = maximum === undefined || maximum >= Number.MAX_SAFE_INTEGER ? undefined : maximum;
  if (minimum !== undefined && closed !== undefined) return `, ${minimum}..${closed}`;
  const low = exclusiveMinimum === undefined ? minimum !== undefined && `≥ ${minimum}` : `> ${exclusiveMinimum}`;
  const high = exclusiveMaximum === undefined ? closed !== undefined && `≤ ${closed}` : `< ${exclusiveMaximum}`;
  const bounds = [low, high].filter((bound) => bound !== false);
  return bounds.length === 0 ? '' : ` ${bounds.join(', ')}`;
}

const schemesPattern = /^\^\(([a-z0-9|?]+)\):/;

const quantityPattern = /^\^\(\\d/;

/**
 * Describes a string type: a source by its schemes, a quantity by an example. Other patterns are explained by errors.
 */
function stringTypeText({ pattern }: JsonSchema, path: SchemaPath): string {
  if (pattern === undefined) return 'string';
  const [, schemes] = schemesPattern.exec(pattern) ?? [];
  if (quantityPattern.test(pattern)) return 'quantity, such as `2Gi`';
  if (schemes === undefined) {
    if (!pattern.includes('file:')) return 'string';
    const found = ['file:', 's3:', 'gs:', 'az:'].filter((scheme) => new RegExp(pattern).test(`${scheme}//small`));
    return found.map((scheme) => `\`${scheme}\``).join(', ');
  }
  const names = schemes
    .split('|')
    .flatMap((name) => (name.endsWith('s?') ? [name.slice(0, -2), name.slice(0, -1)] : [name]));
  return valuesText(
    names.map((name) => `${name}:`),
    (value) => isSupported(path, `${String(value)}//small/small`),
  );
}
