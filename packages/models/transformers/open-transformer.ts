// Opens a transformers model from a folder or the Hugging Face Hub: config.json, the weights, and the tokenizer or
// image processor files.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { detrConfig } from '../detr/detr-config.ts';
import { openDetr } from '../detr/open-detr.ts';
import { readImageProcessor } from '../hub/image-processor.ts';
import { lastName } from '../keras/stored-layer.ts';
import { digestOfModel } from '../sources/model-digest.ts';
import { readModelJson } from '../sources/model-file.ts';
import type { ModelSource } from '../sources/model-source.ts';
import { clipGraph } from './clip-graph.ts';
import {
  type ClipFacts,
  type ClipSize,
  type ImageFacts,
  isImageTransformer,
  isVideoTransformer,
  type TextFacts,
  type TransformerFacts,
} from './family.ts';
import { imageGraph, requirePatches } from './image-graph.ts';
import type { FetchFile, TransformerOptions } from './model-files.ts';
import { transformerFacts } from './read-config.ts';
import { readTensors } from './read-tensors.ts';
import { type OriginFile, transformerWeights } from './read-weights.ts';
import { separatorOf } from './separator.ts';
import { hasPooler, tokenHead } from './tensor-names.ts';
import { textGraph } from './text-graph.ts';
import { eosTokenIdIn, tokenizerFiles } from './tokenizer-files.ts';

type Found<File> = ModelSource & { readonly files: readonly File[] };

const defaultSequenceLength = 128;

/** Opens the model; returns null unless it is DETR or in families.ts. Throws NotSupported or ModelInvalid. */
export async function openTransformer<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  options: TransformerOptions,
): Promise<Found<File> | null> {
  const { what } = options;
  const config = await fetch('config.json');
  const configJson = config && (await readModelJson(config.file));
  const detr = config && detrConfig(configJson, what);
  if (detr) {
    const model = await openDetr(fetch, detr, options);
    return { ...model, transformersConfig: configJson as object, files: [config, ...model.files] };
  }
  const facts = config && transformerFacts(configJson, what);
  if (!facts) return null;
  const { files, ...model } = await openFamily(fetch, facts, options);
  return {
    ...model,
    ...(model.tokenizer && { tokenizer: { ...model.tokenizer, ...eosTokenIdIn(configJson) } }),
    origin: `the ${facts.family.type} model ${what}`,
    transformersConfig: configJson as object,
    dropout: facts.dropout,
    files: [config, ...files],
  };
}

function openFamily<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  facts: TransformerFacts,
  options: TransformerOptions,
): Promise<Omit<Found<File>, 'origin'>> {
  if (isVideoTransformer(facts)) return openForClips(fetch, facts, options);
  return isImageTransformer(facts) ? openForImages(fetch, facts, options) : openForTexts(fetch, facts, options);
}

/** Loads the weights into the graph. The default cut is before the classifier or LM head, which a new head replaces. */
function modelOf(
  graph: Graph,
  file: OriginFile,
  options: TransformerOptions,
): Pick<ModelSource, 'graph' | 'weights' | 'digest' | 'defaultCut' | 'labels'> {
  const weights = transformerWeights(graph, file);
  const { labels } = file.facts;
  const cutLayer = graph.layers.findLast(
    ({ path, kind }) => !/\/(predictions|softmax)$/.test(path) && kind !== 'TiedDense',
  );
  return {
    graph,
    weights,
    digest: digestOfModel(graph, weights, weightDigestCache(options)),
    defaultCut: lastName(cutLayer?.path ?? graph.output),
    ...(labels.length > 0 && { labels }),
  };
}

