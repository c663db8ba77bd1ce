// Networks of timm and transformers with made weights, and how far Thaw's logits are from those that Python recorded.
// made_value() of test/parity/torch/timm_networks.py makes the same weights.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Graph, Tensor, Weights } from '@thaw/common/model/graph.ts';
import { elementsOf } from '@thaw/common/model/weights/parameters.ts';
import type { BuildOptions } from '@thaw/models/builtin/network.ts';
import { timmNetworks } from '@thaw/models/torch/families.ts';
import { readTorchConfig } from '@thaw/models/torch/read-config.ts';
import type { TorchGraph, TorchNetwork } from '@thaw/models/torch/torch-network.ts';
import { readTorchWeights, torchTensors } from '@thaw/models/torch/torch-weights.ts';
import { run, uniform } from '../parity/torch/made-weights.ts';
import { withoutSoftmax } from './hub-logits.ts';

export function timmNetwork(name: string): TorchNetwork {
  return timmNetworks.get(name) ?? assert.fail(`timm's ${name} is not known`);
}

export const timmGraph = (name: string) => (options: BuildOptions): Graph => timmNetwork(name)(options).graph; // biome-ignore format: one line

export interface Recorded {
  /** config.json, for a network of transformers. */
  readonly config?: object;
  /** Scales the variance of the made matrices, where that is not the usual one. */
  readonly gain?: number;
  /** Digest of the names and shapes of the library's tensors. */
  readonly shapes: string;
  readonly height: number;
  readonly width: number;
  /** The logits of two pictures, one after the other. */
  readonly logits: readonly number[];
}

export const classes = 6;

/** What Python recorded, by the name of the case: timm's name of the network, maybe with a remark behind a space. */
export async function recordedNetworks(): Promise<ReadonlyMap<string, Recorded>> {
  const file = path.join(import.meta.dirname, '../parity/torch/timm.golden.json');
  return new Map(Object.entries(JSON.parse(await readFile(file, 'utf8')).networks));
}

/** The largest distance of a logit from the recorded one, as a share of how much the two pictures' logits differ. */
export function distanceFrom(name: string, { config, gain, shapes, height, width, logits }: Recorded): number {
  const build = config ? readTorchConfig(config, name).build : timmNetwork(name.split(' ')[0] as string);
  const built = build({ height, width, classes });
  const tensors = madeTensors(built, gain);
  const listed = [...tensors].map(([key, { shape }]) => `${key} ${shape.join()}`).sort();
  assert.equal(createHash('sha256').update(listed.join('\n')).digest('hex').slice(0, 16), shapes, `${name}: tensors`);
  const graph = withoutSoftmax(built.graph);
  const weights = readTorchWeights(built, tensors, name);
  const found = run({ graph, weights }, [graph.output]).get(graph.output)?.data ?? [];
  const between = logits.slice(classes).map((value, i) => Math.abs(value - (logits[i] as number)));
  return Math.max(...logits.map((value, i) => Math.abs(value - (found[i] as number)))) / Math.max(...between);
}

/** Made tensors under the library's names, in its shapes. */
export function madeTensors(built: TorchGraph, gain = 4.5): Weights {
  const specs = built.graph.layers.flatMap(({ weights }) => weights);
  const zeros = new Map(specs.map(({ name, shape }) => [name, { shape, data: new Float32Array(elementsOf(shape)) }]));
  return new Map([...torchTensors(built, zeros)].map(([name, { shape }]) => [name, madeTensor(name, shape, gain)]));
}

/** Values repeat after so many, which makes large networks quickly. */
const period = 65_537;

function madeTensor(name: string, shape: readonly number[], gain: number): Tensor {
  const data = new Float32Array(elementsOf(shape));
  const isMatrix = name.endsWith('weight') && shape.length > 1 && !name.includes('.grn.');
  const high = isMatrix ? Math.sqrt(gain / elementsOf(shape.slice(1))) : 0.3;
  const middle = !isMatrix && /(running_var|weight|gamma|scale_parameter)$/.test(name) ? 1 : 0;
  data.set(uniform(name, Math.min(period, data.length)).map((value) => middle + high * (2 * value - 1)));
  for (let at = period; at < data.length; at += period) data.copyWithin(at, 0, period);
  return { shape, data };
}
