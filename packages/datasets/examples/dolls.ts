// `example:dolls`: 330 synthetic images of jointed dolls with the 17 COCO body keypoints. Drawn dolls are pasted onto
// photographs, so the keypoints are computed and exact. No doll occurs in two splits.

import { keyedStream } from '@thaw/common/random/stream.ts';
import type { DownloadListener } from '@thaw/fetching/download-listener.ts';
import { ensureExample } from '@thaw/fetching/packages/ensure-example.ts';
import { cocoPerson } from '../formats/annotations/keypoints/coco-person.ts';
import { resolveSkeleton } from '../formats/annotations/keypoints/resolve-skeleton.ts';
import { drawDoll } from './doll.ts';
import { sceneAnnotations } from './scene-annotations.ts';
import { openPhotographs, sceneFolders, sceneSeed, writeSplit } from './scene-splits.ts';

const what = 'example:dolls';
const imageCounts = { train: 240, valid: 30, test: 60 } as const;
/** Size of a split's pool of dolls, per image. */
const dollsPerImage = 3;
/** Range of the side length of a doll's image, as a fraction of the scene's height. */
const side = [0.45, 0.9] as const;

/**
 * Generates the example and returns its folder, which has one subfolder per split. Throws SourceNotFound if a download
 * fails.
 */
export function exampleDolls(cacheDirectory: string, fetching?: DownloadListener): Promise<string> {
  return ensureExample('dolls-v1', cacheDirectory, async (work) => {
    const photographsOf = await openPhotographs({ what, fetching });
    const skeleton = resolveSkeleton([{ location: what, count: cocoPerson.names.length, names: cocoPerson.names }]);
    for (const folder of sceneFolders) {
      const images = imageCounts[folder];
      const dolls = Array.from({ length: dollsPerImage * images }, (_, doll) =>
        drawDoll(keyedStream(sceneSeed, 'example', 'doll', folder, doll)),
      );
      const set = {
        folder,
        images,
        side,
        objects: new Map([['doll', dolls]]),
        photographs: photographsOf(folder),
      };
      await writeSplit(work, set, sceneAnnotations(['doll'], skeleton));
    }
  });
}
