// `example:scenes`: 210 synthetic images with bounding boxes and masks of birds, fruits, mammals and vehicles. Emoji
// are pasted onto photographs, so the annotations are computed and pixel-exact. No emoji occurs in two splits.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { keyedStream, permutation } from '@thaw/common/random/stream.ts';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import { ensureExample } from '@thaw/fetching/packages/ensure-example.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { emojiPackage } from '@thaw/fetching/packages/package-pins.ts';
import type { Emoji } from './emoji.ts';
import type { RgbaImage } from './scene.ts';
import { sceneAnnotations } from './scene-annotations.ts';
import { loadImage, openPhotographs, type SceneFolder, sceneSeed, writeSplit } from './scene-splits.ts';

interface EmojiSplit {
  readonly folder: SceneFolder;
  readonly images: number;
  /** Cumulative fraction of each class's emoji that this split and the preceding splits use. */
  readonly emojiUntil: number;
}

const sets: readonly EmojiSplit[] = [
  { folder: 'train', images: 120, emojiUntil: 0.65 },
  { folder: 'valid', images: 30, emojiUntil: 0.75 },
  { folder: 'test', images: 60, emojiUntil: 1 },
];

/** Class names by Unicode subcategory. */
const classes: ReadonlyMap<string, string> = new Map([
  ['animal-bird', 'bird'],
  ['food-fruit', 'fruit'],
  ['animal-mammal', 'mammal'],
  ['transport-ground', 'vehicle'],
]);

/** Short names of excluded emoji, which show only a part, a trace or a symbol of their class. */
const excludedEmoji = new Set([
  ...['feather', 'feet', 'pig_nose', 'wing', 'wheel', 'roller_skate', 'station', 'busstop', 'octagonal_sign'],
  ...['traffic_light', 'vertical_traffic_light', 'rotating_light', 'construction', 'fuelpump', 'oil_drum'],
  ...['motorway', 'railway_track'],
]);

/**
 * Generates the example and returns its folder, which has one subfolder per split. Throws SourceNotFound if a download
 * fails.
 */
export function exampleScenes(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  return ensureExample('scenes-v1', cacheDirectory, async (work) => {
    const use = { what: 'example:scenes', fetching };
    const photographsOf = await openPhotographs(use);
    await withPackage(emojiPackage, use, async (unpacked) => {
      const source = path.join(unpacked, 'package');
      const list = JSON.parse(await readFile(path.join(source, 'emoji.json'), 'utf8')) as SceneEmoji[];
      for (const { folder, images } of sets) {
        const objects = new Map<string, RgbaImage[]>();
        for (const [name, emoji] of emojiOf(list, folder)) {
          const files = emoji.map((one) => path.join(source, 'img', 'google', '64', one.image));
          objects.set(name, await Promise.all(files.map(loadImage)));
        }
        const set = { folder, images, objects, photographs: photographsOf(folder) };
        await writeSplit(work, set, sceneAnnotations([...classes.values()]));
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

/** Returns a split's emoji by class. A composed emoji (black cat) is in the same split as its base emoji (cat). */
export function emojiOf(list: readonly SceneEmoji[], folder: SceneFolder): ReadonlyMap<string, SceneEmoji[]> {
  const index = sets.findIndex((set) => set.folder === folder);
  return new Map(
    [...classes].map(([subcategory, name]) => {
      const all = list.filter((emoji) => {
        return emoji.subcategory === subcategory && emoji.has_img_google && !excludedEmoji.has(emoji.short_name);
      });
      all.sort((a, b) => a.sort_order - b.sort_order);
      const kinds = [...new Set(all.map(baseCodePoint))];
      const order = [...permutation(keyedStream(sceneSeed, 'example', 'emoji', name), kinds.length)];
      const until = (set?: EmojiSplit): number => Math.round((set?.emojiUntil ?? 0) * kinds.length);
      const chosen = order.slice(until(sets[index - 1]), until(sets[index])).map((i) => kinds[i]);
      return [name, all.filter((emoji) => chosen.includes(baseCodePoint(emoji)))];
    }),
  );
}

function baseCodePoint({ unified }: SceneEmoji): string {
  return unified.split('-')[0] as string;
}
