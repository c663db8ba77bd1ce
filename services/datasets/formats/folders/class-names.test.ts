import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nameWarnings } from './class-names.ts';

const column = { placeOf: () => 'list.csv:2' };

for (const [joined, ...others] of [
  ['weather#urgent', 'weather', 'cooking'],
  ['cooking; weather', 'weather', 'cooking'],
  ["['weather', 'urgent']", 'weather'],
] as const) {
  test(`several labels in one name are a warning: ${joined}`, () => {
    const [found, ...more] = nameWarnings(column, [joined, ...others]);
    assert.ok(found?.startsWith(`"${joined}" (list.csv:2): a class of its own, though it looks like several labels`));
    assert.deepEqual(more, []);
  });
}

test('names with commas of their own are none', () => {
  assert.deepEqual(nameWarnings(column, ['tench, Tinca tinca', 'goldfish, Carassius auratus', 'C#', 'C']), []);
});

test('three names are said, and how many more there are', () => {
  const named = (...names: string[]) =>
    nameWarnings(
      column,
      names.map((name) => `${name}\uFFFD`),
    )
      .join()
      .replaceAll('\uFFFD', '');
  assert.match(named(...'abc'), /^"a", "b", "c": /);
  assert.match(named(...'abcde'), /^"a", "b", "c" and 2 more: /);
});

test('a full stop and wide letters make twins, and letters beyond Latin-1 were not misread', () => {
  assert.match(nameWarnings(column, ['cat', 'cat.', 'ｃａｔ']).join(), /^"cat" and "cat\.", "cat" and "ｃａｔ": /);
  assert.deepEqual(nameWarnings(column, ['1', '1.', 'ŁÃ©']), []);
});
