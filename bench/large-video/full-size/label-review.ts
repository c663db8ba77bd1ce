// The cost of the label review in a job on 250,000 videos, without a model. The frozen features are synthetic, in the shape
// that V-JEPA 2 stores for three segments, and get the widest pooling. They pass through the trainer's and the coordinator's
// own code, and through a feature store on this machine's disk. The pooling's time is extrapolated from the first chunks.

import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { chunkCount } from '@thaw/common/features/chunk-count.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { toFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { writeLabelReview } from '@thaw/coordinator/output/label-review/write-review.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { reviewedSamples } from '@thaw/tasks/probes/label-review/label-scores.ts';
import type { Level, SampleRef } from '@thaw/training/cache/level.ts';
import { pooledRows, reviewedView } from '@thaw/training/label-review/pooled-level.ts';
import { poolingExtractor } from '@thaw/training/label-review/pooling-extractor.ts';
import { reviewLabels } from '@thaw/training/label-review/review-labels.ts';
import { aManifest, anExtractor, aStore } from '@thaw/training/label-review/testing/reviewed-job.ts';
import { resolvedTinyJob } from '../../../test/support/fixtures/resolved-tiny-job.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../../harness/benchmark.ts';

export interface LabelReviewResult {
  readonly videos: number;
  readonly classes: number;
  readonly cpuSeconds: Readonly<Record<'pooling' | 'scoring' | 'table', number>>;
  /** The growth of the resident memory during the scoring. */
  readonly scoringBytes: number;
}

const splits = { train: 230_000, validation: 10_000, test: 10_000 };
const pooledChunks = 25;
const shape = [12, 2, 2, 1024];
const floats = shape.reduce((product, length) => product * length);
const source: Level = { key: 'a'.repeat(64), name: 'features', rowBytes: 2 * floats, isHalf: true };
const pooled = { ...pooledRows('b'.repeat(64), { shape, pooling: 'motion', isHalf: true }), sourceOf: () => source };
const wait = <T>(work: Promise<T>): Promise<T> => work;

export function benchLabelReview({ sizes = [40, 400] }: BenchmarkOptions, print: Print): Promise<LabelReviewResult[]> {
  return inFolder(async (folder) => {
    const results: LabelReviewResult[] = [];
    for (const classes of sizes) {
      results.push(await measure(path.join(folder, String(classes)), classes));
      print(JSON.stringify(results.at(-1)));
    }
    return results;
  });
}

async function measure(out: string, classes: number): Promise<LabelReviewResult> {
  const context = { job: resolvedTinyJob(), manifest: aManifest(splits, classes) };
  const cpuSeconds = { pooling: 0, scoring: 0, table: 0 };
  const timed = async <T>(part: keyof typeof cpuSeconds, work: () => Promise<T>): Promise<T> => {
    const before = process.cpuUsage();
    const result = await work();
    const { user, system } = process.cpuUsage(before);
    cpuSeconds[part] = (user + system) / 1e6;
    return result;
  };
  await mkdir(out);
  const pooledShare = await extract(context, out, (work) => timed('pooling', work));
  cpuSeconds.pooling /= pooledShare;
  const blobs = diskBlobStore(path.join(out, 'blobs'));
  const startBytes = process.memoryUsage.rss();
  let peakBytes = startBytes;
  const link = {
    check() {
      peakBytes = Math.max(peakBytes, process.memoryUsage.rss());
    },
    store: (bytes: Uint8Array) => blobs.write((append) => append(bytes)),
  };
  // A new store has to index the packs, as a trainer does that has joined late.
  const store = aStore(context, out);
  const { digest = '', skipped = '' } =
    (await timed('scoring', () => reviewLabels({ context, store, pooled, link, revision: 0, wait }))) ?? {};
  const prepared = { ...context, dataRoot: out };
  const review = await timed('table', () => writeLabelReview({ digest, skipped }, { out, prepared, blobs }));
  invariant(review?.scored.train === splits.train, `the review is incomplete: ${review?.skipped}`);
  return {
    videos: splits.train + splits.validation + splits.test,
    classes,
    cpuSeconds,
    scoringBytes: peakBytes - startBytes,
  };
}

/** Each clip's features are a window of one long random sequence, so generating them takes no time. Returns the share that was pooled. */
async function extract(
  context: Parameters<typeof aStore>[0],
  cacheDirectory: string,
  timed: (work: () => Promise<void>) => Promise<void>,
): Promise<number> {
  const refs = reviewedSamples(context.manifest).map(reviewedView(context.job));
  const stream = keyedStream(0, 'example');
  const noise = toFloat16(Float32Array.from({ length: floats + splits.train }, () => stream.uniform() - 0.5));
  const rowOf = ({ index }: SampleRef) => viewBytes(noise.subarray(index, index + floats));
  const size = Math.ceil(refs.length / chunkCount(refs.length, 8));
  const chunks = Array.from({ length: Math.ceil(refs.length / size) }, (_, i) => refs.slice(i * size, (i + 1) * size));
  const store = aStore(context, cacheDirectory);
  const extractor = await poolingExtractor(anExtractor(chunks, { store, level: source, rowOf }), chunks, {
    context,
    store,
    pooled,
    wait,
  });
  await timed(async () => {
    for (let chunk = 0; chunk < pooledChunks; chunk++) {
      await extractor.extract(chunk, []);
      await extractor.flush();
    }
  });
  for (const chunk of chunks.slice(pooledChunks)) {
    store.write(
      pooled.level,
      chunk.map((ref) => [ref, rowOf(ref).subarray(0, pooled.level.rowBytes)]),
    );
    await store.flush();
  }
  return (pooledChunks * size) / refs.length;
}
