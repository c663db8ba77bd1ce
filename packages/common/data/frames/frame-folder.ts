// Reads a folder of extracted frames as if it were a video file. Hashing, sending and decoding such a sample therefore
// work as for any other video. The synchronous functions are for the threads that hash a dataset.

import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { framesAmong } from './frame-names.ts';
import { frameVideo, frameVideoBytes } from './frame-video.ts';

export type SampleStats = Pick<Stats, 'ino' | 'size' | 'mtimeMs' | 'ctimeMs'> & {
  /** The paths of the frames in order, if the sample is a folder. */
  readonly frames?: readonly string[];
};

/** Whether a sample's path is that of a folder of frames, which listings mark with a trailing slash. */
export const isFrameFolder = (location: unknown): location is `${string}/` =>
  typeof location === 'string' && location.endsWith('/');

/** Like path.resolve(), but keeps the mark of a folder of frames. */
export function resolveSample(root: string, location: string): string {
  return path.resolve(root, location) + (isFrameFolder(location) ? '/' : '');
}

/** Number of frames that are open at once. */
const concurrentFrames = 16;

/** Returns the attributes of a file, or of the video that a folder of frames represents. Throws I/O errors. */
export async function statSample(location: string): Promise<SampleStats> {
  const own = await stat(location);
  if (!isFrameFolder(location)) return own;
  const frames = await listFrames(location);
  return combined(own, frames, await inBatches(frames, (frame) => stat(frame)));
}

export function statSampleSync(location: string): SampleStats {
  const own = statSync(location);
  if (!isFrameFolder(location)) return own;
  const frames = framePaths(location, readdirSync(location));
  const each = frames.map((frame) => statSync(frame));
  return combined(own, frames, each);
}

/** Returns the paths of a folder's frames in order. Throws I/O errors, and ENOENT if there are none. */
export async function listFrames(folder: string): Promise<string[]> {
  return framePaths(folder, await readdir(folder));
}

/** Returns the video that the frames represent. Throws I/O errors. */
export async function readFrames(frames: readonly string[]): Promise<Buffer> {
  return frameVideo(await inBatches(frames, (frame) => readFile(frame)), formatOf(frames));
}

export function readFramesSync(frames: readonly string[]): Buffer {
  const contents = frames.map((frame) => readFileSync(frame));
  return frameVideo(contents, formatOf(frames));
}

function framePaths(folder: string, names: readonly string[]): string[] {
  const frames = framesAmong(names);
  if (frames.length > 0) return frames.map(({ name }) => path.join(folder, name));
  throw Object.assign(new Error('the folder has no numbered frames'), { code: 'ENOENT', syscall: 'scandir' });
}

/** The folder's own change time covers renamed frames. Its modification time is left out, because copies lose it. */
function combined({ ino, ctimeMs }: Stats, frames: readonly string[], each: readonly Stats[]): SampleStats {
  return {
    ino,
    size: frameVideoBytes(each.map(({ size }) => size)),
    mtimeMs: each.reduce((latest, frame) => Math.max(latest, frame.mtimeMs), 0),
    ctimeMs: each.reduce((latest, frame) => Math.max(latest, frame.ctimeMs), ctimeMs),
    frames,
  };
}

function formatOf([first = '']: readonly string[]): 'jpeg' | 'png' {
  return /\.png$/i.test(first) ? 'png' : 'jpeg';
}

async function inBatches<T>(frames: readonly string[], read: (frame: string) => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  for (let at = 0; at < frames.length; at += concurrentFrames)
    results.push(...(await Promise.all(frames.slice(at, at + concurrentFrames).map(read))));
  return results;
}
