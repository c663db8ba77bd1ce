// The search for near-duplicates on the dataset of the full-size job, without training. The twins and their originals are
// files, which a trainer's loader reads through compact copies. The other clips pass through the same codec in one stream
// per class. The times do not include the feature store.

import path from 'node:path';
import { plainView } from '@thaw/common/data/epoch-order.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { pixelPrint, printBytesOf } from '@thaw/tasks/evaluation/pixel-print.ts';
import { packBlocks } from '@thaw/training/cache/block-positions.ts';
import { rowsOfBlock } from '@thaw/training/cache/input-level.ts';
import { copyRef, type SampleRef } from '@thaw/training/cache/level.ts';
import { PrintIndex } from '@thaw/training/duplicates/print-index.ts';
import {
  type DigitSplit,
  digitClasses,
  transcodeClips,
  twinNumbersFrom,
  writeMovingDigits,
  writeTwins,
} from '../../data/moving-digits.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../../harness/benchmark.ts';
import { openLoraLoader } from '../../video/copies.ts';
import { shares, twinShare } from './full-size.ts';

export interface TwinsResult {
  readonly videos: number;
  readonly planted: number;
  /** The twins that match their own original. */
  readonly found: number;
  /** The other clips of the validation and test sets, and those of them that match a training clip. */
  readonly heldOut: number;
  readonly falseMatches: number;
  readonly cpuSeconds: Readonly<Record<'fingerprints' | 'index' | 'search', number>>;
}

interface Clip {
  /** `CLASS/N` */
  readonly name: string;
  readonly label: number;
  readonly print: Int8Array;
}

const size = 32;
const shape = [8, size, size, 3];
const clipBytes = shape.reduce((product, length) => product * length);

export async function benchTwins({ sizes = [250_000] }: BenchmarkOptions, print: Print): Promise<TwinsResult[]> {
  const results: TwinsResult[] = [];
  for (const videos of sizes) {
    results.push(await measure(videos, print));
    print(JSON.stringify(results.at(-1)));
  }
  return results;
}

async function measure(videos: number, print: Print): Promise<TwinsResult> {
  const planted = twinShare * videos;
  print(`encoding ${planted} twins`);
  const { originals, twins } = await inFolder((folder) => printsOfFiles(folder, planted));
  const cpuSeconds = { fingerprints: 0, index: 0, search: 0 };
  const timed = <T>(part: keyof typeof cpuSeconds, work: () => T): T => {
    const before = process.cpuUsage();
    const result = work();
    const { user, system } = process.cpuUsage(before);
    cpuSeconds[part] += (user + system) / 1e6;
    return result;
  };
  const clipsOf = async (split: DigitSplit & keyof typeof shares): Promise<Clip[]> => {
    print(`generating ${shares[split] * videos} clips of ${split}`);
    const byClass: Clip[][] = [];
    for (const [label, { name, draw }] of (await digitClasses(split, shares[split] * videos)).entries()) {
      const pixels = await transcodeClips(draw(), size);
      const printAt = (_: unknown, i: number) => pixelPrint(pixels.subarray(i * clipBytes, (i + 1) * clipBytes), shape);
      const prints = timed('fingerprints', () => Array.from({ length: pixels.length / clipBytes }, printAt));
      byClass.push(prints.map((print, i) => ({ name: `${name}/${i}`, label, print })));
    }
    return byClass.flat();
  };
  const [train, heldOut] = [await clipsOf('train'), [...(await clipsOf('val')), ...(await clipsOf('test'))]];
  const printBytes = printBytesOf(shape);
  const prints = new Int8Array(train.length * printBytes);
  for (const [row, { name, print }] of train.entries()) prints.set(originals.get(name) ?? print, row * printBytes);
  const labels = Int32Array.from(train, ({ label }) => label);
  const index = timed('index', () => new PrintIndex(prints, { printBytes, labels }));
  const originalOf = (print: Int8Array) => train[timed('search', () => index.find(print))?.row ?? -1]?.name;
  return {
    videos,
    planted,
    found: [...twins].filter(([name, print]) => originalOf(print) === name).length,
    heldOut: heldOut.length,
    falseMatches: heldOut.filter(({ print }) => originalOf(print) !== undefined).length,
    cpuSeconds,
  };
}

/** Returns the fingerprints of the twins and of their originals, both by the original's name. */
async function printsOfFiles(folder: string, planted: number) {
  const splitFolder = (split: DigitSplit) => path.join(folder, 'clips', split);
  for (const split of ['train', 'val', 'test'] as const)
    await writeMovingDigits(splitFolder(split), split, split === 'train' ? planted : 1);
  await writeTwins(splitFolder('train'), splitFolder('test'), planted);
  const { prepared, loader } = await openLoraLoader(folder, { size, gpus: 0, readsCopies: true });
  const printsOf = async (set: 'train' | 'test', numbersFrom: number): Promise<Map<string, Int8Array>> => {
    const { ids } = prepared.manifest.sets[set];
    const all = Array.from({ length: ids.length }, (_, index): SampleRef => ({ set, index, view: plainView }));
    const prints = new Map<string, Int8Array>();
    for (const refs of packBlocks(all, { blockSize: blockSizeOf(prepared.graph) })) {
      const copies = rowsOfBlock(await loader.loadBlock(refs.map(copyRef)), loader.reader.copies?.rowBytes ?? 0);
      const { input } = await loader.loadBlock(refs, [], copies);
      for (const [row, { index }] of refs.entries()) {
        const { dir, name } = path.parse(String(ids.at(index)));
        const [number, pixels] = [Number(name) - numbersFrom, input.subarray(row * clipBytes, (row + 1) * clipBytes)];
        if (number >= 0) prints.set(`${path.basename(dir)}/${number}`, pixelPrint(pixels, shape));
      }
    }
    return prints;
  };
  return { originals: await printsOf('train', 0), twins: await printsOf('test', twinNumbersFrom) };
}
