// Continues training a pretrained head if the job has the same task: NER with entity labels that the head already has,
// question answering, or object detection.

import { digestOf, digestOfJson } from '@thaw/common/data/digest.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { classColumns, withDetectorHeads } from '../detr/detector-heads.ts';
import type { ModelSource } from './model-source.ts';

interface HeadTask {
  /** The label type of the job's task, such as `entities` or `answers`. */
  readonly labels: LabelKind;
  /** Names of the job's classes, in the order of its outputs. */
  readonly classes: readonly string[];
  /** True if the job has layers of its own between the backbone and the output. */
  readonly hasOwnLayers: boolean;
}

/**
 * Adds the pretrained head to the source's weights. Returns the source unchanged if the head is for another task or
 * lacks one of the classes.
 */
export function withPretrainedHead(source: ModelSource, { labels, classes, hasOwnLayers }: HeadTask): ModelSource {
  if (source.detectorClasses) return withDetectorHeads(source, classes);
  const { ownHead, weights, digest } = source;
  const outputs = pretrainedOutputs(source, { labels, classes });
  if (!ownHead || !outputs || hasOwnLayers) return source;
  const kernel = classColumns(ownHead.kernel, outputs);
  const bias = classColumns(ownHead.bias, outputs);
  const head = new Map([...weights, ['head/output/kernel', kernel], ['head/output/bias', bias]]);
  return {
    ...source,
    origin: `${source.origin}, including its pretrained head`,
    weights: head,
    digest: digestOfJson([digest, ...[kernel, bias].map(({ data }) => digestOf(new Uint8Array(data.buffer)))]),
  };
}

/** The pretrained head's output for each of the job's outputs; null if the head does not fit the job. */
export function pretrainedOutputs(
  { ownHead }: ModelSource,
  { labels, classes }: Omit<HeadTask, 'hasOwnLayers'>,
): number[] | null {
  if (ownHead?.kind !== labels) return null;
  const outputs = classes.length > 0 ? classes.map((name) => ownHead.labels.indexOf(name)) : [0, 1];
  return outputs.includes(-1) ? null : outputs;
}

/** Returns the initial weights: pretrained where the source has them, random otherwise. */
export function startingWeights(graph: Graph, { weights }: Pick<ModelSource, 'weights'>, random: Weights): Weights {
  const names = new Set(graph.layers.flatMap((layer) => layer.weights.map(({ name }) => name)));
  const pretrained = [...weights].filter(([name]) => names.has(name));
  return new Map([...pretrained, ...[...random].filter(([name]) => !weights.has(name))]);
}
