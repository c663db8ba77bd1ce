// timm and transformers models with synthetic weights, for comparing Thaw's logits with those recorded in Python. The
// parity scripts in test/parity/torch generate the same weights.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { BuildOptions } from '@thaw/models/builtin/layer-builder.ts';
import { timmArchitectures } from '@thaw/models/families.ts';
import { readTorchConfig } from '@thaw/models/torch/read-config.ts';
import type { TorchArchitecture, TorchGraph } from '@thaw/models/torch/torch-architecture.ts';
import { readTorchWeights, torchTensors } from '@thaw/models/torch/torch-weights.ts';
import { run, uniform } from '../parity/torch/synthetic-weights.ts';
import { withoutSoftmax } from './hub-logits.ts';

export function timmModel(name: string): TorchArchitecture {
  return timmArchitectures.get(name) ?? assert.fail(`timm's ${name} is not known`);
}

export const timmGraph = (name: string) => (options: BuildOptions): Graph => timmModel(name)(options).graph; // biome-ignore format: one line

export interface Recorded {
  /** config.json, for a model of transformers. */
  readonly config?: object;
  /** An optional factor on the variance of the synthetic matrices. */
  readonly gain?: number;
  /** Digest of the names and shapes of the library's tensors. */
  readonly shapes: string;
  readonly height: number;
  readonly width: number;
  /** The logits of two images, one after the other. */
  readonly logits: readonly number[];
}

export const classes = 6;

/** Python's recordings by case name: the timm model name, optionally followed by a space and a note. */
export async function recordedModels(): Promise<ReadonlyMap<string, Recorded>> {
  const file = path.join(import.meta.dirname, '../parity/torch/timm.golden.json');
  return new Map(Object.entries(JSON.parse(await readFile(file, 'utf8')).networks));
}

/** Returns the largest logit error, relative to the difference between the two images' logits. */
export function distanceFrom(name: string, { config, gain, shapes, height, width, logits }: Recorded): number {
  const build = config ? readTorchConfig(config, name).build : timmModel(name.split(' ')[0] as string);
  const built = build({ height, width, classes });
  const tensors = syntheticTensors(built, gain);
  const listed = [...tensors].map(([key, { shape }]) => `${key} ${shape.join()}`).sort();
  assert.equal(createHash('sha256').update(listed.join('\n')).digest('hex').slice(0, 16), shapes, `${name}: tensors`);
  const graph = withoutSoftmax(built.graph);
  const weights = readTorchWeights(built, tensors, name);
  const found = run({ graph, weights }, [graph.output]).get(graph.output)?.data ?? [];
  const between = logits.slice(classes).map((value, i) => Math.abs(value - (logits[i] as number)));
  return Math.max(...logits.map((value, i) => Math.abs(value - (found[i] as number)))) / Math.max(...between);
}

/** Returns synthetic tensors with the library's names and shapes. */
export function syntheticTensors(built: TorchGraph, gain = 4.5): Weights {
  const specs = built.graph.layers.flatMap(({ weights }) => weights);
  const zeros = new Map(specs.map(({ name, shape }) => [name, { shape, data: new Float32Array(elementsOf(shape)) }]));
  return new Map(
    [...torchTensors(built, zeros)].map(([name, { shape }]) => [name, syntheticTensor(name, shape, gain)]),
  );
}

/** Values repeat with this period, so large models are generated quickly. */
const period = 65_537;

function syntheticTensor(name: string, shape: readonly number[], gain: number): Tensor {
  const data = new Float32Array(elementsOf(shape));
  const isMatrix = name.endsWith('weight') && shape.length > 1 && !name.includes('.grn.');
  const high = isMatrix ? Math.sqrt(gain / elementsOf(shape.slice(1))) : 0.3;
  const middle = !isMatrix && /(running_var|weight|gamma|scale_parameter)$/.test(name) ? 1 : 0;
  data.set(uniform(name, Math.min(period, data.length)).map((value) => middle + high * (2 * value - 1)));
  for (let at = period; at < data.length; at += period) data.copyWithin(at, 0, period);
  return { shape, data };
}
