import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classNameWarnings } from './class-names.ts';

const column = { locationOf: () => 'list.csv:2' };

for (const [joined, ...others] of [
  ['weather#urgent', 'weather', 'cooking'],
  ['cooking; weather', 'weather', 'cooking'],
  ["['weather', 'urgent']", 'weather'],
] as const) {
  test(`a class name that contains several labels causes a warning: ${joined}`, () => {
    const [found, ...more] = classNameWarnings(column, [joined, ...others]);
    assert.ok(found?.startsWith(`"${joined}" (list.csv:2): `) && found.includes('several labels'));
    assert.deepEqual(more, []);
  });
}

test('ImageNet-style class names such as "tench, Tinca tinca" cause no multi-label warning', () => {
  assert.deepEqual(classNameWarnings(column, ['tench, Tinca tinca', 'goldfish, Carassius auratus', 'C#', 'C']), []);
});

test('the warning about garbled class names lists three names and counts the rest', () => {
  const named = (...names: string[]) =>
    classNameWarnings(
      column,
      names.map((name) => `${name}\uFFFD`),
    )
      .join()
      .replaceAll('\uFFFD', '');
  assert.match(named(...'abc'), /^"a", "b", "c": /);
  assert.match(named(...'abcde'), /^"a", "b", "c" and 2 more: /);
});

test('class names that differ only by a final period or full-width letters cause a warning', () => {
  assert.match(classNameWarnings(column, ['cat', 'cat.', 'ｃａｔ']).join(), /^"cat" and "cat\.", "cat" and "ｃａｔ": /);
  assert.deepEqual(classNameWarnings(column, ['1', '1.', 'ŁÃ©']), []);
});

test('class names that look like duplicates, missing values or encoding errors cause warnings', () => {
  const warned = (...classes: readonly string[]) =>
    classNameWarnings({ locationOf: (name) => `line of ${name}` }, classes);
  assert.deepEqual(warned('a', 'A', 'cat', 'dog', '1', '2'), []);
  assert.match(warned('Cat', 'cat')[0] ?? '', /^"Cat" and "cat": .*case/);
  assert.match(warned('1', '1.0', 'b1', 'B1', 'b2', 'B2', 'b3', 'B3')[0] ?? '', /^"1" and "1\.0", .* and 1 more: /);
  assert.match(warned('nan', 'x')[0] ?? '', /^"nan" \(line of nan\): .*missing label/);
  assert.match(warned('caf\uFFFD', 'x')[0] ?? '', /lost characters/);
  assert.match(warned('CafÃ©', 'x')[0] ?? '', /^"CafÃ©" for "Café": /);
  assert.deepEqual(warned('Café', 'thé'), []);
});
