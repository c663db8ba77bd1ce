// `example:scenes`: 210 pictures with boxes and masks of birds, fruits, mammals and vehicles. Nobody took or labelled
// them: emoji are laid over photographs, so that the place of each object is known to the pixel. No emoji is in two sets.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { keyedStream, permutation } from '@thaw/common/random/stream.ts';
import type { Fetching } from '@thaw/fetching/fetching.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { madeExample } from '@thaw/fetching/packages/made-example.ts';
import { emojiPackage } from '@thaw/fetching/packages/package-pins.ts';
import type { Emoji } from './emoji.ts';
import type { Picture } from './scene.ts';
import { sceneList } from './scene-list.ts';
import { openPhotographs, pictureIn, type SceneFolder, sceneSeed, writeSet } from './scene-sets.ts';

interface EmojiSet {
  readonly folder: SceneFolder;
  readonly pictures: number;
  /** The share of each class's emoji that this set and the sets before it take together. */
  readonly emojiUntil: number;
}

const sets: readonly EmojiSet[] = [
  { folder: 'train', pictures: 120, emojiUntil: 0.65 },
  { folder: 'valid', pictures: 30, emojiUntil: 0.75 },
  { folder: 'test', pictures: 60, emojiUntil: 1 },
];

/** Classes by Unicode's subcategories. */
const classes: ReadonlyMap<string, string> = new Map([
  ['animal-bird', 'bird'],
  ['food-fruit', 'fruit'],
  ['animal-mammal', 'mammal'],
  ['transport-ground', 'vehicle'],
]);

/** Short names of emoji that are left out: they show a part, a trace or a sign of something, not the thing itself. */
const notWhole = new Set([
  ...['feather', 'feet', 'pig_nose', 'wing', 'wheel', 'roller_skate', 'station', 'busstop', 'octagonal_sign'],
  ...['traffic_light', 'vertical_traffic_light', 'rotating_light', 'construction', 'fuelpump', 'oil_drum'],
  ...['motorway', 'railway_track'],
]);

/**
 * Makes the example and returns its folder, with one for each set. Throws SourceNotFound where a package cannot be
 * fetched.
 */
export function exampleScenes(cacheDirectory: string, fetching?: Fetching): Promise<string> {
  return madeExample('scenes-v1', cacheDirectory, async (work) => {
    const use = { what: 'example:scenes', fetching };
    const photographsOf = await openPhotographs(use);
    await withPackage(emojiPackage, use, async (unpacked) => {
      const source = path.join(unpacked, 'package');
      const list = JSON.parse(await readFile(path.join(source, 'emoji.json'), 'utf8')) as SceneEmoji[];
      for (const { folder, pictures } of sets) {
        const objects = new Map<string, Picture[]>();
        for (const [name, emoji] of emojiOf(list, folder)) {
          const files = emoji.map((one) => path.join(source, 'img', 'google', '64', one.image));
          objects.set(name, await Promise.all(files.map(pictureIn)));
        }
        const set = { folder, pictures, objects, photographs: photographsOf(folder) };
        await writeSet(work, set, sceneList([...classes.values()]));
      }
    });
  });
}

export interface SceneEmoji extends Pick<Emoji, 'image' | 'sort_order' | 'has_img_google'> {
  readonly subcategory: string;
  readonly short_name: string;
  /** Code points, such as 1F408-200D-2B1B: a cat, joined with a black square. */
  readonly unified: string;
}

/** Emoji of a set by class. One that is composed from another, as a black cat from a cat, is in the same set. */
export function emojiOf(list: readonly SceneEmoji[], folder: SceneFolder): ReadonlyMap<string, SceneEmoji[]> {
  const place = sets.findIndex((set) => set.folder === folder);
  return new Map(
    [...classes].map(([subcategory, name]) => {
      const all = list.filter((emoji) => {
        return emoji.subcategory === subcategory && emoji.has_img_google && !notWhole.has(emoji.short_name);
      });
      all.sort((a, b) => a.sort_order - b.sort_order);
      const kinds = [...new Set(all.map(kindOf))];
      const order = [...permutation(keyedStream(sceneSeed, 'example', 'emoji', name), kinds.length)];
      const until = (set?: EmojiSet): number => Math.round((set?.emojiUntil ?? 0) * kinds.length);
      const chosen = order.slice(until(sets[place - 1]), until(sets[place])).map((i) => kinds[i]);
      return [name, all.filter((emoji) => chosen.includes(kindOf(emoji)))];
    }),
  );
}

function kindOf({ unified }: SceneEmoji): string {
  return unified.split('-')[0] as string;
}
