// Building blocks for status schemas. The types ensure that no field is omitted.

import type { StructuralSchema } from './structural-schema.ts';

export type FieldsOf<T> = { readonly [Field in keyof T]-?: StructuralSchema };

/** Maximum string length. Thaw's error messages are shorter. */
export const textLengthMax = 65_536;
const entriesMax = 4096;

export const text = (description: string): StructuralSchema => ({
  type: 'string',
  description,
  maxLength: textLengthMax,
});
export const count = (description: string): StructuralSchema => ({ type: 'integer', format: 'int64', description });
export const number = (description: string): StructuralSchema => ({ type: 'number', description });
export const time = (description: string): StructuralSchema => text(`${description}, such as 2030-01-31T12:00:00Z.`);
export const object = (
  description: string,
  properties: NonNullable<StructuralSchema['properties']>,
): StructuralSchema => ({
  type: 'object',
  description,
  properties,
});
export const numbers = (description: string): StructuralSchema => ({
  type: 'object',
  description,
  additionalProperties: { type: 'number' },
  maxProperties: entriesMax,
});
export const texts = (description: string): StructuralSchema => ({
  type: 'object',
  description,
  additionalProperties: { type: 'string', maxLength: textLengthMax },
  maxProperties: entriesMax,
});
export const list = (description: string, items: StructuralSchema): StructuralSchema => ({
  type: 'array',
  description,
  items,
  maxItems: entriesMax,
});
