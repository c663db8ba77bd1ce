// Splits a backbone into blocks: runs of weighted layers between two points that a single tensor crosses. A segment
// that only scales or shifts joins the previous block. Adjacent segments with the same name stem (`block_16_expand`,
// `block_16_project`; `block5_conv1`, `block5_conv2`) form one block.

import type { Block, Graph } from '../graph.ts';
import { backboneName } from '../keras-name.ts';
import type { Layer } from '../layers/layer.ts';

const backbonePrefix = 'backbone/';
const blockStem = /^(.*block_?\d+[a-z]?)_/;

/**
 * The backbone's blocks, from input to output. Layers without weights are in no block, and neither is Normalization,
 * which never trains.
 */
export function blocksOf(graph: Graph): Block[] {
  const backbone = graph.layers.filter(({ path }) => path.startsWith(backbonePrefix));
  const blocks: { stem: string | null; name: string; layers: Layer[] }[] = [];
  for (const segment of segmentsOf(backbone)) {
    const layers = segment.filter(({ kind, weights }) => weights.length > 0 && kind !== 'Normalization');
    if (layers.length === 0) continue;
    const stem = commonStem(layers);
    const last = blocks.at(-1);
    const belongsToLast = last && (layers.every(onlyAdjusts) || (stem !== null && stem === last.stem));
    if (belongsToLast) last.layers.push(...layers);
    else
      blocks.push({
        stem,
        name: stem ?? commonParentModule(layers) ?? backboneName((layers[0] as Layer).path),
        layers,
      });
  }
  return blocks.map(({ name, layers }) => ({ name, layers: layers.map(({ path }) => path) }));
}

/** The last layer of each block, by Thaw's naming scheme for transformers. */
export function blockEnds({ layers }: Graph): Layer[] {
  return layers.filter(({ path, outputShape }) => outputShape.length === 2 && /\/block_\d+_add2$/.test(path));
}

/** Returns the cut points: the layers after which only one tensor is live. */
export function cutPointsOf({ layers }: Pick<Graph, 'layers'>): string[] {
  return segmentsOf(layers).map((segment) => (segment.at(-1) as Layer).path);
}

/**
 * Divides the backbone into the blocks that XLA compiles separately, and maps each layer's path to that of its block's
 * last layer. Unlike in blocksOf(), a block's extent depends only on its neighbors, so it is the same at any depth.
 */
export function compiledBlocksOf({ layers }: Pick<Graph, 'layers'>): Map<string, string> {
  const blocks: { stem: string | null; layers: Layer[] }[] = [];
  for (const segment of segmentsOf(layers.filter(({ path }) => path.startsWith(backbonePrefix)))) {
    if (segment.every(isRawInput)) continue;
    const [stem, last] = [commonStem(segment), blocks.at(-1)];
    const isEpilogue = segment.every(({ kind }) => /^(BatchNormalization|Activation|(Leaky)?ReLU|Dropout)$/.test(kind));
    if (last && (isEpilogue || (stem !== null && stem === last.stem))) last.layers.push(...segment);
    else blocks.push({ stem, layers: segment });
  }
  return new Map(
    blocks.flatMap((block) => block.layers.map(({ path }) => [path, (block.layers.at(-1) as Layer).path])),
  );
}

/** Splits the layers at each cut point. */
function segmentsOf(layers: readonly Layer[]): Layer[][] {
  const lastReader = new Map<string, number>();
  for (const [index, { inputs }] of layers.entries()) for (const input of inputs) lastReader.set(input, index);
  const segments: Layer[][] = [];
  let segment: Layer[] = [];
  const live = new Set<string>();
  for (const [index, layer] of layers.entries()) {
    segment.push(layer);
    for (const input of layer.inputs) if (lastReader.get(input) === index) live.delete(input);
    if (lastReader.has(layer.path) && !isRawInput(layer)) live.add(layer.path);
    if (live.size > 1) continue;
    segments.push(segment);
    segment = [];
  }
  return segments;
}

function commonStem(layers: readonly Layer[]): string | null {
  const stems = new Set(layers.map(stemOf));
  return stems.size === 1 ? ([...stems][0] as string | null) : null;
}

/** Returns the common parent module of source blocks that have no cut point between them, as in a DenseNet block. */
function commonParentModule(layers: readonly Layer[]): string | null {
  const [first = [], ...others] = layers.map(({ config: { block } }) =>
    typeof block === 'string' ? block.split('.') : [],
  );
  const differing = first.findIndex((part, i) => others.some((other) => other[i] !== part));
  return first.slice(0, Math.max(0, differing)).join('.') || null;
}

/** Returns a layer's block in the source model, from its `block` option or its name. */
function stemOf(layer: Layer): string | null {
  const { block } = layer.config;
  return typeof block === 'string' ? block : (blockStem.exec(backboneName(layer.path))?.[1] ?? null);
}

/**
 * Returns whether a layer outputs the raw input or part of it. Every attention layer reads the input for its padding
 * mask, which must not prevent cut points.
 */
function isRawInput({ kind }: Layer): boolean {
  return kind === 'InputLayer' || kind === 'TakeRow';
}

/** Returns whether a layer's weights only scale or shift another layer's output. */
function onlyAdjusts({ kind }: Layer): boolean {
  return /^((Batch|Layer|RMS)Normalization|Scale|Table|Arithmetic)$/.test(kind);
}
