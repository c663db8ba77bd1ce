// The extraction pass of a real job: its samples, their chunks, and the stage's feature source that computes them.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { hashOrder } from '@thaw/common/data/hash-order.ts';
import { columnsOf, fileNameOf } from '@thaw/common/data/manifest.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { hasPretrainedPrefix, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { defersTestSet, hasRemoteData } from '@thaw/job/remote-data.ts';
import { fitsOnValidation } from '@thaw/job/total-test-views.ts';
import {
  type BlockLayout,
  hasFixedPositions,
  openBlocksMax,
  packBlocks,
  samplePositions,
} from '../../cache/block-positions.ts';
import type { CacheFiller } from '../../cache/cache-filler.ts';
import type { FeatureStore } from '../../cache/feature-store.ts';
import type { SampleRef } from '../../cache/level.ts';
import { lengthsIn } from '../../data/text-lengths.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { LoadedModel } from '../stage/load-job-model.ts';
import { cachedRows, type FillWork, viewRefs } from '../step/epoch-data.ts';
import { inViews } from '../step/evaluation.ts';
import type { ChunkExtractor } from './extract-chunks.ts';

export interface ExtractorWork extends FillWork, Pick<LoadedModel, 'engine' | 'blocksAhead'> {
  readonly store: FeatureStore;
  readonly runToken: string;
}

/** A local file is divided among chunks if it has more than this fraction of all samples. */
const localFileShareMax = 1 / 32;

/** This share of a deferred test set exceeds the default limit on bad samples, so an unreadable set fails the job early. */
const checkedTestStride = 12;

interface PassSamples {
  readonly chunks: number;
  readonly refs: readonly SampleRef[];
  readonly features: CacheFiller;
}

interface ChunkOptions<Sample> extends BlockLayout<Sample> {
  readonly chunks: number;
  /** Samples of one file stay in one chunk, so that the file is downloaded once for all its clips and views. */
  readonly fileOf: (sample: Sample) => string;
  /** A file with more samples than this is divided among chunks nevertheless. */
  readonly fileSamplesMax: number;
}

export async function jobExtractor(
  work: ExtractorWork,
  { chunks, refs, features }: PassSamples,
): Promise<ChunkExtractor> {
  const { context, store, runToken, blocksAhead = 1 } = work;
  const { job, graph, manifest } = context;
  const blockSize = blockSizeOf(graph);
  const isPositioned = hasFixedPositions(work.engine.engineClass);
  const layout = chunkLayout(refs, {
    chunks,
    blockSize,
    positionOf: isPositioned
      ? samplePositions({ manifest, data: job.data, seed: job.train.seed }, blockSize)
      : undefined,
    fileOf: ({ set, index }) => fileNameOf(columnsOf(manifest, set), index),
    fileSamplesMax: hasRemoteData(job) ? refs.length : localFileShareMax * refs.length,
  });
  await features.beginSharing(inStoringOrder(refs));
  // Each run has its own order, so that concurrent runs on the same data find each other's chunks in the store.
  const ordered = Array.from(
    hashOrder(chunks, (chunk) => `${runToken} ${chunk}`),
    (chunk) => layout[chunk] ?? [],
  );
  const refsOf = (chunk: number): SampleRef[] => ordered[chunk] ?? [];
  const missingRows = ordered.map((chunk) => features.countUnshared(chunk));
  // Unless the chunks consist of whole blocks, only a long queue of samples fills a GPU's fixed positions.
  const isRagged = isPositioned && (job.data.views > 1 || manifest.sets.train.timeRanges !== undefined);
  return {
    missingRows,
    lookaheadRows: blockSize * (blocksAhead + (isRagged ? openBlocksMax : 0)),
    room: () => store.sharedRoom,
    extract: (chunk, upcoming) => features.share(refsOf(chunk), upcoming.flatMap(refsOf)),
    flush: () => store.flush(),
    isRefused: () => store.isSharingRefused,
    resume: () => store.resumeSharing(),
  };
}

/**
 * Orders the samples so that a store that is too small holds an equal share of every shard, and no trainer waits for
 * another's misses. Multiples of the golden ratio spread evenly over any range. The test set is read once, and comes last.
 */
export function inStoringOrder(refs: readonly SampleRef[]): SampleRef[] {
  return refs
    .map((ref, i) => ({ ref, priority: Number(ref.set === 'test') + ((i * 0.618_033_988_75) % 1) }))
    .sort((a, b) => a.priority - b.priority)
    .map(({ ref }) => ref);
}

/**
 * The training set in the stage's views, then the validation and test sets. The order follows the shards, so that a
 * trainer later reads few packs. The pass has only the pretrained weights, so it skips a prefix with other ones.
 */
export function passRefs(work: FillWork): SampleRef[] {
  const { context, directive } = work;
  const { job, graph, shards } = context;
  const cuts = widestCuts(graph, job.stages.slice(0, directive.stage + 1));
  if (!hasPretrainedPrefix(cuts, directive.stage)) return [];
  const rows = Uint32Array.from([...shards.keys()].flatMap((shard) => cachedRows(work, [shard])));
  const isDeferred = defersTestSet(job);
  const evaluated = evaluationRefs(context).filter(
    ({ set, index }) => set !== 'test' || !isDeferred || index % checkedTestStride === 0,
  );
  const refs = [...viewRefs(work, rows).flat(), ...evaluated];
  // A block has texts of one length.
  const lengthOf = lengthsIn(context);
  return lengthOf ? refs.sort((a, b) => lengthOf(a) - lengthOf(b)) : refs;
}

/** The validation and test samples, in all the views that the job evaluates. */
export function evaluationRefs(context: Pick<JobContext, 'job' | 'manifest'>): SampleRef[] {
  const { job } = context;
  const [validation, { testViews }] = [splitRefs(context, 'validation'), job.data];
  return [
    ...validation,
    ...(testViews && fitsOnValidation(job) ? inViews(validation, testViews).filter(({ framing }) => framing) : []),
    ...inViews(splitRefs(context, 'test'), testViews),
  ];
}

function splitRefs({ manifest }: Pick<JobContext, 'manifest'>, set: 'validation' | 'test'): SampleRef[] {
  return Array.from({ length: manifest.sets[set].ids.length }, (_, index) => ({ set, index, view: 0 }));
}

/**
 * Divides the samples of the extraction pass into chunks of about equal work. All trainers of a job compute the same
 * layout, so the coordinator needs to know only the number of chunks. Keeps the order of `samples` as far as possible.
 * A chunk is empty if a long file before it has taken its share.
 */
export function chunkLayout<Sample>(samples: readonly Sample[], options: ChunkOptions<Sample>): Sample[][] {
  const { chunks, fileOf, fileSamplesMax, blockSize } = options;
  const files = [...groupBy(samples, fileOf).values()];
  const isByBlock = files.length === samples.length;
  // Chunks of whole blocks leave few of a GPU's fixed positions unused.
  const units = isByBlock
    ? packBlocks(samples, options)
    : files.flatMap((file) => (file.length > fileSamplesMax ? packBlocks(file, { blockSize }) : [file]));
  const workOf = (unit: readonly Sample[]): number => (isByBlock ? 1 : unit.length);
  const totalWork = sumOf(units.map(workOf));
  const layout = Array.from({ length: chunks }, (): Sample[][] => []);
  let work = 0;
  for (const unit of units) {
    layout[Math.floor((work * chunks) / totalWork)]?.push(unit);
    work += workOf(unit);
  }
  return layout.map((chunk) => chunk.flat());
}
