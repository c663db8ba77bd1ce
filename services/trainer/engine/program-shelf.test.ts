import assert from 'node:assert/strict';
import { test } from 'node:test';
import { programShelf } from './program-shelf.ts';

/** A shelf, and which programs were made and freed, by number. */
function aShelf() {
  const shelf = programShelf();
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

test('a program that was put back is taken out again, until a weight that it keeps changes', () => {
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

test('one in use stays as it is when a weight changes, and is freed after', () => {
  const { shelf, freed, open } = aShelf();
  const used = open('stage', ['frozen']);
  shelf.changed(['frozen']);
  assert.deepEqual(freed, []);
  used.dispose();
  assert.deepEqual(freed, [1]);
  assert.equal(open('stage', ['frozen']).number, 2);
});

test('two at once are two', () => {
  const { freed, open } = aShelf();
  const first = open('stage', []);
  const second = open('stage', []);
  assert.deepEqual([first.number, second.number], [1, 2]);
  second.dispose();
  assert.deepEqual(freed, [2]);
  first.dispose();
  assert.equal(open('stage', []).number, 1);
});

test('nothing outlives the shelf but what is in use', () => {
  const { shelf, freed, open } = aShelf();
  open('a', []).dispose();
  const used = open('b', []);
  shelf.dispose();
  assert.deepEqual(freed, [1]);
  used.dispose();
  assert.deepEqual(freed, [1, 2]);
});

test('a program that was taken out again is in use like a new one', () => {
  const { shelf, freed, open } = aShelf();
  open('stage', ['frozen']).dispose();
  const again = open('stage', ['frozen']);
  shelf.changed(['frozen']);
  assert.deepEqual([again.number, open('stage', ['frozen']).number, freed], [1, 2, []]);
});
