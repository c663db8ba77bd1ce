// Opens a pretrained model for embedding. Image and video models use the same cut and pooling as in a job; text models
// follow sentence-transformers.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { sourceOfPage } from '@thaw/fetching/hub/hub-name.ts';
import { lastTokenStates } from '@thaw/graph/embedding-output.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/graph/grid.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import { contextLengthOf } from '@thaw/graph/sequence-length.ts';
import { sampleSettingsOf } from '@thaw/job/cross-checks.ts';
import { isWithin, parseJobFile } from '@thaw/job/parse.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { setField } from '@thaw/job/set-fields.ts';
import { inflateForClips, inSegments } from '@thaw/models/sources/inflate-for-clips.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { type SentenceOptions, sentenceModules } from '@thaw/models/transformers/sentence-modules.ts';
import { withSampling } from '@thaw/plan/clip-sampling.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { EmbeddingModel } from '../process/messages.ts';

export interface OpenedEmbedder extends Omit<EmbeddingModel, 'engine' | 'cacheDirectory'> {
  /** The commit of a hub model. */
  readonly commit?: string | undefined;
}

export interface EmbedderOptions {
  /** Base folder for relative paths. */
  readonly folder: string;
  /** The values of `--set`. */
  readonly set: readonly string[];
  /** The commit to use for a hub model. */
  readonly commit?: string | undefined;
  /** Returns whether the samples are clips. Called only for image models, which accept both images and clips. */
  readonly areClips: () => Promise<boolean>;
}

type SampleTask = 'imageClassification' | 'videoClassification' | 'textClassification';

/** Sequence length of the shortest bucket. Each further bucket doubles it. */
const shortestBucketTokens = 16;
/** Placeholder file name of the job built from the command line. */
const placeholderFileName = 'command';

/** Opens the model. Errors name fields in the form that `--set` takes. */
export async function openPretrainedEmbedder(
  world: World,
  named: string,
  request: EmbedderOptions,
): Promise<OpenedEmbedder> {
  const source = sourceOfPage(named);
  try {
    return await openBackbone(world, source, request);
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    const message = thrown.message
      .replaceAll(new RegExp(`^${placeholderFileName}:\\d+:\\d+: `, 'gm'), '')
      .replaceAll(/^spec\.model\.source: /gm, '')
      .replaceAll(/^spec\.(?=model)/gm, '--set ')
      .replaceAll(/\bspec\.(?=model)/g, '');
    throw new ThawError(thrown.code, message, { data: thrown.data, cause: thrown });
  }
}

async function openBackbone(world: World, name: string, request: EmbedderOptions): Promise<OpenedEmbedder> {
  const { folder, set, commit } = request;
  const { cacheDirectory, s3, hub } = world;
  const options = { baseDirectory: folder, cacheDirectory, s3, hub, commit, fetching: downloadReporter(world) };
  const guessedTask = likelyTask(set);
  const { model, train } = specOf(name, guessedTask, set);
  const { input = {}, weights } = model;
  const source = await openModelSource(name, {
    ...options,
    inputShape: guessedTask === 'textClassification' ? undefined : modalityOf(guessedTask).wantedShape(input),
    frames: (input as { readonly frames?: number }).frames,
    weights,
    seed: train.seed,
  });
  const axes = inputShapeOf(source.graph).length;
  const areClips = axes === 4 || (axes === 3 && (await request.areClips()));
  const task = axes === 1 ? 'textClassification' : areClips ? 'videoClassification' : 'imageClassification';
  const spec = await withSampling(specOf(name, task, set), source);
  const { warnings, ...backbone } = axes === 1 ? await forTexts(source, spec, options) : forImages(source, spec);
  for (const warning of [...(source.warnings ?? []), ...warnings]) writeText(world.stderr, `warning: ${warning}\n`);
  return { ...backbone, task, loss: plainCrossEntropy, commit: source.pretrained?.commit };
}

/** Guesses the task from the `--set` fields before the model is opened. */
function likelyTask(set: readonly string[]): SampleTask {
  const fields = set.map(setField).map(({ path, value }) => JSON.stringify([path, value]));
  if (fields.some((field) => field.includes('"tokens"'))) return 'textClassification';
  return fields.some((field) => /"(frames(PerSecond)?|sampling|segments)"/.test(field))
    ? 'videoClassification'
    : 'imageClassification';
}

/** Builds a job spec from the model and the `--set` fields, validated like any job. */
function specOf(source: string, task: SampleTask, set: readonly string[]): JobSpec {
  for (const { path, text } of set.map(setField)) {
    if (['input', 'cut', 'weights'].some((field) => isWithin(path, ['spec', 'model', field]))) continue;
    const expected = 'expected one of model.input, model.cut or model.weights, such as model.input.size=128';
    throw new ThawError('JobInvalid', `${text}: this field does not affect embeddings; ${expected}`);
  }
  return parseJobFile(JSON.stringify({ task, model: { source }, data: 'samples' }), placeholderFileName, set).job.spec;
}

type Cut = Pick<OpenedEmbedder, 'graph' | 'weights' | 'preprocessing' | 'embedding'> & {
  readonly warnings: readonly string[];
};

function forImages(opened: ModelSource, spec: JobSpec): Cut {
  const modality = modalityOf(spec.task);
  const facts = {
    source: spec.model.source,
    graph: opened.graph,
    name: opened.modelName,
    stated: opened.preprocessing,
  };
  const { settings, warnings } = modality.resolve(sampleSettingsOf(spec), facts);
  const cut = spec.model.cut ?? opened.defaultCut;
  const inputShape = modality.inputShape(settings);
  const source = inflateForClips(inSegments(opened, settings), { cut, sampleShape: inputShape });
  const backbone = replaceHead(source.graph, { cut, head: [], inputShape });
  // The flatten layer takes the head's output name, so that the pooling layer has the same name as in a job.
  const head = [{ kind: 'globalAveragePooling' }, { kind: 'flatten' }] as const;
  const isFeatureMap = outputShapeOf(backbone).length >= 3;
  const graph = isFeatureMap ? replaceHead(source.graph, { cut, head, inputShape }) : backbone;
  const layer = isFeatureMap ? 'head/global_average_pooling' : backbone.output;
  const embeddingSpec = { layer, pooling: 'mean', isNormalised: false } as const;
  return { graph, weights: source.weights, preprocessing: settings, embedding: embeddingSpec, warnings };
}

async function forTexts(source: ModelSource, { model }: JobSpec, options: SentenceOptions): Promise<Cut> {
  const { graph: fullGraph, weights, tokenizer } = source;
  if (!tokenizer) {
    const found = `found a model with ${inputShapeOf(fullGraph)} numeric inputs and no tokenizer`;
    throw new ThawError('NotSupported', `${model.source}: ${found}; expected an image, video or text model`);
  }
  const { tokensMax: defaultMax, ...steps } = await sentenceModules(model.source, options);
  const { tokens: wantedMax = defaultMax } = (model.input ?? {}) as { readonly tokens?: number };
  const tokensMax = wantedMax !== undefined && wantedMax < contextLengthOf(fullGraph) ? wantedMax : undefined;
  const tokens = Math.min(shortestBucketTokens, tokensMax ?? contextLengthOf(fullGraph));
  const graph = replaceHead(fullGraph, {
    cut: model.cut ?? lastTokenStates(fullGraph),
    head: [],
    inputShape: [tokens],
  });
  const preprocessing = { tokens, tokenizer, ...(tokensMax !== undefined && { tokensMax }) };
  return { graph, weights, preprocessing, embedding: { ...steps, layer: graph.output }, warnings: [] };
}
