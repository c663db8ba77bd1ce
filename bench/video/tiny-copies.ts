// The CPU time per clip of a CPU trainer's loader on moving digits, with shared ffmpeg runs versus one clip per run. It does
// not include the feature store or downloads.

import path from 'node:path';
import { plainView } from '@thaw/common/data/epoch-order.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { packBlocks } from '@thaw/training/cache/block-positions.ts';
import { rowsOfBlock } from '@thaw/training/cache/input-level.ts';
import { copyRef, type Row, type SampleRef } from '@thaw/training/cache/level.ts';
import pMap from 'p-map';
import { writeMovingDigits } from '../data/moving-digits.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';
import { openLoraLoader } from './copies.ts';
import { cpuSeconds } from './cpu-seconds.ts';

export interface TinyCopiesResult extends Record<'aloneSeconds' | 'sharedSeconds', number> {
  readonly work: string;
}

/** The clips of a pass. Fewer suffice for one clip per run, whose fixed cost is all in the clip. */
const clips = { alone: 64, shared: 640 };

export function benchTinyCopies({ cases, passes = 5 }: BenchmarkOptions, print: Print): Promise<TinyCopiesResult[]> {
  namedCases({ tiny: null }, cases);
  return inFolder(async (folder) => {
    for (const split of ['train', 'val', 'test'] as const)
      await writeMovingDigits(path.join(folder, 'clips', split), split, split === 'train' ? clips.shared : 40);
    const { prepared, loader } = await openLoraLoader(folder, { size: 32, gpus: 0, readsCopies: true });
    const copies = new Map<number, Row | undefined>();
    const viewsOf = (refs: readonly SampleRef[], view: number) =>
      loader.loadBlock(
        refs.map((ref) => ({ ...ref, view })),
        [],
        refs.map(({ index }) => copies.get(index)),
      );
    const works: Record<string, (refs: readonly SampleRef[]) => Promise<unknown>> = {
      async 'making a copy'(refs) {
        const rows = rowsOfBlock(await loader.loadBlock(refs.map(copyRef)), loader.reader.copies?.rowBytes ?? 0);
        for (const [row, { index }] of refs.entries()) copies.set(index, rows[row]);
      },
      'reading its plain view': (refs) => viewsOf(refs, plainView),
      'reading an augmented view': (refs) => viewsOf(refs, 0),
      'decoding the original': (refs) => loader.loadBlock(refs),
    };
    const results: TinyCopiesResult[] = [];
    for (const [work, load] of Object.entries(works)) {
      const timed = async (count: number, blockSize: number, concurrency: number): Promise<number> => {
        const refs = Array.from({ length: count }, (_, index): SampleRef => ({ set: 'train', index, view: plainView }));
        const before = cpuSeconds();
        await pMap(packBlocks(refs, { blockSize }), load, { concurrency });
        return (cpuSeconds() - before) / count;
      };
      const [alone, shared]: [number[], number[]] = [[], []];
      for (let pass = 0; pass < passes; pass++) {
        shared.push(await timed(clips.shared, blockSizeOf(prepared.graph), 4));
        alone.push(await timed(clips.alone, 1, 1));
      }
      results.push({ work, aloneSeconds: spreadOf(alone).median, sharedSeconds: spreadOf(shared).median });
      print(JSON.stringify(results.at(-1)));
    }
    return results;
  });
}
