// Locates the ffmpeg that decodes videos and HEIC photos. Container images include it; elsewhere it is downloaded on
// first use. An ffmpeg on PATH is never used: another version may decode different frames and so change the weights.

import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { cachedFfmpeg } from '../../setup/locations.mjs';
import { fetchMissing } from '../../setup/parts.mjs';
import { ffmpeg } from '../../setup/pins.mjs';
import { SetupError, timed } from '../../setup/run.mjs';
import { ThawError } from '../errors/thaw-error.ts';
import { installedImage } from './installed-image.ts';

export const ffmpegVersion: string = ffmpeg.program;

const inImage = new URL('../../../bin/ffmpeg', import.meta.url);

/** Path of ffmpeg; null if it is not installed. */
export function installedFfmpeg(env: NodeJS.ProcessEnv): string | null {
  return [fileURLToPath(inImage), cachedFfmpeg(env)].find((file) => existsSync(file)) ?? null;
}

/** Path of ffmpeg, which is downloaded if necessary. Throws SetupMissing. */
export async function ffmpegProgram(env: NodeJS.ProcessEnv = process.env): Promise<string> {
  const file = installedFfmpeg(env);
  if (file !== null) return file;
  if (installedImage() !== null) {
    throw new ThawError(
      'SetupMissing',
      'this container image has no ffmpeg to decode videos and HEIC photos; build one with `thaw k8s images build`',
    );
  }
  try {
    await fetchMissing(['ffmpeg'], env, timed);
  } catch (cause) {
    if (!(cause instanceof SetupError)) throw cause;
    throw new ThawError('SetupMissing', cause.message, { cause });
  }
  return cachedFfmpeg(env);
}
