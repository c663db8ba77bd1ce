// Builds a stage's feature source: the cached levels it can start from, the levels it caches for later stages, and the
// programs between them. Level keys include the weight values, so no explicit invalidation is needed.

import type { Logger } from '@thaw/common/system/logger.ts';
import { disposeAll } from '@thaw/engine/device/device.ts';
import type { EngineClass, EngineModel, StageProgram } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import {
  boundariesOfOtherJobs,
  needsInputAgain,
  prefixComputes,
  type StageCut,
  sameBoundary,
  upcomingBoundaries,
  widestCuts,
} from '@thaw/graph/stages/feature-levels.ts';
import { beforeStoredFeatures } from '@thaw/graph/stages/partition.ts';
import { precisionOf, rowBytesOf } from '@thaw/graph/stored-features.ts';
import { windowsOfSample } from '@thaw/graph/windows.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { hasFixedPositions, samplePositions } from '../cache/block-positions.ts';
import { choiceText } from '../cache/discover-rows.ts';
import { addMemoryHits, type FeatureChoice } from '../cache/feature-counts.ts';
import type { FeatureSourceOptions } from '../cache/feature-options.ts';
import { type FeatureSource, featureSource, type RowFeatureSource } from '../cache/feature-source.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import type { Level, SampleRef } from '../cache/level.ts';
import { prefixKey, weightDigests } from '../cache/prefix-key.ts';
import { windowsIn } from '../cache/sample-windows.ts';
import { featuresOfWindows } from '../cache/window-features.ts';
import { type PresignOptions, presigningAhead } from '../data/presign-ahead.ts';
import { type IsSkipped, noneSkipped, withoutSkipped } from '../data/skipped-samples.ts';
import { lengthsIn } from '../data/text-lengths.ts';
import { residentFeatures } from '../device/resident-features.ts';
import { type PooledFeatures, pooledLevel } from '../label-review/pooled-level.ts';
import { probeSamples } from '../probe/probe.ts';
import { featuresOfSamples } from '../step/mixed-input.ts';
import { type BatchSource, reusedBuffer } from './batch-source.ts';
import { bucketSources } from './bucket-sources.ts';
import { type LevelOf, routesTo } from './feature-routes.ts';
import type { JobContext } from './job-context.ts';
import { type SearchFeatures, searchFeatures } from './search-features.ts';
import { type StageInputOptions, stageInput } from './stage-input.ts';

export interface FeatureOptions extends Pick<FeatureSourceOptions, 'store' | 'counts' | 'isSkipped' | 'board'> {
  readonly context: JobContext;
  readonly model: EngineModel;
  readonly engineClass: EngineClass;
  readonly reader: StageInputOptions['reader'];
  /** Reads a block of samples in the model's input layout. */
  readonly loadBlock: LoadBlock;
  readonly log: Pick<Logger, 'info'>;
  readonly presign?: PresignOptions['presign'];
  /** The samples that the determinism check could not download. */
  readonly isUnchecked?: IsSkipped;
  /** A level that the store keeps in all stages. */
  readonly jobLevel?: Level | undefined;
  /** Absent in a process whose work is never superseded. */
  readonly wait?: FeatureSourceOptions['wait'];
}

export interface StageFeatures {
  readonly source: BatchSource;
  /** Whether batches are the samples' bytes instead of features. */
  readonly takesSamples: boolean;
  /** Features for the program that measures the previous task; null without retention. */
  readonly previousTask: FeatureSource | null;
  /** Reads samples as the source does, for micro-batches that are mixed at the input. */
  readonly loadBlock: LoadBlock;
  /** Null if the job's labels cannot be reviewed. */
  readonly pooled: PooledFeatures | null;
  /** Frees the programs; cached rows remain in the store. */
  dispose(): void;
}

type Callbacks = Required<Pick<FeatureSourceOptions, 'checkCanceled' | 'onFull'>>;

export interface StageFeaturesFactory {
  open(position: StagePosition, programs: StagePrograms, callbacks: Callbacks): StageFeatures;
  /** Opens the features of the job's head search. */
  openSearch(callbacks: Callbacks): SearchFeatures;
}

/** A stage's position in the schedule, as currently resolved. */
export interface StagePosition {
  readonly index: number;
  readonly stages: readonly ResolvedStage[];
  /** One for each stage. */
  readonly cuts: readonly StageCut[];
  /** The job with its chosen head and the layers of all stages. Absent in a process that trains no job. */
  readonly whole?: JobContext;
}

