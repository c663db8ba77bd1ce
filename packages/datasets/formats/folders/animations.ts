// Finds the animated images that a video task reads as clips. Still images and previews of the videos are not clips.

import path from 'node:path';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import pMap from 'p-map';
import { readFile } from '../../storage/mounts.ts';
import { isSampleFile } from '../data-path.ts';
import { withoutExtension } from '../shared/path-parts.ts';
import { spread } from '../shared/typical.ts';

type ClipFiles = Pick<SampleFiles, 'extensions' | 'animationExtensions'>;

const probedFilesMax = 32;
const concurrency = 8;
/** Matches the `_preview` of a_preview.gif, and the `previews/` of previews/a.gif. */
const previewWords = /(?<=^|\/)(previews?|thumb(nail)?s?|gifs?)\/|[ ._-](preview|thumb(nail)?)$/gi;

/** Returns the files that may be clips by their names: those that are not named after a video. */
export function animationCandidates(files: Iterable<string>, of: ClipFiles): string[] {
  const { animationExtensions: extensions } = of;
  if (!extensions) return [];
  const candidates: string[] = [];
  for (const file of files) {
    if (isFrameFolder(file)) return [];
    if (isSampleFile({ extensions }, file)) candidates.push(file);
  }
  if (candidates.length === 0) return [];
  const videos = new Set<string>();
  for (const file of files) if (isSampleFile(of, file)) videos.add(file).add(withoutExtension(file));
  return candidates.filter(
    (file) => !videos.has(withoutExtension(file)) && !videos.has(withoutExtension(file).replace(previewWords, '')),
  );
}

/** Returns the animated clips among the files below `root`. All are opened only if some of them disagree. */
export async function animatedClips(root: string, files: Iterable<string>, of: ClipFiles): Promise<string[]> {
  const animatedAmong = async (some: readonly string[]): Promise<string[]> => {
    const ifAnimated = async (file: string) => ((await isStill(path.join(root, file))) ? [] : [file]);
    return (await pMap(some, ifAnimated, { concurrency })).flat();
  };
  const candidates = animationCandidates(files, of);
  const probed = spread(candidates, probedFilesMax);
  const found = await animatedAmong(probed);
  if (found.length === probed.length) return candidates;
  return found.length === 0 || probed.length === candidates.length ? found : animatedAmong(candidates);
}

/** False for an unreadable file, so that it is reported as a bad sample. */
async function isStill(file: string): Promise<boolean> {
  const { default: sharp } = await import('sharp');
  try {
    const bytes = await readFile(file);
    const { format, pages = 1 } = await sharp(bytes).metadata();
    // sharp reads only the first frame of an APNG.
    return format === 'png' ? !bytes.includes('acTL') : pages === 1;
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code === 'BucketUnavailable') throw thrown;
    return false;
  }
}
