// Converts JSON Schema to a Kubernetes structural schema: OpenAPI v3 without $ref, const, propertyNames or numeric
// exclusive bounds. Unknown keys are pruned instead of forbidden, every string and array is bounded, and one-of objects
// get a CEL rule.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isChoice, type JsonSchema } from '@thaw/job/schema/json-schema.ts';

export interface CelRule {
  readonly rule: string;
  readonly message: string;
}

export interface StructuralSchema {
  /** The value's type; absent for values of any type and for int-or-string values. */
  readonly type?: NonNullable<JsonSchema['type']>;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly format?: 'int32' | 'int64';
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: boolean;
  readonly exclusiveMaximum?: boolean;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: string;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly items?: StructuralSchema;
  readonly properties?: Readonly<Record<string, StructuralSchema>>;
  readonly additionalProperties?: StructuralSchema;
  readonly required?: readonly string[];
  readonly minProperties?: number;
  readonly maxProperties?: number;
  readonly anyOf?: readonly StructuralSchema[];
  readonly 'x-kubernetes-int-or-string'?: true;
  readonly 'x-kubernetes-preserve-unknown-fields'?: true;
  readonly 'x-kubernetes-validations'?: readonly CelRule[];
}

/** Cross-field rules, keyed by the path of their object: `spec.train.schedule`, `….stages[]`. */
export type RulesAt = Readonly<Record<string, readonly CelRule[]>>;

/**
 * Bounds for strings and arrays that the job schema leaves unbounded. CEL needs them to estimate a rule's cost, and no
 * file path is longer.
 */
const textLengthMax = 4096;
const listLengthMax = 256;
const mapEntriesMax = 256;
const int32Max = 2 ** 31 - 1;

/**
 * Builds a structural schema. Throws Internal for a keyword that Kubernetes lacks, instead of dropping the constraint.
 */
export function structural(schema: JsonSchema, rules: RulesAt = {}, path = ''): StructuralSchema {
  const { description, default: preset, ...rest } = schema;
  const common = {
    ...(description !== undefined && { description }),
    ...(preset !== undefined && { default: preset }),
  };
  if (rest.anyOf) return { ...common, ...intOrStringSchema(rest, path) };
  switch (rest.type) {
    case 'object':
      return { ...common, ...objectSchema(rest, rules, path) };
    case 'array':
      return { ...common, ...listSchema(rest, rules, path) };
    case 'string':
      return { ...common, ...stringSchema(rest, path) };
    case 'integer':
    case 'number':
      return { ...common, ...numberSchema(rest, path) };
    case 'boolean':
      return { ...common, ...requireConsumed(rest, path, { type: 'boolean' }) };
    default:
      // A field that takes any value has no keyword at all.
      return { ...common, ...requireConsumed(rest, path, { 'x-kubernetes-preserve-unknown-fields': true }) };
  }
}

function objectSchema(schema: JsonSchema, rules: RulesAt, path: string): StructuralSchema {
  const { properties = {}, required = [], additionalProperties, propertyNames: _names, ...rest } = schema;
  const { minProperties: _min, maxProperties: _max, ...others } = rest;
  const own = [...(isChoice(schema) ? [exactlyOne(Object.keys(properties))] : []), ...(rules[path] ?? [])];
  if (typeof additionalProperties === 'object' && Object.keys(additionalProperties).length === 0) {
    return requireConsumed(others, path, { type: 'object', 'x-kubernetes-preserve-unknown-fields': true });
  }
  if (typeof additionalProperties === 'object') {
    const values = structural(additionalProperties, rules, `${path}{}`);
    return requireConsumed(others, path, {
      type: 'object',
      additionalProperties: values,
      maxProperties: mapEntriesMax,
    });
  }
  const inner = Object.entries(properties).map(([key, property]) => {
    return [key, structural(property, rules, path === '' ? key : `${path}.${key}`)] as const;
  });
  return requireConsumed(others, path, {
    type: 'object',
    ...(inner.length > 0 && { properties: Object.fromEntries(inner) }),
    ...(required.length > 0 && { required }),
    ...(own.length > 0 && { 'x-kubernetes-validations': own }),
  });
}

function listSchema(
  { items, minItems, maxItems, ...rest }: JsonSchema,
  rules: RulesAt,
  path: string,
): StructuralSchema {
  if (!items) throw new ThawError('Internal', `${path}: found a list without items; Kubernetes needs them`);
  return requireConsumed(rest, path, {
    type: 'array',
    items: structural(items, rules, `${path}[]`),
    ...(minItems !== undefined && { minItems }),
    maxItems: maxItems ?? listLengthMax,
  });
}

/** The schema of a quantity, in the form that controller-tools writes. */
function intOrStringSchema({ anyOf = [], ...rest }: JsonSchema, path: string): StructuralSchema {
  const [whole, text, ...others] = anyOf;
  if (whole?.type !== 'integer' || text?.type !== 'string' || others.length > 0) {
    throw new ThawError('Internal', `${path}: found a union other than integer or string`);
  }
  return requireConsumed(rest, path, {
    anyOf: [{ type: 'integer' }, { type: 'string' }],
    ...(text.pattern !== undefined && { pattern: text.pattern }),
    'x-kubernetes-int-or-string': true,
  });
}

function stringSchema({ const: only, enum: values, minLength, maxLength, pattern, ...rest }: JsonSchema, path: string) {
  if (only !== undefined || values) {
    return requireConsumed(rest, path, { type: 'string', enum: values ?? [only] });
  }
  return requireConsumed(rest, path, {
    type: 'string',
    ...(pattern !== undefined && { pattern }),
    ...(minLength !== undefined && { minLength }),
    maxLength: maxLength ?? textLengthMax,
  });
}

function numberSchema(schema: JsonSchema, path: string): StructuralSchema {
  const { type, minimum, maximum, exclusiveMinimum, exclusiveMaximum, ...rest } = schema;
  const low = exclusiveMinimum ?? minimum;
  const high = exclusiveMaximum ?? maximum;
  const fitsInt32 = high !== undefined && high <= int32Max;
  return requireConsumed(rest, path, {
    type: type === 'integer' ? 'integer' : 'number',
    ...(type === 'integer' && { format: fitsInt32 ? 'int32' : 'int64' }),
    ...(low !== undefined && { minimum: low }),
    ...(exclusiveMinimum !== undefined && { exclusiveMinimum: true }),
    ...(high !== undefined && { maximum: high }),
    ...(exclusiveMaximum !== undefined && { exclusiveMaximum: true }),
  });
}

/** Returns the converted schema after checking that every source keyword except `type` was consumed. */
function requireConsumed(
  { type: _type, ...left }: JsonSchema,
  path: string,
  converted: StructuralSchema,
): StructuralSchema {
  const [keyword] = Object.keys(left);
  if (keyword === undefined) return converted;
  throw new ThawError(
    'Internal',
    `${path}: found the keyword ${keyword}, which cannot be converted to a structural schema`,
  );
}

/** The rule that exactly one of the keys is set, in the form that controller-tools writes, which has a low CEL cost. */
export function exactlyOne(keys: readonly string[]): CelRule {
  return { rule: `${presentCount(keys)} == 1`, message: `exactly one of ${keys.join(', ')} is expected` };
}

export function atMostOne(keys: readonly string[]): CelRule {
  return { rule: `${presentCount(keys)} <= 1`, message: `at most one of ${keys.join(', ')} is expected` };
}

function presentCount(keys: readonly string[]): string {
  return `[${keys.map((key) => `has(self.${key})`).join(', ')}].filter(x, x == true).size()`;
}