export interface StagePrograms {
  /** The model that the stage runs. Default: the job's planned model. */
  readonly model?: EngineModel;
  readonly program: StageProgram;
  /** Measures the previous task; null without retention. */
  readonly previousTask: StageProgram | null;
}

interface SampleBatchOptions {
  readonly program: StageProgram;
  readonly blockSize: number;
  readonly rowBytes: number;
}

export function stageFeatures(given: FeatureOptions): StageFeaturesFactory {
  const wait: FeatureSourceOptions['wait'] = (work, reason = 'cache') =>
    given.board.waitFor(reason, given.wait?.(work) ?? work);
  const options = { ...given, wait };
  const { context, model, engineClass, store, reader, isSkipped = noneSkipped } = options;
  const { graph, job } = context;
  const modality = modalityOf(job.task);
  const { rules } = modality;
  const windowing = modality.windows?.(job.model.preprocessing);
  const windows = windowing ? windowsIn(context.manifest, windowing) : null;
  const preprocessing = windowing?.settings ?? job.model.preprocessing;
  const blockSize = blockSizeOf(graph);
  const samples = { manifest: context.manifest, data: job.data, seed: job.train.seed };
  const positionsIn = (size: number) => (hasFixedPositions(engineClass) ? samplePositions(samples, size) : undefined);
  const positionOf = positionsIn(blockSize);
  const lengthOf = lengthsIn(context);
  const readBefore = probeSamples(context).filter((ref) => !options.isUnchecked?.(ref));
  const keyFacts = { preprocessing, rules, engineClass, blockSize };

  /** Returns a level for each boundary, keyed by the current weights. */
  const levelsAt = (modelGraph: Graph, wanted: readonly Partition[]): LevelOf[] => {
    const partitions = wanted.filter(prefixComputes);
    const inPrefix = new Set(partitions.flatMap(({ prefix }) => prefix));
    const names = modelGraph.layers.filter(({ path }) => inPrefix.has(path)).flatMap(({ weights }) => weights);
    const digest = weightDigests(model.readWeights(names.map(({ name }) => name)));
    return partitions.map((partition) => {
      const key = prefixKey({ ...keyFacts, graph: modelGraph }, partition, digest);
      const level = { key, name: partition.boundary.join(' + '), rowBytes: rowBytesOf(modelGraph, partition) };
      return {
        partition,
        level: precisionOf(modelGraph, partition) === 'float16' ? { ...level, isHalf: true } : level,
      };
    });
  };

  return {
    openSearch(callbacks) {
      const levelOf = (of: Graph, partition: Partition): Level => (levelsAt(of, [partition])[0] as LevelOf).level;
      const input = stageInput({ ...options, ...callbacks, blockSize, hasPrefix: true }, job.stages);
      const inputLevel = needsInputAgain(widestCuts(graph, job.stages), 0) ? input.pixels : null;
      return searchFeatures({
        ...options,
        ...callbacks,
        blockSize,
        positionOf,
        readBefore,
        input,
        levelOf,
        inputLevel,
      });
    },
    open(position, { model = options.model, program, previousTask }, callbacks) {
      const { graph } = model;
      const { cuts } = position;
      const { known, toCome } = relatedBoundaries({ job, graph }, cuts, position.index, program.partition);
      const hasPrefix = prefixComputes(program.partition);
      const input = stageInput(
        { ...options, ...callbacks, blockSize, hasPrefix },
        position.stages.slice(position.index),
      );
      const { loadBlock } = input.views;
      const cachesInput = needsInputAgain(cuts, position.index);
      const levels = levelsAt(graph, known);
      const [previousTaskLevel] =
        previousTask && context.previousGraph ? levelsAt(context.previousGraph, [previousTask.partition]) : [];
      const level = levels.find(({ partition }) => sameBoundary(partition, program.partition))?.level ?? null;
      const onChoice = (choice: FeatureChoice): void => options.log.info({ level: choice.level }, choiceText(choice));
      const hasFreshViews = position.stages[position.index]?.views === 'fresh';
      const shared = { ...options, ...callbacks, model, hasFreshViews, readBefore, loadBlock, onChoice };
      const opened = routesTo(program, { model, blockSize, levels, toCome });
      // Without frozen layers, the rows are token IDs, which are not worth shortening.
      const buckets =
        level &&
        lengthOf &&
        bucketSources(shared, { partition: program.partition, levels, toCome, lengthOf, positionsIn });
      const pooled = position.whole ? pooledLevel(position.whole, cuts, keyFacts) : null;
      const retained = [...levels, previousTaskLevel, pooled].flatMap((one) => one?.level ?? []);
      const sourceOf = (ref: SampleRef) => (buckets && lengthOf ? buckets.levelAt(lengthOf(ref)) : (level as Level));
      store.retain([
        ...retained,
        ...(buckets?.levels ?? []),
        input.level,
        ...(options.jobLevel ? [options.jobLevel] : []),
      ]);
      const { device } = model;
      const takesSamples = Boolean(device) && !level && !windows;
      const cached = input.openSource({
        ...shared,
        blockSize,
        // Without frozen layers nothing is computed, so positions do not matter.
        positionOf: level ? positionOf : undefined,
        level,
        boundaryFloats: program.partition.boundaryFloats,
        routes: opened.routes,
        inputLevel: cachesInput ? input.pixels : null,
        sampleRows: takesSamples ? { ...input.views, rowBytes: reader.rowBytes } : undefined,
      });
      const needsFile = (ref: SampleRef): boolean => !(level && store.tierOf(level, ref)) && input.views.needsFile(ref);
      const rows = presigningAhead(cached, { manifest: context.manifest, presign: options.presign, needsFile });
      // The previous task's features always start from the samples, because the stage's boundaries belong to another
      // graph.
      const previousTaskSource = (one: StageProgram): FeatureSource =>
        featureSource({
          ...options,
          ...callbacks,
          blockSize,
          positionOf: previousTaskLevel && positionOf,
          loadBlock,
          level: previousTaskLevel?.level ?? null,
          boundaryFloats: one.partition.boundaryFloats,
          routes: [{ from: null, passes: [], start: one.startFeatures }],
          inputLevel: null,
        });
      const onCpu = windows ? featuresOfWindows(rows, windows) : (buckets?.source ?? rows);
      const shape = [windowsOfSample(graph), program.partition.boundaryFloats] as const;
      const countHits = (samples: number): void => addMemoryHits(options.counts, level as Level, samples * shape[0]);
      const copyHalves = level?.isHalf && onCpu === rows ? rows.copyRows : undefined;
      const resident = device && level && residentFeatures(onCpu, { device, shape, countHits, copyHalves, isSkipped });
      const sampleOptions = { program, blockSize, rowBytes: reader.rowBytes };
      return {
        source: takesSamples ? sampleBatches(rows, sampleOptions) : (resident ?? onCpu),
        takesSamples,
        previousTask: previousTask && previousTaskSource(previousTask),
        loadBlock: withoutSkipped(loadBlock, isSkipped, reader.rowBytes),
        pooled: pooled && { ...pooled, ...(level?.key === pooled.sourceKey && { sourceOf }) },
        dispose: () => disposeAll([opened, buckets, resident]),
      };
    },
  };
}

