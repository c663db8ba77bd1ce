import assert from 'node:assert/strict';
import { test } from 'node:test';
import { booleanIn, numberIn, structureIn } from './cell-values.ts';

test('a table cell with a JSON, Python or NumPy literal is parsed into a list or object', () => {
  for (const [cell, value] of [
    ['["a", 1]', ['a', 1]],
    [String.raw`('it\'s', "a\nb\xe9", None, True,)`, ["it's", 'a\nbé', null, true]],
    ["{'text': array(['Rome'], dtype=object), 'start': array([13], dtype=int32)}", { text: ['Rome'], start: [13] }],
    ["[{'a': np.int64(1)}\n {'a': 2.}]", [{ a: 1 }, { a: 2 }]],
  ] as const)
    assert.deepEqual(structureIn(cell), value);
  for (const text of ['(see above)', '[1] says so', "{'a': }", '[[1]', '[1)']) assert.equal(structureIn(text), text);
});

test('table cells such as "1.5" and "False" are parsed as numbers and booleans', () => {
  assert.deepEqual([' 1.5', 2, '', 'x', null].map(numberIn), [1.5, 2, undefined, undefined, undefined]);
  assert.deepEqual(['False', 0, true, '1.0', '', null].map(booleanIn), [
    false,
    false,
    true,
    true,
    undefined,
    undefined,
  ]);
});
