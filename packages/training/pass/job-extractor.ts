// The extraction pass of a real job: its samples, their chunks, and the stage's feature source that computes them.

import { spreadOver } from '@thaw/common/data/evaluation-parts.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { checkedTestStride } from '@thaw/job/remote-data.ts';
import { fitsOnValidation } from '@thaw/job/total-test-views.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { hasFixedPositions, openBlocksMax, samplePositions } from '../cache/block-positions.ts';
import type { CacheFiller } from '../cache/cache-filler.ts';
import { copiesAhead } from '../cache/copy-level.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import { copyRefs, isCopyRef, refKey, type SampleRef } from '../cache/level.ts';
import { lengthsIn } from '../data/text-lengths.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { LoadedModel } from '../stage/load-job-model.ts';
import { cachedRows, type FillWork, viewRefs } from '../step/epoch-data.ts';
import { inViews } from '../step/evaluation.ts';
import { allCopies, runChunks } from './chunk-layout.ts';
import { type ChunkExtractor, sharingExtractor } from './extract-chunks.ts';

export interface ExtractorWork extends FillWork, Pick<LoadedModel, 'engine' | 'blocksAhead'> {
  readonly store: FeatureStore;
  readonly runToken: string;
}

interface PassSamples {
  readonly chunks: number;
  readonly refs: readonly SampleRef[];
  readonly features: CacheFiller;
  /** Adds work to the chunks. */
  readonly extend?: (extractor: ChunkExtractor, chunks: readonly SampleRef[][]) => Promise<ChunkExtractor>;
}

export async function jobExtractor(
  work: ExtractorWork,
  { chunks, refs, features, extend = async (extractor) => extractor }: PassSamples,
): Promise<ChunkExtractor> {
  const { context, store, runToken, blocksAhead = 1 } = work;
  const { job, graph, manifest } = context;
  const blockSize = blockSizeOf(graph);
  const isPositioned = hasFixedPositions(work.engine.engineClass);
  const ordered = runChunks(refs, {
    job,
    manifest,
    runToken,
    chunks,
    blockSize,
    positionOf: isPositioned
      ? samplePositions({ manifest, data: job.data, seed: job.train.seed }, blockSize)
      : undefined,
  });
  await features.beginSharing(inStoringOrder(refs));
  // Unless the chunks consist of whole blocks, only a long queue of samples fills a GPU's fixed positions.
  const isRagged = isPositioned && (job.data.views > 1 || manifest.sets.train.timeRanges !== undefined);
  const lookaheadRows = blockSize * (blocksAhead + (isRagged ? openBlocksMax : 0));
  if (!job.stages.some(({ readsCopies }) => readsCopies))
    return extend(sharingExtractor(ordered, { features, store, lookaheadRows }), ordered);
  const extractor = sharingExtractor(ordered, { features, store, lookaheadRows: Math.max(lookaheadRows, copiesAhead) });
  const makesCopies = features.countUnshared(copyRefs(refs)) > sumOf(extractor.missingRows) / 2;
  const counted = ordered.filter((own, chunk) => makesCopies || extractor.missingRows[chunk] || !own.every(isCopyRef));
  return extend({ ...extractor, work: { makesCopies, chunks: counted.length } }, ordered);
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
 * `whole` is the job's context, whose shards also have the samples that the stage leaves out.
 */
export function passRefs(
  work: FillWork,
  whole: Pick<JobContext, 'manifest' | 'shards'>,
  readsAllTests = false,
): SampleRef[] {
  const { context, directive } = work;
  const { job, shards } = context;
  if (!work.runtime.hasPretrainedPrefix) return [];
  const rows = Uint32Array.from([...shards.keys()].flatMap((shard) => cachedRows(work, [shard])));
  const testStride = readsAllTests ? 1 : checkedTestStride(job, whole.manifest.sets.test.ids.length);
  const evaluated = evaluationRefs(context, work.runtime.stage).filter(
    ({ set, index }) => set !== 'test' || index % testStride === 0,
  );
  const refs = [...viewRefs(work, rows).flat(), ...evaluated];
  if (job.stages.slice(directive.stage).some(({ readsCopies }) => readsCopies)) {
    const listed = new Set(copyRefs(refs).map(refKey));
    return [...refs, ...allCopies(whole).filter((ref) => !listed.has(refKey(ref)))];
  }
  // A block has texts of one length.
  const lengthOf = lengthsIn(context);
  return lengthOf ? refs.sort((a, b) => lengthOf(a) - lengthOf(b)) : refs;
}

/** The validation and test samples, in all the views that the job evaluates. A stage may limit its validation samples. */
export function evaluationRefs(
  context: Pick<JobContext, 'job' | 'manifest'>,
  { sampleLimit }: Pick<ResolvedStage, 'sampleLimit'> = {},
): SampleRef[] {
  const { job } = context;
  const [validation, { testViews }] = [splitRefs(context, 'validation'), job.data];
  const part = [...validation.keys()].slice(0, sampleLimit?.validation);
  return [
    ...spreadOver(validation.length, [part])
      .flat()
      .map((index) => validation[index] as SampleRef),
    ...(testViews && fitsOnValidation(job, validation.length) && !sampleLimit
      ? inViews(validation, testViews).filter(({ framing }) => framing)
      : []),
    ...inViews(splitRefs(context, 'test'), testViews),
  ];
}

function splitRefs({ manifest }: Pick<JobContext, 'manifest'>, set: 'validation' | 'test'): SampleRef[] {
  return Array.from({ length: manifest.sets[set].ids.length }, (_, index) => ({ set, index, view: 0 }));
}
