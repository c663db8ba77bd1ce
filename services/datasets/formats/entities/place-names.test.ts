import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Counting } from '@thaw/common/text/characters.ts';
import { NamePlacer } from './place-names.ts';

type Name = readonly [start: number, end: number, text?: string];
type Text = readonly [text: string, ...names: Name[]];

/** The names of each text, or why it cannot be used, and the warnings. All names are of the class X. */
function placed(texts: readonly Text[], counting: Counting = 'characters') {
  const listed = texts.map(([text, ...names], line) => ({
    ...{ line, text, counting },
    names: names.map(([start, end, own]) => ({ classes: ['X'] as const, start, end, ...(own && { text: own }) })),
  }));
  const placer = new NamePlacer(listed);
  const found = listed.map((one) => {
    const { names, misplaced } = placer.place(one, `a:${one.line}`);
    return misplaced ?? names.map(({ start, end }) => one.text.slice(start, end)).join();
  });
  return { found, said: placer.said().join('\n') };
}

test('names that touch each other are both learned', () => {
  assert.deepEqual(
    placed([
      ['北京市上海', [0, 3], [3, 5]],
      ['北京上海市', [0, 2], [2, 5]],
    ]),
    { found: ['北京市,上海', '北京,上海市'], said: '' },
  );
});

test('a part of a name is told of, also where it has the same class', () => {
  const { found, said } = placed([['New York City', [0, 8], [0, 13], [4, 13]]]);
  assert.deepEqual(found, ['New York City']);
  assert.match(said, /^2 names in the list overlap others, .*: 2 of X, such as a:0 "York City", a:0 "New York"$/);
});

test('three of the names that end within a word are quoted, with forty characters at most', () => {
  const { said } = placed([
    ['x'.repeat(50), [0, 40]],
    ['y'.repeat(50), [0, 41]],
    ['Ann', [0, 2]],
    ['Bob', [0, 2]],
  ]);
  assert.match(
    said,
    /^4 names in the list begin or end within a word, .*: 4 of X, such as a:0 "x{40}", a:1 "y{40}…", a:2 "An"$/,
  );
});

test('a name is misplaced outside of its text, backwards, or where other letters stand', () => {
  for (const [name, expected] of [
    [[-1, 3], 'has a name from -1 to 3 in 8 characters'],
    [[0, 9], 'has a name from 0 to 9 in 8 characters'],
    [[3, 1], 'has a name from 3 to 1 in 8 characters'],
    [[2, 2, 'Ann'], 'has the name "Ann" at 2, where "" stands'],
    [[2, 2], ''],
    [[0, 3, 'ANN'], 'Ann'],
  ] as const)
    assert.deepEqual(placed([['Ann went', name]]).found, [expected]);
});

test('the form of a list tells how it counts where words do not', () => {
  const either: Text = ['🙂🙂 a b c', [5, 6]];
  assert.deepEqual([placed([either]).found, placed([either], 'units').found], [['b'], ['a']]);
  assert.deepEqual(placed([['🙂🙂 ab', [6, 7, 'b']], either]).found, ['b', 'a'], 'a name beside its place tells too');
});

test('a counting by which a name would begin or end within a word is not taken', () => {
  assert.deepEqual(placed([['🙂🙂 a bc', [5, 6]]]).found, ['a']);
  assert.deepEqual(placed([['🙂🙂🙂 a bc', [7, 8]]]).found, ['a']);
});

test('a name without its text is counted as most are', () => {
  const most: Text = ['🙂 Ann', [2, 5]];
  assert.deepEqual(placed([most, most, ['🙂 Ann', [3, 6]]]).found, [
    'Ann',
    'Ann',
    'has a name from 3 to 6 in 5 characters',
  ]);
});
