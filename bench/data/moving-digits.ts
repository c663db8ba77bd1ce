// Generates a video dataset of any size, in which no two clips are alike. A handwritten digit (MNIST, LeCun et al.) moves
// over a blocky background, past a fainter one that stands still. The class is the digit and its direction, such as
// `7-left`. Each split has its own handwriting.

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { keyedStream, type RandomStream } from '@thaw/common/random/stream.ts';
import { exampleDigits } from '@thaw/datasets/examples/digits.ts';
import pMap from 'p-map';
import sharp from 'sharp';
import { cacheDirectory } from '../../packages/setup/cache-folder.mjs';

const [side, frames, glyphSide, tileSide] = [48, 8, 28, 4];
const encodingOptions =
  `-v error -nostdin -f rawvideo -pix_fmt gray -s ${side}x${side} -r ${frames} -i pipe:0 ` +
  `-threads 1 -c:v libx264 -preset ultrafast -crf 18 -g ${frames} -pix_fmt yuv420p`;
/** A twin's name does not reveal its original. */
export const twinNumbersFrom = 900_000;
const directions = { right: [1, 0], left: [-1, 0], down: [0, 1], up: [0, -1] } as const;

/** The range of each digit's 500 images that a split uses. `new` stands for videos that arrive after training. */
const handwriting = { train: [0, 380], val: [380, 420], test: [420, 460], new: [460, 500] } as const;

export type DigitSplit = keyof typeof handwriting;

/** The images of each digit, as 28 x 28 gray levels. */
type Glyphs = readonly (readonly Uint8Array[])[];

/**
 * Writes `folder/CLASS/N.mp4`, clips of one second at 48 x 48. `clips` is rounded up to a multiple of the 40 classes. A
 * smaller dataset is a subset of a larger one. An interrupted call keeps its finished classes.
 */
export async function writeMovingDigits(folder: string, split: DigitSplit, clips: number): Promise<void> {
  const missing = (await digitClasses(split, clips)).filter(({ name }) => !existsSync(path.join(folder, name)));
  const writeClass = ({ name, draw }: DigitClass) => encodeClips(draw(), path.join(folder, name));
  await pMap(missing, writeClass, { concurrency: availableParallelism() + 1 });
}

export interface DigitClass {
  readonly name: string;
  /** Returns the gray levels of the class's clips, [clips, 8, 48, 48]. */
  draw(): Buffer;
}

export async function digitClasses(split: DigitSplit, clips: number): Promise<DigitClass[]> {
  const glyphs = await readGlyphs(split);
  const labels = [...glyphs.keys()].flatMap((digit) =>
    Object.entries(directions).map(([name, direction]) => ({ name: `${digit}-${name}`, digit, direction })),
  );
  return labels.map(({ name, ...label }) => ({
    name,
    draw() {
      const stream = keyedStream(0, 'example', 'moving-digits', split, name);
      const length = Math.ceil(clips / labels.length);
      return Buffer.concat(Array.from({ length }, () => drawClip(glyphs, label, stream)));
    },
  }));
}

/** Encodes drawn clips like their files, but in one stream, and decodes them to [clips, 8, size, size, 3]. */
export async function transcodeClips(pixels: Buffer, size: number): Promise<Buffer> {
  const pipe = async (input: Buffer, options: string): Promise<Buffer> => {
    const settings = { encoding: 'buffer', maxBuffer: Number.POSITIVE_INFINITY } as const;
    const running = promisify(execFile)(await ffmpegProgram(), `${options} pipe:1`.split(' '), settings);
    running.child.stdin?.end(input);
    return (await running).stdout;
  };
  const scaling = `-vf scale=${size}:${size}:flags=bicubic+accurate_rnd+bitexact -pix_fmt rgb24 -fps_mode passthrough`;
  const stream = await pipe(pixels, `${encodingOptions} -f h264`);
  return pipe(stream, `-v error -nostdin -threads 1 -f h264 -i pipe:0 ${scaling} -f rawvideo`);
}

/** Encodes `count` clips of one folder again, at a lower quality and another size, into the same classes of another. */
export async function writeTwins(from: string, to: string, count: number): Promise<void> {
  const classes = (await readdir(from)).sort();
  const writeTwin = async (index: number): Promise<void> => {
    const [name, clip] = [classes[index % classes.length] as string, Math.floor(index / classes.length)];
    const twin = path.join(to, name, `${twinNumbersFrom + clip}.mp4`);
    if (existsSync(twin)) return;
    const encoding = `-vf scale=64:64 -threads 1 -c:v libx264 -crf ${28 + (index % 5)} -f mp4`.split(' ');
    const input = ['-v', 'error', '-nostdin', '-y', '-i', path.join(from, name, `${clip}.mp4`)];
    await promisify(execFile)(await ffmpegProgram(), [...input, ...encoding, `${twin}.partial`]);
    await rename(`${twin}.partial`, twin);
  };
  await pMap(Array(count).keys(), writeTwin, { concurrency: availableParallelism() });
}