/** The boundaries whose cached features a stage can start from, and those that it caches for later stages and jobs. */
function relatedBoundaries(
  { job, graph }: Pick<JobContext, 'job' | 'graph'>,
  cuts: readonly StageCut[],
  index: number,
  own: Partition,
) {
  // Only stages that run the same graph can share boundaries.
  const onSameGraph = cuts.filter(({ isSeparate }) => isSeparate === cuts[index]?.isSeparate);
  const ofOtherJobs = boundariesOfOtherJobs(graph, own, job.trainers.cache?.alsoFor ?? []);
  // Another job, such as a sweep's earlier trial, may have cached the same boundary in float32.
  const { isHalf: _, ...unrounded } = own;
  const finer = beforeStoredFeatures(graph);
  return {
    known: distinct([
      ...onSameGraph.map(({ partition }) => partition),
      unrounded,
      ...ofOtherJobs,
      ...(finer ? [finer] : []),
    ]),
    toCome: [...upcomingBoundaries(cuts, index), ...ofOtherJobs],
  };
}

function distinct(partitions: readonly Partition[]): Partition[] {
  return partitions.filter((one, i) => partitions.findIndex((other) => sameBoundary(one, other)) === i);
}

/**
 * Feeds a device in a stage without a frozen prefix. The rows of `source` are decoded samples, which the device
 * converts.
 */
function sampleBatches(source: RowFeatureSource, options: SampleBatchOptions): BatchSource {
  const { rowBytes } = options;
  const batchBuffer = reusedBuffer(Uint8Array);
  const join = (refs: readonly SampleRef[], samples: Uint8Array) => {
    source.copyRows(refs, samples);
    return { features: { samples }, present: refs.map(source.isPresent) };
  };
  return {
    ...source,
    batch: (refs, rows) => join(refs, batchBuffer(rows * rowBytes)),
    rows(refs, rows) {
      const { features, present } = join(refs, new Uint8Array(refs.length * rowBytes));
      return { features: featuresOfSamples(options, { input: features.samples, present }, rows), present };
    },
  };
}
