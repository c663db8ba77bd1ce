import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classWeightsSchema } from './class-weights.ts';

test('a class called __proto__ keeps its weight', () => {
  const perClass: unknown = JSON.parse('{"__proto__": 2, "__proto__s": 3}');
  assert.deepEqual(classWeightsSchema.parse({ perClass }), { perClass: { '__proto__ ': 2, __proto__s: 3 } });
});

test('per-class weights must map class names to positive numbers', () => {
  for (const perClass of [null, 2, [1, 2], { cat: 0 }]) {
    assert.equal(classWeightsSchema.safeParse({ perClass }).success, false, JSON.stringify(perClass));
  }
});
