// Computes a hub model's logits as trainers do, and provides the images that tests and benchmarks compare them on.

import { mkdir, readdir, readFile, symlink } from 'node:fs/promises';
import path from 'node:path';
import * as tf from '@tensorflow/tfjs-core';
import { exampleEmoji } from '@thaw/datasets/examples/emoji.ts';
import { compile, execute } from '@thaw/engine/model/execute.ts';
import { compileGraphs } from '@thaw/engine/tensorflow/compile-graph.ts';
import { tensorflowBackend } from '@thaw/engine/tensorflow/load-tensorflow.ts';
import { openSnapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { hubModelFiles } from '@thaw/models/hub/hub-model.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { decodeImage } from '@thaw/tasks/modalities/images/decoding/decode-image.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { cacheDirectory } from '../../packages/setup/locations.mjs';

export const hubModels = [
  'timm/resnet18.a1_in1k',
  'timm/resnet50.a1_in1k',
  'microsoft/resnet-50',
  'timm/mobilenetv2_100.ra_in1k',
  'timm/efficientnet_b0.ra_in1k',
] as const;
export const imageCount = 20;

export interface HubClassifier {
  readonly model: ModelSource;
  readonly preprocessing: ImageSettings;
}

export const openHubClassifier = (name: string): Promise<HubClassifier> => openClassifier(`hf:${name}`);

export async function openClassifier(source: string): Promise<HubClassifier> {
  const options = { baseDirectory: '.', cacheDirectory: cacheDirectory(process.env) };
  const model = await openModelSource(source, options);
  const [height = 0, width = 0] = model.graph.layers[0]?.outputShape ?? [];
  return { model, preprocessing: { height, width, resize: 'squash', ...model.preprocessing } as ImageSettings };
}

/**
 * Creates a folder under `parent` with the files that Thaw downloaded, because mirrors may not support Python's client.
 */
export async function hubFolder(name: string, parent: string): Promise<string> {
  const model = path.join(parent, name.replace('/', '-'));
  await mkdir(model);
  const snapshot = await openSnapshot(`hf:${name}`, { cacheDirectory: cacheDirectory(process.env) });
  const fetched = await Promise.all(hubModelFiles.map((file) => snapshot.fetch(file)));
  for (const file of fetched) if (file) await symlink(file.file, path.join(model, file.name));
  return model;
}

/** Files of example:emoji, from each of its classes in turn. */
export async function emojiFiles(): Promise<string[]> {
  const folder = await exampleEmoji(cacheDirectory(process.env));
  const classes = (await readdir(folder)).sort();
  const files = await Promise.all(classes.map(async (name) => (await readdir(path.join(folder, name))).sort()));
  return Array.from({ length: imageCount }, (_, i) => {
    const at = i % classes.length;
    return path.join(folder, classes[at] as string, files[at]?.[i] as string);
  });
}

/** [height, width, 3] bytes of each file. */
export function pixelsOf(files: readonly string[], { preprocessing }: HubClassifier): Promise<Uint8Array[]> {
  return Promise.all(files.map(async (file) => decodeImage(await readFile(file), preprocessing)));
}

/** Returns one row per image. */
export function logitsOf({ model, preprocessing }: HubClassifier, pixels: readonly Uint8Array[]): Float32Array[] {
  const graph = withoutSoftmax(model.graph);
  const paths = graph.layers.map((layer) => layer.path);
  const operations = compile(graph, paths, [graph.output]);
  const weights = new Map([...model.weights].map(([name, { data, shape }]) => [name, tf.tensor(data, [...shape])]));
  const value = (name: string): tf.Tensor => weights.get(name) as tf.Tensor;
  const toInput = imageInput(preprocessing);
  const program = compileGraphs(tensorflowBackend())<Uint8Array>((feed) => {
    const input = feed((image) => toInput(tf, image));
    return [execute(operations, new Map([[graph.input, input]]), { value, mask: null }).get(graph.output) as tf.Tensor];
  });
  const rows = pixels.map((image) => program.run(image)[0] as Float32Array);
  program.dispose();
  tf.dispose([...weights.values()]);
  return rows;
}

export function withoutSoftmax(graph: Graph): Graph {
  const layers = graph.layers.map((layer) =>
    layer.path === graph.output ? { ...layer, config: { ...layer.config, activation: 'linear' } } : layer,
  );
  return { ...graph, layers };
}
