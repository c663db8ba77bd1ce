// The API server's validation of a CRD schema (apiextensions.k8s.io/v1: ValidateStructural, defaulting, CEL placement),
// for tests. It checks the parsed YAML, because the committed file is what users install.

import type { StructuralSchema } from '../structural-schema.ts';
import { valueProblems } from './structural-value.ts';

type Types = readonly NonNullable<StructuralSchema['type']>[];

/** The types that each keyword applies to; null: any. */
const keywords: Readonly<Record<string, Types | null>> = {
  type: null,
  description: null,
  default: null,
  enum: ['string', 'integer', 'number'],
  format: ['integer'],
  minimum: ['integer', 'number'],
  maximum: ['integer', 'number'],
  exclusiveMinimum: ['integer', 'number'],
  exclusiveMaximum: ['integer', 'number'],
  minLength: ['string'],
  maxLength: ['string'],
  pattern: ['string'],
  items: ['array'],
  minItems: ['array'],
  maxItems: ['array'],
  properties: ['object'],
  additionalProperties: ['object'],
  required: ['object'],
  minProperties: ['object'],
  maxProperties: ['object'],
  'x-kubernetes-preserve-unknown-fields': ['object'],
  'x-kubernetes-validations': ['object'],
};

const types: Types = ['object', 'array', 'string', 'integer', 'number', 'boolean'];

/** The location of a schema within the CRD. */
interface SchemaLocation {
  readonly path: string;
  readonly insideList: boolean;
  /**
   * Whether the schema is inside an object that has a default, whose rules are checked before inner defaults are filled
   * in.
   */
  readonly insideDefault: boolean;
}

export function structuralProblems(root: StructuralSchema): string[] {
  return [...rootProblems(root), ...problemsAt(root, { path: '', insideList: false, insideDefault: false })];
}

function rootProblems({ type, properties = {} }: StructuralSchema): string[] {
  const { metadata, apiVersion, kind } = properties;
  const problems = [];
  if (type !== 'object') problems.push('the root is not an object');
  if (apiVersion?.type !== 'string' || kind?.type !== 'string') problems.push('apiVersion or kind is not a string');
  const { properties: named = {}, ...rest } = metadata ?? {};
  if (JSON.stringify(rest) !== '{"type":"object"}') problems.push('metadata specifies more than its type and name');
  const others = Object.keys(named).filter((key) => key !== 'name' && key !== 'generateName');
  if (others.length > 0) problems.push(`metadata restricts ${others.join(', ')}`);
  return problems;
}

function problemsAt(schema: StructuralSchema, location: SchemaLocation): string[] {
  const { path } = location;
  const insideDefault = location.insideDefault || schema.default !== undefined;
  const own = [...keywordProblems(schema, path), ...boundProblems(schema, path), ...shapeProblems(schema, path)];
  const rules = ruleProblems(schema, { ...location, insideDefault });
  const preset = schema.default === undefined ? [] : valueProblems(schema, schema.default, `${path} default`);
  const inner = Object.entries(schema.properties ?? {}).flatMap(([key, property]) =>
    problemsAt(property, { ...location, path: `${path}.${key}`, insideDefault }),
  );
  const { items, additionalProperties } = schema;
  const entries = items ? problemsAt(items, { path: `${path}[]`, insideList: true, insideDefault }) : [];
  const values = additionalProperties
    ? problemsAt(additionalProperties, { path: `${path}{}`, insideList: true, insideDefault })
    : [];
  return [...own, ...rules, ...preset, ...inner, ...entries, ...values];
}

/** Keywords allowed together with `x-kubernetes-int-or-string`. */
const quantityKeywords: readonly string[] = ['anyOf', 'x-kubernetes-int-or-string', 'pattern', 'description'];

function keywordProblems(schema: StructuralSchema, path: string): string[] {
  if (schema['x-kubernetes-int-or-string']) {
    const others = Object.keys(schema).filter((keyword) => !quantityKeywords.includes(keyword));
    return others.map((keyword) => `${path}: ${keyword} on a quantity`);
  }
  const isAny = schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (schema.type === undefined && isAny) return [];
  if (schema.type === undefined || !types.includes(schema.type)) return [`${path}: the type is ${schema.type}`];
  return Object.keys(schema).flatMap((keyword) => {
    const allowed = keywords[keyword];
    if (allowed === undefined) return [`${path}: ${keyword} is forbidden`];
    return allowed === null || allowed.includes(schema.type as Types[number])
      ? []
      : [`${path}: ${keyword} on a ${schema.type}`];
  });
}

/** Checks that every string and array is bounded, and that bounds have the types that OpenAPI v3.0 requires. */
function boundProblems(schema: StructuralSchema, path: string): string[] {
  const { type, maxLength, maxItems, maxProperties, pattern } = schema;
  const problems = [];
  for (const [exclusive, bound] of [
    ['exclusiveMinimum', 'minimum'],
    ['exclusiveMaximum', 'maximum'],
  ] as const) {
    if (schema[exclusive] === undefined || (schema[exclusive] === true && schema[bound] !== undefined)) continue;
    problems.push(`${path}: ${exclusive} must be true and come with a ${bound}`);
  }
  if (type === 'string' && maxLength === undefined && !schema.enum && !/^\.(apiVersion|kind)$/.test(path)) {
    problems.push(`${path}: a string without a bound`);
  }
  if (type === 'array' && maxItems === undefined) problems.push(`${path}: a list without a bound`);
  if (schema.additionalProperties && maxProperties === undefined) problems.push(`${path}: a map without a bound`);
  if (pattern !== undefined) new RegExp(pattern);
  return problems;
}

function shapeProblems(schema: StructuralSchema, path: string): string[] {
  const { type, items, properties, additionalProperties, required = [] } = schema;
  const problems = required.filter((key) => !properties?.[key]).map((key) => `${path}: requires the unknown ${key}`);
  if (type === 'array' && !items) problems.push(`${path}: a list without items`);
  if (properties && additionalProperties !== undefined) {
    problems.push(`${path}: both properties and additionalProperties`);
  }
  return problems;
}

function ruleProblems(schema: StructuralSchema, { path, insideList, insideDefault }: SchemaLocation): string[] {
  return (schema['x-kubernetes-validations'] ?? []).flatMap(({ rule, message }) => {
    const problems = [];
    if (message === '') problems.push(`${path}: a rule without a message`);
    if (insideList && rule.includes('oldSelf')) problems.push(`${path}: oldSelf inside a list never runs`);
    if (insideDefault && !rule.includes('has(self.')) problems.push(`${path}: a rule that a default cannot meet`);
    for (const [, field = ''] of rule.matchAll(/\b(?:self|oldSelf)\.([A-Za-z.]+)/g)) {
      if (!has(schema, field.split('.'))) problems.push(`${path}: a rule about the unknown field ${field}`);
    }
    return problems;
  });
}

/** Whether a rule can read the field. It cannot read values of any type, nor lists of them. */
function has(schema: StructuralSchema | undefined, [key, ...rest]: readonly string[]): boolean {
  if (schema === undefined) return false;
  const inner = schema.items ?? schema;
  if (inner.type === undefined && !inner['x-kubernetes-int-or-string']) return false;
  return key === undefined || has(schema.properties?.[key], rest);
}
