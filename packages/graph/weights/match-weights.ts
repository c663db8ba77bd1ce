// Matches stored weights to a graph's tensors by name and checks their shapes. Missing, unexpected and mismatched
// weights are reported together.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import type { Graph } from '../graph.ts';

const listedMax = 5;

/**
 * Matches weights by name. `stored` names are layer name + '/' + weight name, without the graph's `backbone/`. Throws
 * ModelInvalid.
 */
export function matchWeights(graph: Graph, stored: Weights, what: string): Weights {
  const unmatched = new Map(stored);
  const matched = new Map<string, Tensor>();
  const problems: string[] = [];
  for (const { name, shape } of graph.layers.flatMap((layer) => layer.weights)) {
    const tensor = takeByName(unmatched, name);
    if (!tensor) problems.push(`${name} is missing`);
    else if (tensor.shape.join() !== shape.join()) {
      problems.push(`${name}: found shape [${tensor.shape}]; expected [${shape}]`);
    } else matched.set(name, tensor);
  }
  for (const name of unmatched.keys()) problems.push(`${name} belongs to no layer`);
  if (problems.length === 0) return matched;
  throw weightMismatchError(what, problems);
}

/** Creates the error for mismatched weights, listing the first few `problems`. */
export function weightMismatchError(what: string, problems: readonly string[]): ThawError {
  return new ThawError(
    'ModelInvalid',
    `${what}: weights do not fit the layers:\n  ${listText(problems, listedMax, '\n  ')}`,
  );
}

/**
 * Removes and returns a tensor by weight name. A nested model's weights are stored under the inner layer's name, with
 * or without the outer prefix.
 */
function takeByName(unmatched: Map<string, Tensor>, name: string): Tensor | undefined {
  const parts = name.split('/').slice(1);
  for (let start = 0; start < parts.length - 1; start++) {
    const key = parts.slice(start).join('/');
    const tensor = unmatched.get(key);
    if (!tensor) continue;
    unmatched.delete(key);
    return tensor;
  }
  return undefined;
}
