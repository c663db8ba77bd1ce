import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OffsetConvention } from '@thaw/common/text/characters.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { EntityAligner } from './align-entities.ts';

type Name = readonly [start: number, end: number, text?: string];
type Text = readonly [text: string, ...names: Name[]];

/** The entities of each text, or why it cannot be used, and the warnings. All entities are of the class X. */
function placed(texts: readonly Text[], counting: OffsetConvention = 'characters') {
  const listed = texts.map(([text, ...names], line) => ({
    line,
    text,
    counting,
    names: names.map(([start, end, own]) => ({ classes: ['X'] as const, start, end, ...(own && { text: own }) })),
  }));
  const placer = new EntityAligner(listed);
  const found = listed.map((one) => {
    const { names, misplaced } = placer.align(one, `a:${one.line}`);
    return misplaced ?? names.map(({ start, end }) => one.text.slice(start, end)).join();
  });
  return { found, said: placer.warnings().join('\n') };
}

test('two directly adjacent entities are kept as separate entities', () => {
  assert.deepEqual(
    placed([
      ['北京市上海', [0, 3], [3, 5]],
      ['北京上海市', [0, 2], [2, 5]],
    ]),
    { found: ['北京市,上海', '北京,上海市'], said: '' },
  );
});

test('an entity nested inside another entity causes a warning, even if both have the same class', () => {
  const { found, said } = placed([['New York City', [0, 8], [0, 13], [4, 13]]]);
  assert.deepEqual(found, ['New York City']);
  assert.match(said, /^2 entities overlap .*: 2 X, such as a:0 "York City", a:0 "New York"$/);
});

test('the warning about entities that end inside a word quotes at most three examples', () => {
  const { said } = placed([
    ['x'.repeat(50), [0, 40]],
    ['y'.repeat(50), [0, 41]],
    ['Ann', [0, 2]],
    ['Bob', [0, 2]],
  ]);
  assert.match(said, /^4 entities .*inside a word, .*: 4 X, such as a:0 "x{40}", a:1 "y{40}…", a:2 "An"$/);
});

test('an entity that covers only part of a hashtag causes a warning', () => {
  assert.match(placed([['in #Rome', [4, 8]]]).said, /^1 entity starts or ends inside a word, .* "Rome"$/);
  assert.equal(placed([['in #Rome', [3, 8]]]).said, '');
});

test('an entity is reported as misaligned if its offsets are invalid or do not match its quoted text', () => {
  for (const [name, expected] of [
    [[-1, 3], / -1 to 3 .* 8 characters$/],
    [[0, 9], / 0 to 9 .* 8 characters$/],
    [[3, 1], / 3 to 1 .* 8 characters$/],
    [[2, 2, 'Ann'], /"Ann" at offset 2, .* ""$/],
    [[2, 2], /^$/],
    [[0, 3, 'ANN'], /^Ann$/],
  ] as const)
    assertMessages(placed([['Ann went', name]]).found, [expected]);
});

test("ambiguous entity offsets are read in the file format's default unit (code points or UTF-16)", () => {
  const either: Text = ['🙂🙂 a b c', [5, 6]];
  assert.deepEqual([placed([either]).found, placed([either], 'units').found], [['b'], ['a']]);
  assert.deepEqual(placed([['🙂🙂 ab', [6, 7, 'b']], either]).found, ['b', 'a'], 'the entity text also decides');
});

test('entity offsets are read as UTF-16 if reading them as code points would misalign them with words', () => {
  assert.deepEqual(placed([['🙂🙂 a bc', [5, 6]]]).found, ['a']);
  assert.deepEqual(placed([['🙂🙂🙂 a bc', [7, 8]]]).found, ['a']);
});

test('the unit of entity offsets (code points or UTF-16) is decided by the majority of the texts', () => {
  const most: Text = ['🙂 Ann', [2, 5]];
  assertMessages(placed([most, most, ['🙂 Ann', [3, 6]]]).found, [/^Ann$/, /^Ann$/, / 3 to 6 .* 5 characters$/]);
});
