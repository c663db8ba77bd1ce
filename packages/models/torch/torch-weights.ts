// Converts losslessly between a PyTorch state dict and the weights of a graph.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import { weightMismatchError } from '@thaw/graph/weights/match-weights.ts';
import { lastName } from '../keras/stored-layer.ts';
import type { OriginModule } from '../peft/peft-modules.ts';
import { fromOriginLayout, toOriginLayout } from '../transformers/layouts.ts';
import type { StoredTensor, StoredWeight, TorchGraph } from './torch-architecture.ts';

/** PyTorch parameter names, keyed by the last part of Thaw's weight name. */
const parameters: Readonly<Record<string, string>> = {
  kernel: 'weight',
  depthwise_kernel: 'weight',
  bias: 'bias',
  gamma: 'weight',
  beta: 'bias',
  moving_mean: 'running_mean',
  moving_variance: 'running_var',
};

/** Whether a tensor is a buffer to ignore: a batch counter, or a constant that older files store. */
export function isTorchBuffer(name: string): boolean {
  return /\.(num_batches_tracked|relative_position_index|attn_mask|position_ids)$/.test(name);
}

/** Describes a weight with the standard PyTorch name and layout. */
export function plainWeight(weight: string, module: OriginModule): StoredWeight {
  const last = lastName(weight);
  const parameter = parameters[last];
  invariant(module.name !== '' && parameter !== undefined, `${weight} has a PyTorch name`);
  // A depthwise kernel has its channels on the output axis in PyTorch, and on the input axis in Thaw.
  const swapped = ({ shape, data }: Tensor, axis: number): Tensor => ({
    shape: shape.toSpliced(axis, 2, ...shape.slice(axis, axis + 2).reverse()),
    data,
  });
  const isDepthwise = last === 'depthwise_kernel';
  return {
    tensors: [{ ...module, name: `${module.name}.${parameter}` }],
    read(tensor) {
      const graphWeight = fromOriginLayout(tensor);
      return isDepthwise ? swapped(graphWeight, 2) : graphWeight;
    },
    write(graphWeight) {
      const tensor = toOriginLayout(graphWeight);
      return [isDepthwise ? swapped(tensor, 0) : tensor];
    },
  };
}

/** Describes a weight that is stored without conversion. */
export function sameWeight(tensor: StoredTensor): StoredWeight {
  return { tensors: [tensor], read: (found) => found, write: (weight) => [weight] };
}

/**
 * Builds the weights. Throws ModelInvalid, listing missing, unexpected and mismatched tensors; `what` names the file.
 */
export function readTorchWeights({ graph, stored, unused }: TorchGraph, file: Weights, what: string): Weights {
  const weights = new Map<string, Tensor>();
  const problems = new Set<string>();
  const unmatched = new Set([...file.keys()].filter((name) => !unused?.test(name)));
  for (const { name, shape } of graph.layers.flatMap((layer) => layer.weights)) {
    const { tensors, read } = stored.get(name) as StoredWeight;
    const missing = tensors.filter((tensor) => !file.has(tensor.name));
    for (const tensor of tensors) unmatched.delete(tensor.name);
    for (const tensor of missing) problems.add(`${tensor.name} is missing`);
    if (missing.length > 0) continue;
    const weight = read(...tensors.map((tensor) => partOf(file.get(tensor.name) as Tensor, tensor)));
    if (weight.shape.join() === shape.join()) weights.set(name, weight);
    else problems.add(`${tensors[0]?.name}: found shape [${weight.shape}] for ${name}; expected [${shape}]`);
  }
  for (const name of unmatched) problems.add(`${name} matches no layer`);
  if (problems.size > 0) throw weightMismatchError(what, [...problems]);
  return weights;
}

/** Extracts one weight's slice of a stored tensor, or drops the tensor's extra leading axes. */
function partOf(tensor: Tensor, { part, rank }: StoredTensor): Tensor {
  const [first = 0, ...others] = tensor.shape;
  if (part) {
    const length = elementsOf(tensor.shape) / part.count;
    const data = tensor.data.slice(part.index * length, (part.index + 1) * length);
    return { shape: [first / part.count, ...others], data };
  }
  if (rank === undefined) return tensor;
  const from = tensor.shape.findIndex((size) => size !== 1);
  return { shape: tensor.shape.slice(from), data: tensor.data };
}

/** Builds the state dict. `weights` uses the names of the TorchGraph. */
export function torchTensors({ stored }: TorchGraph, weights: Weights): Weights {
  const parts = new Map<string, Tensor[]>();
  for (const [name, { tensors, write }] of stored) {
    const written = write(weights.get(name) as Tensor);
    for (const [i, { name: key, part, rank }] of tensors.entries()) {
      const all = parts.get(key) ?? [];
      all[part?.index ?? 0] = withRank(written[i] as Tensor, rank);
      parts.set(key, all);
    }
  }
  return new Map([...parts].map(([name, all]) => [name, joined(all)]));
}

function withRank(tensor: Tensor, rank = tensor.shape.length): Tensor {
  const { shape } = tensor;
  return rank === shape.length
    ? tensor
    : { shape: [...Array(rank - shape.length).fill(1), ...shape], data: tensor.data };
}

/** Joins equal parts along their first axis. */
function joined(parts: readonly Tensor[]): Tensor {
  const [first] = parts as readonly [Tensor];
  if (parts.length === 1) return first;
  const [rows = 0, ...others] = first.shape;
  const length = elementsOf(first.shape);
  const data = new Float32Array(parts.length * length);
  for (const [index, part] of parts.entries()) data.set(part.data, index * length);
  return { shape: [parts.length * rows, ...others], data };
}

/** Maps layer names to PyTorch modules, by which PEFT identifies adapters. */
export function torchModules({
  graph,
  stored,
  asLoaded = (module) => module,
}: TorchGraph): ReadonlyMap<string, OriginModule> {
  return new Map(
    graph.layers.flatMap(({ path, weights }): [string, OriginModule][] => {
      const { name = '', part } = stored.get(weights[0]?.name ?? '')?.tensors[0] ?? {};
      if (!name.endsWith('.weight')) return [];
      return [[lastName(path), { name: asLoaded(name.slice(0, -'.weight'.length)), ...(part && { part }) }]];
    }),
  );
}