async function openForTexts<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  facts: TextFacts,
  options: TransformerOptions,
): Promise<Omit<Found<File>, 'origin'>> {
  const { what, inputShape = [], arePairs } = options;
  const { tokenizer, files: ofTokenizer } = await tokenizerFiles(fetch, options);
  const { tensors, files } = await readTensors(fetch, options);
  const isPooled = hasPooler(facts, tensors.keys());
  const separator = arePairs && facts.hasSecondType ? await separatorOf(tokenizer) : undefined;
  const sequenceLength = inputShape[0] ?? Math.min(defaultSequenceLength, facts.positions);
  const poolsMean = facts.meanPoolingBias !== undefined || (options.poolsMean && facts.labels.length === 0);
  const graph = textGraph(facts, { sequenceLength, isPooled, poolsMean, separator });
  const { pooling: activation } = facts.family;
  return {
    ...modelOf(graph, { facts, tensors, what }, options),
    ...tokenHeadOf(facts, tensors),
    preprocessing: { tokens: inputShapeOf(graph)[0] },
    ...(activation &&
      !isPooled &&
      !poolsMean && { usualHead: [{ dense: { units: facts.width, activation, useBias: true } }] }),
    tokenizer,
    files: [...ofTokenizer, ...files],
  };
}

/** Extracts the pretrained per-token head, for a job with the same task. */
function tokenHeadOf({ ofTokens }: TextFacts, tensors: ReadonlyMap<string, Tensor>): Pick<ModelSource, 'ownHead'> {
  if (!ofTokens) return {};
  const [kernel, bias] = ['weight', 'bias'].map((part) => tensors.get(`${tokenHead(ofTokens)}.${part}`));
  return kernel && bias ? { ownHead: { ...ofTokens, kernel: transposed(kernel), bias } } : {};
}

async function openForImages<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  facts: ImageFacts,
  options: TransformerOptions,
): Promise<Omit<Found<File>, 'origin'>> {
  const { what, inputShape = [] } = options;
  const file = await fetch('preprocessor_config.json');
  // `model.save_pretrained` alone writes no processor config. The job must then specify the preprocessing.
  const processor = file && readImageProcessor(await readModelJson(file.file), `${what}: preprocessor_config.json`);
  const { size = facts.side, preprocessing } = processor ?? {};
  const [height = size, width = size] = inputShape.slice(-3);
  requirePatches(facts.patch, { height, width });
  const { tensors, files } = await readTensors(fetch, options);
  return {
    ...modelOf(imageGraph(facts, { height, width }), { facts, tensors, what }, options),
    ...(preprocessing && { preprocessing }),
    files: [...(file ? [file] : []), ...files],
  };
}

async function openForClips<File extends { readonly file: string }>(
  fetch: FetchFile<File>,
  facts: ClipFacts,
  options: TransformerOptions,
): Promise<Omit<Found<File>, 'origin'>> {
  const { what, inputShape = [] } = options;
  const [name, legacyName] = ['video_preprocessor_config.json', 'preprocessor_config.json'];
  const videoConfig = await fetch(name);
  const file = videoConfig ?? (await fetch(legacyName));
  const processor = readImageProcessor(
    file && (await readModelJson(file.file)),
    `${what}: ${videoConfig ? name : legacyName}`,
  );
  const { preprocessing } = processor;
  const { usual } = facts.family;
  const { frames: defaultFrames, side } = facts.usualSize;
  const [height = side, width = side] = inputShape.slice(-3);
  const { frames = defaultFrames } = options;
  requireClipPatches(facts, { frames, height, width });
  const { tensors, files } = await readTensors(fetch, options);
  return {
    ...modelOf(clipGraph(facts, { frames, height, width }), { facts, tensors, what }, options),
    ...usual,
    preprocessing: { ...preprocessing, ...usual?.preprocessing },
    files: [...(file ? [file] : []), ...files],
  };
}

/** Rejects clip sizes that are not positive multiples of the patch size. */
function requireClipPatches(facts: ClipFacts, size: ClipSize): void {
  const { patch, tubelet } = facts;
  if (size.frames % tubelet !== 0 || size.frames === 0) {
    throw new ThawError(
      'JobInvalid',
      `spec.model.input.frames: found ${size.frames}; expected a multiple of ${tubelet}`,
    );
  }
  const found = [size.height, size.width].find((side) => side % patch !== 0 || side === 0);
  if (found === undefined) return;
  const nearestMultiple = Math.max(1, Math.round(found / patch)) * patch;
  throw new ThawError(
    'JobInvalid',
    `spec.model.input: found a height or width of ${found}; expected a multiple of ${patch}, such as ${nearestMultiple}`,
  );
}
