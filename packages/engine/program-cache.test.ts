import assert from 'node:assert/strict';
import { test } from 'node:test';
import { programCache } from './program-cache.ts';

/** A program cache, and the numbers of the programs created and freed. */
function aShelf() {
  const shelf = programCache();
  const freed: number[] = [];
  let made = 0;
  const open = (key: string, folded: readonly string[]) =>
    shelf.open({
      key,
      folded: new Set(folded),
      make() {
        const number = ++made;
        return { number, dispose: () => void freed.push(number) };
      },
    });
  return { shelf, freed, open };
}

test('a compiled program is reused until a frozen weight that it embeds as a constant changes', () => {
  const { shelf, freed, open } = aShelf();
  open('stage', ['frozen']).dispose();
  const again = open('stage', ['frozen']);
  assert.equal(again.number, 1);
  shelf.changed(['trained']);
  again.dispose();
  assert.equal(open('other', []).number, 2);
  assert.deepEqual(freed, []);
  shelf.changed(['trained', 'frozen']);
  assert.deepEqual(freed, [1]);
  assert.equal(open('stage', ['frozen']).number, 3);
});

test('a compiled program that is in use when the weights change is freed only after it is released', () => {
  const { shelf, freed, open } = aShelf();
  const used = open('stage', ['frozen']);
  shelf.changed(['frozen']);
  assert.deepEqual(freed, []);
  used.dispose();
  assert.deepEqual(freed, [1]);
  assert.equal(open('stage', ['frozen']).number, 2);
});

test('the program cache never hands out a compiled program that is already in use', () => {
  const { freed, open } = aShelf();
  const first = open('stage', []);
  const second = open('stage', []);
  assert.deepEqual([first.number, second.number], [1, 2]);
  second.dispose();
  assert.deepEqual(freed, [2]);
  first.dispose();
  assert.equal(open('stage', []).number, 1);
});

test('disposing of the program cache frees all programs except those in use', () => {
  const { shelf, freed, open } = aShelf();
  open('a', []).dispose();
  const used = open('b', []);
  shelf.dispose();
  assert.deepEqual(freed, [1]);
  used.dispose();
  assert.deepEqual(freed, [1, 2]);
});

test('a compiled program from a cache hit is not freed while in use, even if the weights change', () => {
  const { shelf, freed, open } = aShelf();
  open('stage', ['frozen']).dispose();
  const again = open('stage', ['frozen']);
  shelf.changed(['frozen']);
  assert.deepEqual([again.number, open('stage', ['frozen']).number, freed], [1, 2, []]);
});
