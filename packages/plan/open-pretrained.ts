// Loads a job's pretrained model and adapts its input to the job's samples.

import { isDeepStrictEqual } from 'node:util';
import { nominalSize } from '@thaw/common/data/size-factor.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { withBlocksUpTo } from '@thaw/graph/head-search/candidates.ts';
import { timeLine, withTimeLine } from '@thaw/graph/windows.ts';
import { sampleSettingsOf } from '@thaw/job/cross-checks.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { frameRules, hasClips } from '@thaw/job/rules/input-rules.ts';
import { allowsLinearProbe } from '@thaw/job/rules/linear-probe.ts';
import type { RuleContext } from '@thaw/job/rules/rule.ts';
import { applyRules } from '@thaw/job/rules/rule.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { inflateForClips, inSegments } from '@thaw/models/sources/inflate-for-clips.ts';
import type { ModelSource, OpenOptions } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { withGrid } from '@thaw/models/sources/with-grid.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { ResolvedSamples } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { type SamplingOptions, withSampling } from './clip-sampling.ts';
import { locateModelField, withJobLocation } from './error-locations.ts';

export interface Pretrained {
  /** The source model, adapted to the job's input shape. */
  readonly source: ModelSource;
  /** The last backbone layer. */
  readonly cut: string;
  /** The backbone, up to the cut. */
  readonly trunk: Graph;
  /** Whether `model.cut` has only removed the last blocks of a video transformer. */
  readonly isShortened: boolean;
  /** The preprocessing and augmentation settings for this model. */
  readonly samples: ResolvedSamples;
}

export interface PretrainedOptions extends Omit<OpenOptions, 'commit'>, Pick<RuleContext, 'trace'> {
  readonly sampling?: SamplingOptions;
  /** Absent if there is no dataset. */
  readonly countTrainSamples?: () => Promise<number>;
  /** The choices of an earlier run, which take the place of the rules for the input. */
  readonly pinned?: { readonly settings: object; readonly poolsMean: boolean; readonly arePairs?: boolean } | undefined;
  /** The model commit that a resumed run started with. */
  readonly begunWith?: { readonly source: string; readonly commit: string } | undefined;
}

/** Loads the job's model. Errors include their location in the job file. */
export async function openPretrained(
  { parsed, spec: given }: { readonly parsed: ParsedJob; readonly spec: JobSpec },
  options: PretrainedOptions,
): Promise<Pretrained> {
  const usual = await openSource(parsed, given, options);
  const { pinned } = options;
  const spec = pinned ? withPinnedSize(given, usual, pinned.settings) : await withFrames(given, usual, options);
  // A transformer's graph is built for one input size.
  const isResized = !isDeepStrictEqual(...([spec, given].map(wantedShapeOf) as [unknown, unknown]));
  const loaded = isResized ? await openSource(parsed, spec, options) : usual;
  const modality = modalityOf(spec.task);
  const { grid } = objectiveOf(spec.task);
  const isDetector = keepsDetector(spec, loaded);
  const opened = isDetector ? { ...loaded, usualHead: [] } : { ...loaded, detectorClasses: undefined };
  const isGrid = grid && !modality.windows && !isDetector;
  const taskModel = isGrid ? await withJobLocation(parsed, () => withGrid(opened, grid), locateModelField) : opened;
  const resolved = modality.resolve(
    sampleSettingsOf(pinned ? spec : await withSampling(spec, taskModel, options.sampling)),
    {
      source: spec.model.source,
      graph: taskModel.graph,
      name: taskModel.modelName,
      stated: taskModel.preprocessing,
    },
  );
  const samples = pinned ? { ...resolved, settings: pinned.settings } : resolved;
  const shortened = withFewerBlocks(spec, taskModel);
  const requestedCut = shortened?.defaultCut ?? spec.model.cut ?? taskModel.defaultCut;
  const sampleShape = modality.inputShape(samples.settings);
  const inflated = await withJobLocation(
    parsed,
    () => inflateForClips(inSegments(shortened ?? taskModel, samples.settings), { cut: requestedCut, sampleShape }),
    locateModelField,
  );
  const windows = modality.windows?.(samples.settings).count;
  const source =
    windows === undefined
      ? inflated
      : await withJobLocation(parsed, () => inWindows(inflated, { cut: requestedCut, windows }), locateModelField);
  const cut = windows === undefined ? requestedCut : source.defaultCut;
  const backbone = replaceHead(source.graph, { cut, head: [], inputShape: inputShapeOf(source.graph) });
  return { source, cut, trunk: backbone, samples, isShortened: shortened !== null };
}