async function readGlyphs(split: DigitSplit): Promise<Glyphs> {
  const root = await exampleDigits(cacheDirectory(process.env));
  return pMap([...Array(10).keys()], async (digit) => {
    const names = (await readdir(path.join(root, `${digit}`))).sort().slice(...handwriting[split]);
    return pMap(names, (name) =>
      sharp(path.join(root, `${digit}`, name))
        .extractChannel(0)
        .raw()
        .toBuffer(),
    );
  });
}

interface Label {
  readonly digit: number;
  readonly direction: readonly [x: number, y: number];
}

function drawClip(glyphs: Glyphs, { digit, direction }: Label, stream: RandomStream): Uint8Array {
  const between = (low: number, high: number): number => low + (high - low) * stream.uniform();
  const sprite = (of: number, size: number, brightness: number): Sprite => {
    const images = glyphs[of] as readonly Uint8Array[];
    const image = images[stream.below(images.length)] as Uint8Array;
    return transformed(image, { size, brightness, radians: between(-0.26, 0.26) });
  };
  const tiles = Array.from({ length: (side / tileSide) ** 2 }, () => stream.below(50));
  const tileOf = (at: number): number => Math.floor(at / tileSide);
  const background = new Uint8Array(side * side).map(
    (_, i) => tiles[tileOf(Math.floor(i / side)) * (side / tileSide) + tileOf(i % side)] as number,
  );
  const still = sprite(stream.below(10), 14 + stream.below(6), 0.5);
  draw(background, still, stream.below(side - still.size), stream.below(side - still.size));

  const moving = sprite(digit, 26 + stream.below(7), 1);
  const speed = between(1, 2);
  const [xs, ys] = direction.map((sign) => {
    const velocity = sign * speed + between(-0.3, 0.3);
    const travel = Math.round(velocity * (frames - 1));
    const first = Math.max(0, -travel) + stream.below(side - moving.size - Math.abs(travel) + 1);
    return Array.from({ length: frames }, (_, frame) => first + Math.round(velocity * frame));
  }) as [number[], number[]];
  const clip = new Uint8Array(frames * background.length);
  for (let frame = 0; frame < frames; frame++) {
    const pixels = clip.subarray(frame * background.length, (frame + 1) * background.length);
    pixels.set(background);
    draw(pixels, moving, xs[frame] as number, ys[frame] as number);
  }
  return clip;
}

interface Sprite {
  readonly size: number;
  readonly pixels: Uint8Array;
}

/** Rotates and resizes an image, with bilinear interpolation. */
function transformed(
  image: Uint8Array,
  { size, radians, brightness }: Readonly<Record<'size' | 'radians' | 'brightness', number>>,
): Sprite {
  const [cos, sin] = [(Math.cos(radians) * glyphSide) / size, (Math.sin(radians) * glyphSide) / size];
  const at = (x: number, y: number): number => (x < 0 || x >= glyphSide ? 0 : (image[y * glyphSide + x] ?? 0));
  const [from, to] = [(glyphSide - 1) / 2, (size - 1) / 2];
  const pixels = new Uint8Array(size * size).map((_, i) => {
    const [dx, dy] = [(i % size) - to, Math.floor(i / size) - to];
    const [x, y] = [from + cos * dx - sin * dy, from + sin * dx + cos * dy];
    const [left, top] = [Math.floor(x), Math.floor(y)];
    const upper = at(left, top) * (left + 1 - x) + at(left + 1, top) * (x - left);
    const lower = at(left, top + 1) * (left + 1 - x) + at(left + 1, top + 1) * (x - left);
    return brightness * (upper * (top + 1 - y) + lower * (y - top));
  });
  return { size, pixels };
}

function draw(frame: Uint8Array, { size, pixels }: Sprite, left: number, top: number): void {
  for (let y = 0; y < size; y++) {
    for (let x = 0; x < size; x++) {
      const at = (top + y) * side + left + x;
      frame[at] = Math.max(frame[at] as number, pixels[y * size + x] as number);
    }
  }
}

/** One ffmpeg process encodes all clips of a class, and starts a file at each key frame. */
async function encodeClips(pixels: Buffer, folder: string): Promise<void> {
  const partial = `${folder}.partial`;
  await rm(partial, { recursive: true, force: true });
  await mkdir(partial, { recursive: true });
  const options = `${encodingOptions} -f segment -segment_time 1 -reset_timestamps 1 %d.mp4`;
  const encoding = promisify(execFile)(await ffmpegProgram(), options.split(' '), { cwd: partial });
  encoding.child.stdin?.end(pixels);
  await encoding;
  await rename(partial, folder);
}
