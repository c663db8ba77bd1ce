import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Emoji, selectEmoji } from './emoji.ts';

test('80 images are taken evenly from the order of a category, and from nothing else', () => {
  const emoji = (i: number, category: string, has_img_google = true): Emoji => {
    return { category, image: `${i}.png`, sort_order: i, has_img_google };
  };
  const food = Array.from({ length: 160 }, (_, i) => emoji(i, 'Food & Drink')).reverse();
  const others = [emoji(-1, 'Flags'), emoji(1, 'Food & Drink', false)];
  const chosen = selectEmoji([...others, ...food], 'Food & Drink').map(({ image }) => image);
  assert.deepEqual(
    chosen,
    Array.from({ length: 80 }, (_, i) => `${2 * i}.png`),
  );
  const firstOf = (count: number) =>
    selectEmoji(food.slice(-count), 'Food & Drink')
      .slice(0, 5)
      .map((one) => one.sort_order)
      .join();
  assert.deepEqual([firstOf(80), firstOf(100)], ['0,1,2,3,4', '0,1,2,3,5']);
  assert.throws(() => firstOf(79), /Food & Drink has 79 /);
});
