// Lets the head of a pretrained network go on learning if the job has the same task: finding the same names in texts,
// or answering questions.

import { digestOf, digestOfJson } from '@thaw/common/data/digest.ts';
import type { Graph, Tensor, Weights } from '@thaw/common/model/graph.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import type { ModelSource } from './model-source.ts';

interface Learned {
  readonly labels: Objective['labels'];
  /** Names of the job's classes, in the order of its outputs. */
  readonly classes: readonly string[];
  /** True if the job has layers of its own between the backbone and the output. */
  readonly hasOwnLayers: boolean;
}

/**
 * Adds the source's own head to its weights. Returns the source as it is if that head is for another task or does not
 * know all classes.
 */
export function withOwnHead(source: ModelSource, { labels, classes, hasOwnLayers }: Learned): ModelSource {
  const { ownHead, weights, digest } = source;
  if (!ownHead || ownHead.kind !== labels || hasOwnLayers) return source;
  const outputs = classes.length > 0 ? classes.map((name) => ownHead.labels.indexOf(name)) : [0, 1];
  if (outputs.includes(-1)) return source;
  const kernel = columnsOf(ownHead.kernel, outputs);
  const bias = columnsOf(ownHead.bias, outputs);
  const head = new Map([...weights, ['head/output/kernel', kernel], ['head/output/bias', bias]]);
  return {
    ...source,
    origin: `${source.origin}, whose own head goes on learning`,
    weights: head,
    digest: digestOfJson([digest, ...[kernel, bias].map(({ data }) => digestOf(new Uint8Array(data.buffer)))]),
  };
}

/** The weights that training begins with: the source's, and drawn ones for those it does not have. */
export function firstWeights(graph: Graph, { weights }: Pick<ModelSource, 'weights'>, drawn: Weights): Weights {
  const names = new Set(graph.layers.flatMap((layer) => layer.weights.map(({ name }) => name)));
  const pretrained = [...weights].filter(([name]) => names.has(name));
  return new Map([...pretrained, ...[...drawn].filter(([name]) => !weights.has(name))]);
}

/** Takes some columns of a matrix, or some numbers of a vector. */
function columnsOf({ shape, data }: Tensor, columns: readonly number[]): Tensor {
  const width = shape.at(-1) as number;
  const rows = data.length / width;
  const taken = Float32Array.from({ length: rows * columns.length }, (_, i) => {
    const row = Math.floor(i / columns.length);
    return data[row * width + (columns[i % columns.length] as number)] as number;
  });
  return { shape: [...shape.slice(0, -1), columns.length], data: taken };
}
