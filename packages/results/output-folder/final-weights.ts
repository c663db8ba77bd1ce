// The final weights: the pretrained weights, overridden by the trained tensors of the same names.

import { createHash } from 'node:crypto';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { bytePieces } from '@thaw/common/tensors/large-tensor.ts';
import { averagePrefix, slotPrefix } from '@thaw/common/tensors/state-names.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { memoizeByWeights } from '@thaw/common/tensors/weight-digests.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { Graph } from '@thaw/graph/graph.ts';

/**
 * Combines the pretrained weights with the tensors of a trained `state`. Throws ModelInvalid if they do not fit the
 * graph.
 */
export function finalWeights(graph: Graph, source: Weights, state: Weights, what: string): Weights {
  const specs = graph.layers.flatMap(({ weights }) => weights);
  const final = new Map<string, Tensor>();
  for (const { name } of specs) {
    const tensor = source.get(name);
    if (!tensor) throw new ThawError('ModelInvalid', `${name} is missing from the pretrained weights`);
    final.set(name, tensor);
  }
  for (const [name, tensor] of trainedTensors(state)) {
    const { shape } = tensor;
    const key = state.has(averagePrefix + name) ? averagePrefix + name : name;
    const expected = final.get(name)?.shape.join('x');
    if (expected !== shape.join('x')) {
      throw new ThawError(
        'ModelInvalid',
        `${what}: found ${key} [${shape.join('x')}]; expected ${expected ?? 'no such tensor'}`,
      );
    }
    final.set(name, tensor);
  }
  return final;
}

/** The tensors of a state that inference uses. Optimizer slots are dropped, and EMA weights replace the raw ones. */
export function trainedTensors<T>(state: ReadonlyMap<string, T>): Map<string, T> {
  const trained = new Map(
    [...state].filter(([name]) => !name.startsWith(slotPrefix) && !name.startsWith(averagePrefix)),
  );
  for (const [name, tensor] of state) {
    if (name.startsWith(averagePrefix)) trained.set(name.slice(averagePrefix.length), tensor);
  }
  return trained;
}

/** The sha256 over the tensors in byte order of their names: name, shape, then float32 little-endian values. */
export function weightsDigest(weights: Weights, findings: DigestCache | null = null): Digest {
  return memoizeByWeights({ findings, weights, query: 'result' }, () => digestOfValues(weights));
}

function digestOfValues(weights: Weights): Digest {
  const hash = createHash('sha256');
  for (const name of [...weights.keys()].sort(compareNames)) {
    const tensor = weights.get(name) as Tensor;
    hash.update(JSON.stringify([name, tensor.shape]));
    for (const piece of bytePieces(tensor)) hash.update(piece);
  }
  return `sha256:${hash.digest('hex')}`;
}
