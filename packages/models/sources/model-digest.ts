// The digest that identifies a pretrained model, independent of its file format.

import { createHash } from 'node:crypto';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { bytePieces } from '@thaw/common/tensors/large-tensor.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { memoizeByWeights } from '@thaw/common/tensors/weight-digests.ts';
import type { Graph } from '@thaw/graph/graph.ts';

/** Digest of a model's topology and of its weights' names, shapes and values. */
export function digestOfModel({ layers }: Graph, weights: Weights, findings: DigestCache | null = null): Digest {
  const topology = JSON.stringify(layers.map(({ path, kind, config, inputs }) => [path, kind, config, inputs]));
  const specs = layers.flatMap((layer) => layer.weights);
  return memoizeByWeights({ findings, weights, query: ['network', topology, specs] }, (): Digest => {
    const hash = createHash('sha256').update(topology);
    for (const { name, shape } of specs) {
      const tensor = weights.get(name);
      invariant(tensor !== undefined, `${name} has no value`);
      hash.update(JSON.stringify([name, shape]));
      for (const piece of bytePieces(tensor)) hash.update(piece);
    }
    return `sha256:${hash.digest('hex')}`;
  });
}
