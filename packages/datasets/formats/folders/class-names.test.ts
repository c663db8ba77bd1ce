import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classNameWarnings, requireDistinctClasses } from './class-names.ts';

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

test('two spellings of one class are refused', () => {
  for (const [classes, message] of [
    [['cat', 'cat.', 'ｃａｔ'], /^all\.csv: .*"cat" and "cat\.", "cat" and "ｃａｔ" /],
    [['Cat', 'cat'], /"Cat" and "cat"/],
    [['1', '1.0', 'b1', 'B1', 'b2', 'B2', 'b3', 'B3'], /"1" and "1\.0", .* and 1 more /],
  ] as const)
    assert.throws(() => requireDistinctClasses(classes, 'all.csv'), { code: 'DataInvalid', message });
  requireDistinctClasses(['a', 'A', 'cat', '1', '1.', '2'], 'all.csv');
});

test('class names that look like missing values or encoding errors cause warnings', () => {
  const warned = (...classes: readonly string[]) =>
    classNameWarnings({ locationOf: (name) => `line of ${name}` }, classes);
  assert.deepEqual(warned('a', 'A', 'cat', 'dog', '1', '2'), []);
  assert.match(warned('nan', 'x')[0] ?? '', /^"nan" \(line of nan\): .*missing label/);
  assert.match(warned('caf\uFFFD', 'x')[0] ?? '', /lost characters/);
  assert.match(warned('CafÃ©', 'x')[0] ?? '', /^"CafÃ©" for "Café": /);
  assert.deepEqual(warned('Café', 'thé', 'ŁÃ©'), []);
});
