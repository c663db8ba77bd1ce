import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JsonSchema } from '@thaw/job/schema/json-schema.ts';
import { type StructuralSchema, structural } from './structural-schema.ts';

const [whole, text] = [{ type: 'integer' }, { type: 'string' }] as const;

const translated: readonly (readonly [what: string, field: JsonSchema, expected: StructuralSchema])[] = [
  [
    'exclusive bounds become boolean flags',
    { type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 1 },
    { type: 'number', minimum: 0, maximum: 1, exclusiveMinimum: true, exclusiveMaximum: true },
  ],
  [
    'an integer below 2^31 has the format int32',
    { ...whole, maximum: 2 ** 31 - 1 },
    { ...whole, format: 'int32', maximum: 2 ** 31 - 1 },
  ],
  [
    'an integer that can reach 2^31 has the format int64',
    { ...whole, maximum: 2 ** 31 },
    { ...whole, format: 'int64', maximum: 2 ** 31 },
  ],
  ['a constant becomes an enum with one value', { ...text, const: 'a' }, { ...text, enum: ['a'] }],
  [
    'arrays and strings get a maximum length',
    { type: 'array', items: text },
    { type: 'array', items: { ...text, maxLength: 4096 }, maxItems: 256 },
  ],
  [
    'a quantity is marked as int-or-string',
    { anyOf: [whole, text] },
    { anyOf: [whole, text], 'x-kubernetes-int-or-string': true },
  ],
];

for (const [what, field, expected] of translated) {
  test(`in the generated CRD schema, ${what}`, () => assert.deepEqual(structural(field), expected));
}

test('converting an untyped array or an unsupported union to a CRD schema fails with the field path', () => {
  assert.throws(() => structural({ type: 'array' }, {}, 'spec.odd'), {
    message: /^spec\.odd: found a list without items/,
  });
  for (const anyOf of [
    [text, text],
    [whole, whole],
    [whole, text, text],
  ]) {
    assert.throws(() => structural({ anyOf }, {}, 'spec.odd'), { message: /^spec\.odd: found a union/ });
  }
});
