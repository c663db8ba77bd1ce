// Opens an embedding model: a trained model without its classifier, or a pretrained model. Its digest covers everything
// that affects the embeddings, so that embeddings from different models are never compared.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Digest, digestOf, digestOfJson } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { classifierInput, embeddingDimension, upToEmbedding } from '@thaw/graph/embedding-output.ts';
import { headInput } from '@thaw/graph/head.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { digestOfModel } from '@thaw/models/sources/model-digest.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { asSource } from '@thaw/terminal/command/options.ts';
import { suggestSimilarFile } from '@thaw/terminal/command/similar-file.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { InferenceContext } from '../inference-context.ts';
import { isOutputInBucket, openModelAt } from '../model/model-location.ts';
import { modelLayouts, openTrainedModel, readsPairs, type TrainedModel } from '../model/open-trained-model.ts';
import { type EmbedderOptions, type OpenedEmbedder, openPretrainedEmbedder } from './pretrained-embedder.ts';

export interface Embedder extends OpenedEmbedder, Pick<TrainedModel, 'clipSeconds'> {
  /** The embedding dimension. */
  readonly width: number;
  readonly digest: Digest;
  /** Custom column names used in training; absent for the defaults. */
  readonly columns?: ColumnNames | undefined;
}

/** Like openEmbedder(), but also opens an output folder in a bucket. */
export async function openEmbedderAt(
  context: InferenceContext,
  model: string,
  options: EmbedderOptions,
): Promise<Embedder> {
  const { world } = context;
  // A pretrained model's file can be read without the permission to list its bucket.
  const isFile = /\.(h5|hdf5|keras|onnx|json)(#.*)?$/i.test(model);
  if (isFile || !(await isOutputInBucket(context, model))) return openEmbedder(world, model, options);
  return withoutClassifier(await openTrainedEmbedder(model, options, () => openModelAt(context, model)), world);
}

/** Opens the model named on the command line. Errors include that name. */
export async function openEmbedder(world: World, model: string, options: EmbedderOptions): Promise<Embedder> {
  const source = asSource(model);
  const location = source.startsWith('file:') ? path.resolve(options.folder, source.slice('file:'.length)) : null;
  if (location !== null && !existsSync(location)) {
    const fromHub =
      /^\w[\w.-]*\/\w[\w.-]*$/.test(model) && !existsSync(path.dirname(location)) && !model.startsWith('out/');
    const remedy = fromHub ? `; for a model on the hub, write hf:${model}` : await suggestSimilarFile(location);
    const expected = 'expected the output folder of a finished run, or a model such as hf:timm/resnet18.a1_in1k';
    throw new ThawError('SourceNotFound', `${model}: does not exist; ${expected}${remedy}`);
  }
  const isOutputFolder =
    location !== null &&
    [...modelLayouts(location).map(({ report }) => report), resultFiles(location).jobMark].some(existsSync);
  const fullModel = isOutputFolder
    ? await openTrainedEmbedder(model, options, () => openTrainedModel(location, world))
    : await openPretrainedEmbedder(world, source, options);
  return withoutClassifier(fullModel, world);
}

async function withoutClassifier(fullModel: OpenedEmbedder, world: World): Promise<Embedder> {
  const graph = upToEmbedding(fullModel.graph, fullModel.embedding.layer);
  const names = new Set(graph.layers.flatMap((layer) => layer.weights.map(({ name }) => name)));
  const embedder = {
    ...fullModel,
    graph,
    weights: new Map([...fullModel.weights].filter(([name]) => names.has(name))),
  };
  return {
    ...embedder,
    width: embeddingDimension(graph, fullModel.embedding),
    digest: await embedderDigest(embedder, world),
  };
}

async function openTrainedEmbedder(
  model: string,
  { set: [field] }: EmbedderOptions,
  open: () => Promise<TrainedModel>,
): Promise<OpenedEmbedder & Pick<Embedder, 'columns' | 'clipSeconds'>> {
  if (field !== undefined) {
    const found = `${model} is a trained model, whose preprocessing is fixed`;
    throw new ThawError('NotSupported', `--set ${field}: ${found}; remove --set, or use a pretrained model`);
  }
  const result = await open();
  const { task, graph, weights, preprocessing, loss, columns } = result;
  const { predictions, labels, grid } = objectiveOf(task);
  if (
    predictions.isGenerative ||
    labelRules(labels).textLayout === 'question' ||
    modalityOf(task).windows ||
    readsPairs(result)
  ) {
    const found = `found a model for ${task}${readsPairs(result) ? ' on text pairs' : ''}`;
    const expected = 'expected one that predicts labels for a single image, clip or text, or the pretrained base model';
    throw new ThawError('NotSupported', `${model}: ${found}; ${expected}`);
  }
  // A dense prediction head has no per-sample embedding, so its input features are mean-pooled.
  const layer = grid ? headInput(graph) : classifierInput(graph);
  return {
    task,
    graph,
    weights,
    preprocessing,
    loss,
    columns,
    clipSeconds: result.clipSeconds,
    embedding: { layer, pooling: 'mean', isNormalised: false },
  };
}

async function embedderDigest(
  { graph, weights, preprocessing, embedding }: OpenedEmbedder,
  world: World,
): Promise<Digest> {
  const { tokenizer, ...settings } = preprocessing as Partial<TextSettings>;
  return digestOfJson({
    network: digestOfModel(graph, weights, weightDigestCache(world)),
    tokenizer: tokenizer ? digestOf(await readFile(tokenizer.tokenizer)) : null,
    settings,
    place: embedding,
  });
}
