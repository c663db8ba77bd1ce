// A table of Kinetics' size against the same clips in class folders: the time to list the dataset, and the time to
// index it as `thaw validate` does (list, split and hash) with an empty and with a filled cache. The table names each
// clip by a YouTube id and two times. The clips are a few bytes each, so hashing real videos would lower every ratio.

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseJobFile } from '@thaw/common/job/parse.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { findSamples, indexDataset } from '@thaw/datasets/index-dataset.ts';
import { type BenchmarkOptions, inFolder, type Print, reportFailure } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';

export interface JoinedClipsResult {
  readonly what: string;
  readonly clips: number;
  /** Medians over the passes. */
  readonly folderSeconds: number;
  readonly tableSeconds: number;
}

const classes = 400;
/** The highest accepted ratio of the table's time to the class folders' time for indexing. */
const ratioMax = 2;

const steps = [
  ['listing', findSamples],
  ['indexing, for the first time', indexDataset],
  ['indexing, again', indexDataset],
] as const;

export async function benchJoinedClips(options: BenchmarkOptions, print: Print): Promise<JoinedClipsResult[]> {
  const { images: clips = 250_000, passes = 3 } = options;
  return inFolder(async (folder) => {
    print(`writing ${clips} clips in two layouts to ${folder}`);
    writeLayouts(folder, clips);
    const results: JoinedClipsResult[] = [];
    for (const [what, read] of steps) {
      const seconds = { folders: [] as number[], table: [] as number[] };
      for (let pass = 0; pass < passes; pass++) {
        for (const layout of ['folders', 'table'] as const) {
          const began = performance.now();
          await read(specOf(layout), { baseDirectory: folder, cacheDirectory: path.join(folder, `cache-${pass}`) });
          seconds[layout].push((performance.now() - began) / 1000);
        }
      }
      const [folderSeconds, tableSeconds] = [spreadOf(seconds.folders).median, spreadOf(seconds.table).median];
      const ratio = tableSeconds / folderSeconds;
      print(
        `${what}: table ${tableSeconds.toFixed(1)} s, class folders ${folderSeconds.toFixed(1)} s (${ratio.toFixed(2)}x)`,
      );
      if (read === indexDataset && ratio > ratioMax) reportFailure(`${what}: the ratio exceeds ${ratioMax}`);
      results.push({ what, clips, folderSeconds, tableSeconds });
    }
    return results;
  });
}

function specOf(source: string) {
  const job = { task: 'videoClassification', model: 'hf:unused/model', data: `file:${source}` };
  return dataSpecOf(parseJobFile(JSON.stringify(job), 'job.yaml').job.spec);
}

/** Writes folders/CLASS/ID_START_END.mp4, and table/videos/ID_START_END.mp4 with table/annotations/clips.csv. */
function writeLayouts(root: string, clips: number): void {
  const labels = Array.from({ length: classes }, (_, label) => `action ${label}`);
  for (const name of [...labels.map((label) => `folders/${label}`), 'table/videos', 'table/annotations'])
    mkdirSync(path.join(root, name), { recursive: true });
  const rows = ['label,youtube_id,time_start,time_end'];
  const padded = (seconds: number): string => String(seconds).padStart(6, '0');
  for (let i = 0; i < clips; i++) {
    // The multiplier scatters the ids, so that the rows are not in the order of the files.
    const id = `v${(Math.imul(i, 2654435761) >>> 0).toString(36).padStart(10, 'Q')}`;
    const [label, start] = [labels[Math.floor((i * classes) / clips)], i % 300];
    const name = `${id}_${padded(start)}_${padded(start + 10)}.mp4`;
    for (const folder of [`folders/${label}`, 'table/videos']) writeFileSync(path.join(root, folder, name), name);
    rows.push(`${label},${id},${start},${start + 10}`);
  }
  writeFileSync(path.join(root, 'table/annotations/clips.csv'), `${rows.join('\n')}\n`);
}
