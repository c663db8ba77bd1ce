// Cache keys of levels. A key covers everything besides the sample that determines a row's values. It includes the
// engine's current weight values, so training a layer or restoring a checkpoint can never produce a stale cache hit.

import { createHash } from 'node:crypto';
import { canonicalJson } from '@thaw/common/data/digest.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { tensorDigest } from '@thaw/common/tensors/weight-digests.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import { numericsVersion } from '@thaw/job/settings-digests.ts';

export interface PrefixKeyInputs {
  readonly graph: Graph;
  readonly preprocessing: object;
  readonly engineClass: EngineClass;
  readonly blockSize: number;
  /** Version of the sample decoding rules. */
  readonly rules: string;
}

/** The key of features at a boundary, hex sha256. `digestOf`: the digest of a weight's current value. */
export function prefixKey(
  { graph, preprocessing, engineClass, blockSize, rules }: PrefixKeyInputs,
  { prefix, boundary, isHalf }: Partition,
  digestOf: (weight: string) => string,
): string {
  const wanted = new Set(prefix);
  const layers = graph.layers
    .filter(({ path }) => wanted.has(path))
    .map(({ path, kind, config, inputs, weights, outputShape }) => {
      const values = weights.map(({ name, shape }) => [
        exportedName(path) + name.slice(path.length),
        shape,
        digestOf(name),
      ]);
      return { path: exportedName(path), kind, config, inputs: inputs.map(exportedName), outputShape, values };
    });
  // Most updates of a library change no bits, so versions are left to the verification of other writers' rows.
  const { version: _, ...hardware } = engineClass;
  return hexDigest({
    numericsVersion,
    layers,
    boundary: boundary.map(exportedName),
    preprocessing,
    hardware,
    blockSize,
    rules,
    ...(isHalf && { isHalf }),
  });
}

/** A layer's path after an export, so that a job that continues from a trained model finds its features. */
function exportedName(path: string): string {
  return path.startsWith('backbone/') ? `backbone/${kerasName(path)}` : path;
}

/** The key of samples before they enter a model. */
export function inputKey(reader: string, { cpuFeatures }: Pick<EngineClass, 'cpuFeatures'>): string {
  return hexDigest({ numericsVersion, reader, cpuFeatures });
}

/** Digests of weights by name. */
export function weightDigests(values: Weights): (weight: string) => string {
  return (weight) => {
    const tensor = values.get(weight);
    return tensor ? tensorDigest(tensor) : '';
  };
}

function hexDigest(value: unknown): string {
  return createHash('sha256').update(canonicalJson(value)).digest('hex');
}
