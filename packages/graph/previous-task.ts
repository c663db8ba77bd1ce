// Builds the model that measures forgetting of the previous task: the source's original classifier on the backbone
// being trained. It shares backbone tensors with the job's model by name, and its classifier stays frozen.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from './graph.ts';
import { outputShapeOf } from './grid.ts';
import { replaceHead } from './head.ts';
import { activationOf } from './layers/layer-config.ts';
import type { Loss } from './output-spec.ts';

/**
 * Returns the previous task's model at the job's input shape. Throws NotSupported if the source is not a classifier or
 * has a fixed input size.
 */
export function previousTaskGraph(source: Graph, inputShape: readonly number[]): Graph {
  const graph = resized(source, inputShape);
  previousTaskLoss(graph);
  if (previousTaskClasses(graph) < 2)
    throw refused(graph, `found an output of [${outputShapeOf(graph).join(' x ')}]; expected two classes or more`);
  return graph;
}

function resized(source: Graph, inputShape: readonly number[]): Graph {
  try {
    return replaceHead(source, { cut: source.output, head: [], inputShape });
  } catch (cause) {
    if (!(cause instanceof ThawError)) throw cause;
    throw refused(
      source,
      `found a classifier that does not fit an input of ${inputShape.join(' x ')}; expected the source's own size`,
    );
  }
}

/** Returns the loss that matches the final activation of the previous task's classifier. */
export function previousTaskLoss(graph: Graph): Loss {
  const output = graph.layers.find(({ path }) => path === graph.output);
  const activation = output?.kind === 'Softmax' ? 'softmax' : output && activationOf(output);
  if (activation === 'softmax') return { kind: 'crossEntropy', labelSmoothing: 0 };
  if (activation === 'sigmoid') return { kind: 'binaryCrossEntropy', labelSmoothing: 0 };
  throw refused(
    graph,
    `found ${activation ?? 'no activation'} at the output; expected a classifier that ends in softmax or sigmoid`,
  );
}

export function previousTaskClasses(graph: Graph): number {
  const shape = outputShapeOf(graph);
  return shape.length === 1 ? (shape[0] as number) : 0;
}

/**
 * Returns the weights after the previous-task model's frozen prefix: those that the stage changes, plus the classifier.
 * This lets its prefix be cached too. The list is never empty, so a suffix always exists.
 */
export function previousTaskSuffix(graph: Graph, job: Graph, changing: readonly string[]): string[] {
  const shared = new Set(job.layers.map(({ path }) => path));
  const changingNames = new Set(changing);
  const weights = graph.layers.flatMap((layer) => layer.weights.map(({ name }) => ({ name, path: layer.path })));
  const found = weights
    .filter(({ name, path }) => changingNames.has(name) || !shared.has(path))
    .map(({ name }) => name);
  return found.length > 0 ? found : weights.slice(-1).map(({ name }) => name);
}

function refused(graph: Graph, what: string): ThawError {
  return new ThawError('NotSupported', `spec.retention: the source's ${graph.output}: ${what}`);
}