function wantedShapeOf({ task, model }: JobSpec): readonly number[] | undefined {
  return modalityOf(task).wantedShape(model.input ?? {});
}

/** Sets the frame size that a rule chose for an earlier run, if the model does not have it anyway. */
function withPinnedSize(spec: JobSpec, { graph }: ModelSource, settings: object): JobSpec {
  const { height, width } = settings as Partial<Record<'height' | 'width', number>>;
  if (
    height === undefined ||
    wantedShapeOf(spec) ||
    isDeepStrictEqual(inputShapeOf(graph).slice(-3, -1), [height, width])
  )
    return spec;
  return { ...spec, model: { ...spec.model, input: { ...spec.model.input, height, width } } };
}

async function withFrames(
  spec: JobSpec,
  { preprocessing = {}, largeDatasetSize, keepsCrop }: ModelSource,
  { countTrainSamples, trace }: PretrainedOptions,
): Promise<JobSpec> {
  if (!hasClips(spec)) return spec;
  const trainClips = nominalSize((largeDatasetSize && (await countTrainSamples?.())) || 0);
  return applyRules(frameRules, spec, {
    spec,
    trace,
    isTrained: 'frames' in preprocessing,
    largeDatasetSize,
    keepsCrop,
    trainClips,
  });
}

/**
 * Whether the job fine-tunes the source's own detection heads. Any other job uses a detector as a backbone. Throws
 * JobInvalid if the loss needs those heads and the job has none.
 */
function keepsDetector({ task, model, train }: JobSpec, source: Pick<ModelSource, 'detectorClasses'>): boolean {
  const canKeep = task === 'objectDetection' && !!source.detectorClasses && !model.head && model.cut === undefined;
  if (!train.loss?.setPrediction) return canKeep && !train.loss;
  if (canKeep) return true;
  const expected = 'expected a DETR model without model.head and model.cut, or another loss';
  throw new ThawError('JobInvalid', `spec.train.loss: found setPrediction, which needs object queries; ${expected}`);
}

function openSource(
  parsed: ParsedJob,
  spec: JobSpec,
  { begunWith, pinned, arePairs, ...options }: PretrainedOptions,
): Promise<ModelSource> {
  const { grid, labels } = objectiveOf(spec.task);
  const { source: name, input = {}, weights } = spec.model;
  const openOptions = {
    ...options,
    commit: begunWith?.source === name ? begunWith.commit : undefined,
    arePairs: pinned?.arePairs ?? (arePairs || labelRules(labels).textLayout === 'question'),
    poolsMean: pinned?.poolsMean ?? (!grid && (spec.model.cut?.endsWith('mean_tokens') ?? allowsLinearProbe(spec))),
    isChat: labelRules(labels).textLayout === 'conversation',
    inputShape: wantedShapeOf(spec),
    frames: (input as { readonly frames?: number }).frames,
    weights,
    seed: spec.train.seed,
  };
  return withJobLocation(parsed, () => openModelSource(name, openOptions), locateModelField);
}

/**
 * A video transformer that is cut between its blocks keeps its final normalization and patch grid, which `features` and
 * the default head need. A custom head without `features` reads the tokens. Returns null for any other cut.
 */
function withFewerBlocks({ task, model }: JobSpec, source: ModelSource): ModelSource | null {
  if (model.cut === undefined || modalityOf(task) !== clipModality || (model.head && !model.features)) return null;
  const graph = withBlocksUpTo(source.graph, model.cut);
  return graph && { ...source, graph };
}

/**
 * Wraps the backbone to process each sample as `windows` clips and output per-timestep features for the head. Throws
 * JobInvalid for an unknown cut.
 */
function inWindows(
  source: ModelSource,
  { cut, windows }: { readonly cut: string; readonly windows: number },
): ModelSource {
  // The model's defaults do not suit the per-timestep features, which are pooled and normalized.
  const { usualHead: _head, usualFeatures: _features, usualRate: _rate, graph, ...others } = source;
  const backbone = replaceHead(graph, { cut, head: [], inputShape: inputShapeOf(graph) });
  return { ...others, graph: withTimeLine(backbone, windows), defaultCut: timeLine };
}
