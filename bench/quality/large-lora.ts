// Compares kinds of optimizer step, and compact copies with originals, in the LoRA stage of a large video job. A PyTorch
// version of the recipe trains one block of V-JEPA 2 on the moving digits, and scores 10,000 clips of other handwriting.

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import pMap from 'p-map';
import { videoPython } from '../../test/support/torch.ts';
import { type DigitSplit, writeMovingDigits } from '../data/moving-digits.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { chosenPython, runPeer } from '../harness/peer.ts';
import { saveResult } from '../harness/result-file.ts';
import { sides, throughMosaics } from './mosaic-clips.ts';

interface Settings {
  /** The clips of one optimizer step, or of one round of local steps. */
  readonly batch: number;
  readonly rate: number;
  readonly epochs: number;
  /** A gradient is one step late, and is computed at weights that are extrapolated by this many steps. */
  readonly forecast?: number;
  /** The model trains on compact copies, and is tested on originals that Thaw has resized. */
  readonly readsCopies?: true;
  readonly local?: { readonly shards: number; readonly steps: number };
}

export interface LargeLoraResult {
  readonly clips: number;
  readonly method: string;
  readonly settings: Settings;
  /** The test accuracy of each seed, after each stage. */
  readonly head: readonly number[];
  readonly lora: readonly number[];
}

const base = { batch: 256, rate: 1e-3, epochs: 3 };
const methods: Readonly<Record<string, Settings>> = {
  synchronous: base,
  overlapped: { ...base, rate: 7.1e-4, forecast: 1.5 },
  local: { ...base, local: { shards: 32, steps: 4 } },
  copies: { ...base, readsCopies: true },
  'lower-rate': { ...base, rate: 7.1e-4 },
  'overlapped-full-rate': { ...base, forecast: 1.5 },
};

const testClips = 10_000;

export async function benchLargeLora(options: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  const { sizes = [48_000], passes: seeds = 3 } = options;
  const python = await chosenPython(options.python, videoPython);
  await inFolder(async (root) => {
    for (const clips of sizes) {
      const chosen = namedCases(methods, options.methods);
      const splitsOf = async (side: number, train: Decoder, test: Decoder) => ({
        side,
        train: await rawClips(root, { split: 'train', clips }, train),
        test: await rawClips(root, { split: 'test', clips: testClips }, test),
      });
      const originals = await splitsOf(sides.original, wholeFrames, wholeFrames);
      const copies =
        chosen.some(([, one]) => one.readsCopies) && (await splitsOf(sides.input, copiedFrames, resizedFrames));
      let saved = Promise.resolve();
      const measure = async ([method, settings]: [string, Settings]): Promise<void> => {
        const scores = await inFolder((folder) =>
          runPeer<Pick<LargeLoraResult, 'head' | 'lora'>>(python, 'quality/large_lora.py', folder, {
            ...(settings.readsCopies ? copies : originals),
            ...settings,
            seeds,
          }),
        );
        const result: LargeLoraResult = { clips, method, settings, ...scores };
        print(JSON.stringify(result));
        saved = saved.then(() => saveResult('large-lora', result, ['clips', 'method']));
        await saved;
      };
      await pMap(chosen, measure, { concurrency: Math.min(6, availableParallelism()) });
    }
  }, options.folder);
  return [];
}

/** Returns the gray frames of a folder's clips. */
type Decoder = (folder: string, files: readonly string[]) => Promise<Uint8Array>;

/** Returns a folder with one file of frames for each class. */
async function rawClips(root: string, { split, clips }: { split: DigitSplit; clips: number }, decode: Decoder) {
  const videos = path.join(root, `${split}-${clips}`);
  const raw = `${videos}-${decode.name}`;
  if (existsSync(raw)) return raw;
  await writeMovingDigits(videos, split, clips);
  await mkdir(`${raw}.partial`, { recursive: true });
  const decodeClass = async (name: string): Promise<void> => {
    const folder = path.join(videos, name);
    await writeFile(path.join(`${raw}.partial`, name), await decode(folder, await readdir(folder)));
  };
  const classes = (await readdir(videos)).filter((name) => path.extname(name) === '');
  await pMap(classes, decodeClass, { concurrency: availableParallelism() });
  await rename(`${raw}.partial`, raw);
  return raw;
}

async function wholeFrames(folder: string, files: readonly string[]): Promise<Uint8Array> {
  await writeFile(`${folder}.txt`, files.map((file) => `file ${path.basename(folder)}/${file}\n`).join(''));
  const input = ['-v', 'error', '-nostdin', '-threads', '1', '-f', 'concat', '-i', `${folder}.txt`];
  const args = [...input, '-fps_mode', 'passthrough', '-pix_fmt', 'gray', '-f', 'rawvideo', 'pipe:1'];
  return (await promisify(execFile)(await ffmpegProgram(), args, { encoding: 'buffer', maxBuffer: 2 ** 31 })).stdout;
}

async function resizedFrames(folder: string, files: readonly string[]): Promise<Uint8Array> {
  return throughMosaics(await wholeFrames(folder, files), 'originals');
}

async function copiedFrames(folder: string, files: readonly string[]): Promise<Uint8Array> {
  return throughMosaics(await wholeFrames(folder, files), 'copies');
}
