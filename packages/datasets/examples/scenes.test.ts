import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emojiOf, type SceneEmoji } from './scenes.ts';

const emoji = (subcategory: string, i: number, unified = (0x1f400 + i).toString(16)): SceneEmoji => {
  return {
    subcategory,
    unified,
    short_name: `${subcategory}-${i}`,
    image: `${unified}.png`,
    sort_order: i,
    has_img_google: true,
  };
};
const subcategories = ['animal-bird', 'food-fruit', 'animal-mammal', 'transport-ground'];
const list = subcategories.flatMap((name) => Array.from({ length: 20 }, (_, i) => emoji(name, i)));

test('the emoji example divides each class into disjoint training, validation and test sets', () => {
  const sets = (['train', 'valid', 'test'] as const).map((set) => emojiOf(list, set));
  for (const name of ['bird', 'fruit', 'mammal', 'vehicle']) {
    const chosen = sets.map((set) => set.get(name) ?? []);
    assert.deepEqual(
      chosen.map(({ length }) => length),
      [13, 2, 5],
    );
    assert.equal(new Set(chosen.flat()).size, 20);
  }
});

test('the emoji example puts the variants of an emoji in the same split as the emoji itself', () => {
  const joined = Array.from({ length: 20 }, (_, i) =>
    emoji('animal-mammal', 100 + i, `${(0x1f400 + i).toString(16)}-200d-2b1b`),
  );
  const feet = { ...emoji('animal-mammal', 200), short_name: 'feet' };
  for (const set of ['train', 'valid', 'test'] as const) {
    const alone = (emojiOf(list, set).get('mammal') ?? []).map(({ unified }) => unified);
    const found = (emojiOf([...list, ...joined, feet], set).get('mammal') ?? []).map(({ unified }) => unified);
    assert.deepEqual(found, [...alone, ...alone.map((unified) => `${unified}-200d-2b1b`)]);
  }
});

test('the train/test assignment in the emoji example does not depend on the input order', () => {
  const ten = list.slice(0, 10);
  const mixed = [{ ...emoji('animal-bird', 30), has_img_google: false }, ...ten.toReversed()];
  for (const [set, count] of [
    ['train', 7],
    ['valid', 1],
    ['test', 2],
  ] as const) {
    const birds = emojiOf(mixed, set).get('bird');
    assert.deepEqual([birds?.length, birds], [count, emojiOf(ten, set).get('bird')]);
  }
});
