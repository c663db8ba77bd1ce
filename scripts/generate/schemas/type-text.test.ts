import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JsonSchema } from '@thaw/job/schema/json-schema.ts';
import { typeText } from './type-text.ts';

const cases: readonly (readonly [field: JsonSchema, text: string])[] = [
  [{ type: 'number' }, 'number'],
  [{ type: 'number', minimum: 0, maximum: 1 }, 'number, 0..1'],
  [{ type: 'number', maximum: 5 }, 'number ≤ 5'],
  [{ type: 'number', exclusiveMinimum: 0, maximum: 1 }, 'number > 0, ≤ 1'],
  [{ type: 'number', minimum: 0, exclusiveMaximum: 1 }, 'number ≥ 0, < 1'],
  [{ type: 'integer', minimum: 2, maximum: Number.MAX_SAFE_INTEGER }, 'integer ≥ 2'],
  [{ anyOf: [{ type: 'integer' }, { type: 'string' }] }, 'integer or string'],
  [{ type: 'array', items: { type: 'number' }, minItems: 3, maxItems: 3 }, 'list of 3 numbers'],
  [{ type: 'array', items: { type: 'string' }, minItems: 1, maxItems: 4 }, 'list of strings, at most 4'],
  [{ type: 'object', additionalProperties: { type: 'number' } }, 'map of numbers'],
];

for (const [field, text] of cases) {
  test(`a field's schema type is rendered as "${text}"`, () => assert.equal(typeText(field, []), text));
}
