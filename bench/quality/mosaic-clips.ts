// Passes tiny clips through the data path of the main job. A copy of a tiny clip is nearly lossless, so the clips become
// the tiles and segments of videos at that job's 224 pixels.

import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { defaultAugmentation } from '@thaw/job/rules/video-recipe.ts';
import { defaultCopyRecipe } from '@thaw/tasks/modalities/clips/copies/copy-recipe.ts';
import { openClipReader } from '@thaw/tasks/modalities/clips/open-reader.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import type { SampleCopies } from '@thaw/tasks/modalities/modality.ts';
import { inFolder } from '../harness/benchmark.ts';

export const sides = { original: 48, input: 32 };
const [frames, segments, tiles] = [8, 4, 7];
const clipsPerVideo = segments * tiles ** 2;

const size = tiles * sides.input;
const reader = openClipReader({
  settings: { frames, segments, sampling: 'uniform', height: size, width: size, resize: 'squash' } as ClipSettings,
  augment: defaultAugmentation,
  // As in the main job, a copy then has 0.3 bytes for each pixel of its distinct frames.
  copyRecipe: { ...defaultCopyRecipe, bytesPerSide: 54 },
});
const copies = reader.copies as SampleCopies;

/** Takes gray clips of the original side, and returns them at the input's side. */
export async function throughMosaics(clips: Uint8Array, source: 'originals' | 'copies'): Promise<Uint8Array> {
  const count = clips.length / frames / sides.original ** 2;
  const resized = new Uint8Array(count * frames * sides.input ** 2);
  for (let first = 0; first < count; first += clipsPerVideo) {
    const mosaic = new Uint8Array(clipsPerVideo * frames * sides.original ** 2);
    eachPixel(sides.original, first, (inClips, inMosaic) => {
      mosaic[inMosaic] = clips[inClips % clips.length] as number;
    });
    const colors = await inFolder(async (folder) => {
      const bytes = await encodeLosslessly(mosaic, path.join(folder, 'mosaic.mp4'));
      return source === 'copies' ? copies.read(await copies.make({ bytes }), null) : reader.read({ bytes }, null);
    });
    eachPixel(sides.input, first, (inClips, inMosaic) => {
      if (inClips < resized.length) resized[inClips] = colors[3 * inMosaic + 1] as number;
    });
  }
  return resized;
}

/** Visits the two offsets of each pixel of the video that starts with the clip `first`. */
function eachPixel(side: number, first: number, visit: (inClips: number, inMosaic: number) => void): void {
  let inClips = first * frames * side ** 2;
  for (let clip = 0; clip < clipsPerVideo; clip++) {
    const [segment, row, column] = [
      clip % segments,
      Math.floor(clip / segments / tiles),
      Math.floor(clip / segments) % tiles,
    ];
    for (let frame = segment * frames; frame < (segment + 1) * frames; frame++)
      for (let y = (frame * tiles + row) * side; y < (frame * tiles + row + 1) * side; y++)
        for (let x = column * side; x < (column + 1) * side; x++) visit(inClips++, y * tiles * side + x);
  }
}

async function encodeLosslessly(pixels: Uint8Array, file: string): Promise<string> {
  const side = tiles * sides.original;
  const input = `-v error -nostdin -f rawvideo -pix_fmt gray -s ${side}x${side} -r ${frames} -i pipe:0`;
  const output = '-threads 1 -c:v libx264 -preset ultrafast -qp 0 -pix_fmt yuv420p';
  const encoding = promisify(execFile)(await ffmpegProgram(), [...`${input} ${output}`.split(' '), file]);
  encoding.child.stdin?.end(pixels);
  await encoding;
  return file;
}
