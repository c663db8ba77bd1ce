// Writes synthetic H.264 videos in three classes.

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';

const classes = ['blue', 'green', 'red'] as const;
const videoSeconds = 10;
/** Number of videos per class that are encoded. The others are copies with a different embedded name. */
const encoded = 3;

/** Writes 340 x 256 videos and their table. The validation and test sets each have `heldShare` of `clips`. */
export async function writeVideos(folder: string, clips: number, heldShare = 0.2): Promise<void> {
  await mkdir(path.join(folder, 'videos'));
  const held = Math.max(classes.length, Math.round(clips * heldShare));
  const rows = [['path', 'label', 'split']];
  const made = new Map<string, Buffer>();
  for (let i = 0; i < clips + 2 * held; i++) {
    const label = classes[i % classes.length] as string;
    const kind = `${label}${Math.floor(i / classes.length) % encoded}`;
    const video = made.get(kind) ?? (await encodedVideo(folder, { label, shift: made.size }));
    made.set(kind, video);
    const file = path.join(folder, 'videos', `${i}.mp4`);
    await writeFile(file, uniqueMp4(video, i));
    rows.push([file, label, i < clips ? 'train' : i < clips + held ? 'validation' : 'test']);
  }
  await writeFile(path.join(folder, 'clips.csv'), `${rows.map((row) => row.join()).join('\n')}\n`);
}

/** Makes a file unique with an MP4 box that players ignore. */
export function uniqueMp4(video: Buffer, number: number): Buffer {
  return Buffer.concat([video, Buffer.from(`\0\0\0\x10free${String(number).padStart(8, '0')}`, 'latin1')]);
}

async function encodedVideo(folder: string, { label, shift }: { label: string; shift: number }): Promise<Buffer> {
  const file = path.join(folder, 'one.mp4');
  const tinted = `drawbox=w=${120 + 20 * shift}:h=100:color=${label}:t=fill,noise=alls=4:allf=t`;
  const pattern = `testsrc2=s=340x256:r=25:d=${videoSeconds},${tinted}`;
  await ffmpeg(['-f', 'lavfi', '-i', pattern, '-pix_fmt', 'yuv420p', '-c:v', 'libx264', file]);
  return readFile(file);
}
