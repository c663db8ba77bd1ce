// A table of Kinetics' size against the same clips in class folders: the time to list the dataset, and the time to
// index it as `thaw validate` does (list, split and hash) with an empty and with a filled cache, and in a bucket.
// The table names each clip by a YouTube id and two times. The clips are a few bytes each, so hashing real videos
// would lower every ratio.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { findSamples, indexDataset } from '@thaw/datasets/index-dataset.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';
import { kineticsClips, tablePath } from './kinetics-clips.ts';

export interface JoinedClipsResult {
  readonly what: string;
  readonly clips: number;
  /** Medians over the passes. */
  readonly folderSeconds: number;
  readonly tableSeconds: number;
}

/** The highest accepted ratio of the table's time to the class folders' time for indexing. */
const ratioMax = 2;
const downloadsMax = 100;

const steps = [
  ['listing', findSamples],
  ['indexing, for the first time', indexDataset],
  ['indexing, again', indexDataset],
] as const;

export async function benchJoinedClips(options: BenchmarkOptions, print: Print): Promise<JoinedClipsResult[]> {
  const { images: clips = 250_000, passes = 3 } = options;
  const cases = namedCases({ disk: true, bucket: true }, options.cases).map(([name]) => name);
  return inFolder(async (folder) => {
    const compare = async (what: string, read: (layout: string, pass: number) => Promise<unknown>) => {
      const seconds = { folders: [] as number[], table: [] as number[] };
      for (let pass = 0; pass < passes; pass++) {
        for (const layout of ['folders', 'table'] as const) {
          const began = performance.now();
          await read(layout, pass);
          seconds[layout].push((performance.now() - began) / 1000);
        }
      }
      const [folderSeconds, tableSeconds] = [spreadOf(seconds.folders).median, spreadOf(seconds.table).median];
      const ratio = tableSeconds / folderSeconds;
      print(
        `${what}: table ${tableSeconds.toFixed(1)} s, class folders ${folderSeconds.toFixed(1)} s (${ratio.toFixed(2)}x)`,
      );
      if (what !== 'listing' && ratio > ratioMax) reportFailure(`${what}: the ratio exceeds ${ratioMax}`);
      return { what, clips, folderSeconds, tableSeconds };
    };
    const foldersOf = (pass: number) => ({ baseDirectory: folder, cacheDirectory: path.join(folder, `cache-${pass}`) });
    const results: JoinedClipsResult[] = [];
    if (cases.includes('disk')) {
      print(`writing ${clips} clips in two layouts to ${folder}`);
      writeLayouts(folder, clips);
      for (const [what, read] of steps)
        results.push(await compare(what, (layout, pass) => read(specOf(`file:${layout}`), foldersOf(pass))));
    }
    if (!cases.includes('bucket')) return results;
    const server = fork(new URL('./kinetics-bucket.ts', import.meta.url), [String(clips)]);
    try {
      const [env] = await once(server, 'message');
      const s3 = s3Environment(env);
      const read = (layout: string, pass: number) =>
        indexDataset(specOf(`s3://data/${layout}`), { ...foldersOf(pass), s3 });
      results.push(await compare('indexing in a bucket with 60 ms of latency', read));
      server.send('downloads');
      const [downloads] = await once(server, 'message');
      print(`${downloads} clips were downloaded`);
      if (downloads > downloadsMax * passes) reportFailure(`more than ${downloadsMax} clips were downloaded`);
      return results;
    } finally {
      server.disconnect();
    }
  });
}

function specOf(data: string) {
  const job = { task: 'videoClassification', model: 'hf:unused/model', data };
  return dataSpecOf(parseJobFile(JSON.stringify(job), 'job.yaml').job.spec);
}

function writeLayouts(root: string, clips: number): void {
  const { paths, table } = kineticsClips(clips);
  for (const name of new Set([...paths, tablePath].map((file) => path.dirname(file))))
    mkdirSync(path.join(root, name), { recursive: true });
  for (const file of paths) writeFileSync(path.join(root, file), path.basename(file));
  writeFileSync(path.join(root, tablePath), table);
}
