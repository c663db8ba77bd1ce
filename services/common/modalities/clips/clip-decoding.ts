// Process-wide video decoding resources: the pool of ffmpeg shells, and the request batchers that use it.

import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import { type DecodingShells, decodesAtOnce, decodingShells } from '../ffmpeg/decoding-shells.ts';
import { filmsOf, opened, talkative, videoSeconds, videosMax } from '../ffmpeg/ffmpeg-words.ts';
import { GatheredWork } from '../ffmpeg/gathered-work.ts';
import type { Content, FileSeconds } from '../modality.ts';
import { type ClipPixels, clipsTogether } from './clips-together.ts';
import type { PlacedClip } from './pictures-at.ts';

export class ClipDecoding {
  readonly shells: DecodingShells;
  readonly headers: GatheredWork<Content, FileSeconds>;
  readonly clips: GatheredWork<PlacedClip, ClipPixels>;

  constructor(shells: DecodingShells) {
    this.shells = shells;
    this.headers = new GatheredWork(shells, headersTogether);
    this.clips = new GatheredWork(shells, clipsTogether);
  }
}

export const clipDecoding = new ClipDecoding(decodingShells);

/** The useful number of concurrent clip requests: the next batch fills while the current one is decoded. */
export const clipsAtOnce = 2 * videosMax * decodesAtOnce;

/** Reads the headers of several files in one ffmpeg run, which stops at the first file without a valid header. */
async function headersTogether(
  shell: DecodingShell,
  videos: readonly Content[],
): Promise<readonly (FileSeconds | null)[]> {
  await shell.take(...videos);
  const { said } = await shell.run([...talkative, ...videos.flatMap((_, i) => opened(i))]);
  const [, ...inputs] = said.split(/^\[info\] Input #/m);
  return inputs.map((input) => (filmsOf(input).length > 0 ? (videoSeconds(input) ?? 'unsaid') : null));
}

/** Reads the header of the shell's video. Throws BadSample if there is no video stream. */
export async function lookedInto(
  shell: DecodingShell,
): Promise<{ readonly said: string; readonly seconds: number | null }> {
  const { said } = await shell.run([...talkative, ...opened()]);
  return { said, seconds: videoSeconds(said) };
}

/** Returns a file's duration in seconds, according to its header. */
export async function videoFileSeconds(
  video: Content,
  { headers, shells }: ClipDecoding = clipDecoding,
): Promise<FileSeconds> {
  const found = await headers.ask(video);
  if (found !== null) return found;
  const alone = shells.use(async (shell) => {
    await shell.take(video);
    return (await lookedInto(shell)).seconds ?? 'unsaid';
  });
  // Decoding reports the reason later.
  return alone.catch(() => 'unreadable');
}
