// `example:emoji`: 640 emoji images in eight Unicode categories, from the npm package emoji-datasource-google. They are
// small color drawings of things that also occur in ImageNet: animals, food, places and tools.

import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import { ensureExample } from '@thaw/fetching/packages/ensure-example.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { emojiPackage } from '@thaw/fetching/packages/package-pins.ts';
import { spread } from '../formats/shared/typical.ts';

/** Folder names by Unicode category. People are excluded, because hundreds of them differ only in skin tone. */
const folders: ReadonlyMap<string, string> = new Map([
  ['Activities', 'activities'],
  ['Animals & Nature', 'animals'],
  ['Flags', 'flags'],
  ['Food & Drink', 'food'],
  ['Objects', 'objects'],
  ['Smileys & Emotion', 'smileys'],
  ['Symbols', 'symbols'],
  ['Travel & Places', 'travel'],
]);
const imagesPerCategory = 80;

export interface Emoji {
  readonly category: string;
  /** File name of the image. */
  readonly image: string;
  readonly sort_order: number;
  readonly has_img_google: boolean;
}

/**
 * Generates the example and returns its folder, which has one subfolder per class. Throws SourceNotFound if the
 * download fails.
 */
export function exampleEmoji(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  return ensureExample(`emoji-${imagesPerCategory}-v1`, cacheDirectory, (work) =>
    withPackage(emojiPackage, { what: 'example:emoji', fetching }, (unpacked) =>
      writeImages(path.join(unpacked, 'package'), work),
    ),
  );
}

/** Writes the images, with the transparent background replaced by white. */
async function writeImages(source: string, target: string): Promise<void> {
  const { default: sharp } = await import('sharp'); // native module, loaded lazily so `thaw doctor` starts without it
  const list = JSON.parse(await readFile(path.join(source, 'emoji.json'), 'utf8')) as Emoji[];
  for (const [category, folder] of folders) {
    await mkdir(path.join(target, folder));
    for (const { image } of selectEmoji(list, category)) {
      const flattened = sharp(path.join(source, 'img', 'google', '64', image)).flatten({ background: '#ffffff' });
      await flattened.png().toFile(path.join(target, folder, image));
    }
  }
}

/** Selects emoji of a category, evenly spaced in sort order for variety. */
function selectEmoji(list: readonly Emoji[], category: string): Emoji[] {
  const all = list.filter((emoji) => emoji.category === category && emoji.has_img_google);
  invariant(all.length >= imagesPerCategory, `${category} has ${all.length} images`);
  all.sort((a, b) => a.sort_order - b.sort_order);
  return spread(all, imagesPerCategory);
}
