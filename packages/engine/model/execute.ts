// Executes part of a graph. compile() decides once which batch normalizations are folded into the preceding layer and
// where each output is last used; execute() runs the operations in graph order.

import * as tf from '@tensorflow/tfjs-core';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { adapterPaths } from '@thaw/graph/adapters/adapters.ts';
import type { Adapter, Graph } from '@thaw/graph/graph.ts';
import { activate } from '@thaw/graph/layers/activation.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { activationOf } from '@thaw/graph/layers/layer-config.ts';
import type { Call, CompiledKernels, SharedConstant } from '@thaw/graph/layers/layer-kind.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import { compiledBlocksOf } from '@thaw/graph/stages/blocks.ts';
import { type Affine, affineOf, applyAffine, isAffine, type Values, weightsOf } from './affine.ts';
import { applyMerged, mergeableAdapters } from './merged-adapters.ts';

export interface Operation {
  readonly layer: Layer;
  /** A batch normalization folded into the layer; the output then has the normalization's path. */
  readonly normalization: Layer | null;
  /** Outputs that nothing reads after this operation. */
  readonly lastReads: readonly string[];
  /** The block that a compiler computes it in; undefined in the head. */
  readonly block: string | undefined;
  /** The adapter that a compiler merges into its base layer, on that layer and on the one that would add the two. */
  readonly merged: Adapter | undefined;
}

/** Divides a traced computation into the blocks that XLA compiles. */
export interface Compiler {
  /** Starts a compiled block, or a run of layers that are not compiled. */
  begin(isCompiled: boolean): void;
  /** Starts a compiled scope whose matmuls stay float32. */
  beginFloat32(): void;
  /** Ends it, and returns the tensor that later layers read instead of its output. */
  end(output: tf.Tensor): tf.Tensor;
  kernels(isTaped: boolean): CompiledKernels;
}

export interface RunOptions {
  readonly value: Values;
  /** Supplies dropout masks; null disables dropout. */
  readonly mask: Call['mask'];
  /** Supplies the batch mean and variance for normalization layers that do not use their running statistics. */
  readonly moments?: Call['moments'];
  /** Kernel and bias of operations whose weights never change, computed once. */
  readonly constants?: ReadonlyMap<Operation, Affine> | undefined;
  /** Path of the output layer whose activation is skipped, for a loss on logits. */
  readonly logitsOf?: string | undefined;
  /** Whether to run without gradients, and free every intermediate after its last reader, the inputs included. */
  readonly inference?: boolean;
  /** A hook that wraps each layer. `run` computes the layer normally on the given inputs. */
  readonly around?: ((layer: Layer, inputs: readonly tf.Tensor[], run: RunLayer) => tf.Tensor) | undefined;
  readonly compiler?: Compiler | undefined;
  /** Whether the head begins a scope that stays open, so that the loss and their backward pass are compiled with it. */
  readonly compilesHead?: boolean;
}

export type RunLayer = (inputs: readonly tf.Tensor[]) => tf.Tensor;

/**
 * Compiles part of a graph. `paths` lists the layers to run, in graph order. `retained` lists the outputs that the caller
 * reads. `unfolded` lists the normalizations that use batch statistics and so cannot be folded.
 */
export function compile(
  graph: Graph,
  paths: readonly string[],
  retained: readonly string[],
  unfolded: ReadonlySet<string> = new Set(),
): Operation[] {
  const pathsToRun = new Set(paths);
  const layers = graph.layers.filter(({ path }) => pathsToRun.has(path));
  const folded = new Map<string, Layer>();
  for (const layer of layers) {
    const [input] = layer.inputs;
    const producer = layers.find(({ path }) => path === input);
    if (layer.kind !== 'BatchNormalization' || !producer || !isAffine(producer)) continue;
    if (unfolded.has(layer.path)) continue;
    const readers = graph.layers.filter(({ inputs }) => inputs.includes(producer.path));
    const isFoldable = !retained.includes(producer.path) && readers.length === 1 && activationOf(producer) === 'linear';
    if (isFoldable) folded.set(producer.path, layer);
  }
  const foldedPaths = new Set([...folded.values()].map(({ path }) => path));
  const run = layers.filter(({ path, kind }) => !foldedPaths.has(path) && kind !== 'InputLayer');
  const lastReader = new Map(run.flatMap(({ path, inputs }) => inputs.map((input) => [input, path])));
  const blocks = compiledBlocksOf(graph);
  const merged = mergeableAdapters(graph, (path) => pathsToRun.has(path) && !retained.includes(path));
  for (const adapter of [...merged.values()]) merged.set(adapterPaths(adapter).sum, adapter);
  return run.map((layer) => ({
    layer,
    block: blocks.get(layer.path),
    merged: merged.get(layer.path),
    normalization: folded.get(layer.path) ?? null,
    lastReads: [...new Set(layer.inputs)].filter(
      (input) => lastReader.get(input) === layer.path && !retained.includes(input),
    ),
  }));
}

/** Runs the operations on `inputs` (by layer path) and returns the outputs by path. Call it inside tf.tidy. */
export function execute(
  operations: readonly Operation[],
  inputs: ReadonlyMap<string, tf.Tensor>,
  options: RunOptions,
): Map<string, tf.Tensor> {
  const made = new Map<string, tf.Tensor>();
  const shared: SharedConstant = (key, make) => {
    if (!made.has(key)) made.set(key, tf.keep(make()));
    return made.get(key) as tf.Tensor;
  };
  try {
    return runAll(operations, inputs, { ...options, shared });
  } finally {
    tf.dispose([...made.values()]);
  }
}

type Running = RunOptions & { readonly shared: SharedConstant };

function runAll(operations: readonly Operation[], inputs: ReadonlyMap<string, tf.Tensor>, options: Running) {
  const outputs = new Map(inputs);
  const { compiler } = options;
  for (const [index, operation] of operations.entries()) {
    const { layer, normalization, block } = operation;
    const isCompiledHead = options.compilesHead && layer.path.startsWith('head/');
    if (index === 0 || operations[index - 1]?.block !== block) {
      if (isCompiledHead) compiler?.beginFloat32();
      else compiler?.begin(block !== undefined);
    }
    const layerInputs = layer.inputs.map((path) => {
      const input = outputs.get(path);
      invariant(input !== undefined, `${layer.path} is run before its input ${path}`);
      return input;
    });
    const runLayer = (inputs: readonly tf.Tensor[]): tf.Tensor =>
      applyDropout(layer, run(operation, inputs, options), options);
    const compute = (): tf.Tensor => options.around?.(layer, layerInputs, runLayer) ?? runLayer(layerInputs);
    const output = options.inference ? tf.tidy(compute) : compute();
    // A linear activation returns its input, which is disposed below, so the output must be cloned.
    const retained = options.inference && layerInputs.includes(output) ? tf.clone(output) : output;
    const endsBlock = compiler && !isCompiledHead && operations[index + 1]?.block !== block;
    outputs.set(normalization?.path ?? layer.path, endsBlock ? compiler.end(retained) : retained);
    if (!options.inference) continue;
    for (const path of operation.lastReads) outputs.get(path)?.dispose();
  }
  return outputs;
}

/** Applies the output layer's activation, which execute() skipped because of `logitsOf`. */
export function applyOutputActivation(ops: typeof tf, layer: Layer, x: tf.Tensor): tf.Tensor {
  if (isAffine(layer)) return activate(ops, x, activationOf(layer));
  const weight = (name: string): never => unweighted(layer, name);
  return kindOf(layer).run?.(ops, { layer, inputs: [x], weight, value: weight, mask: null, moments: null }) ?? x;
}

function unweighted({ path }: Layer, name: string): never {
  throw new ThawError('Internal', `the output activation ${path} unexpectedly has the weight ${name}`);
}

/** Applies the layer's `dropout` setting to its output during training. */
function applyDropout(layer: Layer, output: tf.Tensor, { mask }: Pick<RunOptions, 'mask'>): tf.Tensor {
  if (!mask || !layer.dropout || kindOf(layer).dropsItself) return output;
  const [samples = 1, ...sizes] = output.shape;
  return tf.mul(output, mask(layer, [samples, ...(layer.dropout.isWhole ? sizes.map(() => 1) : sizes)]));
}

function run(operation: Operation, inputs: readonly tf.Tensor[], options: Running): tf.Tensor {
  const { layer, normalization, block } = operation;
  const compiled = block === undefined ? undefined : options.compiler?.kernels(!options.inference);
  const merged = options.compiler && operation.merged;
  if (isAffine(layer)) {
    const affine = options.constants?.get(operation) ?? affineOf(layer, normalization, options.value);
    if (merged) return applyMerged(inputs[0] as tf.Tensor, affine, merged, options.value);
    const how = { isTaped: !options.inference, isCompiled: compiled !== undefined };
    const product = applyAffine(layer, inputs[0] as tf.Tensor, affine, how);
    return options.logitsOf === layer.path ? product : activate(tf, product, activationOf(layer));
  }
  // Nothing reads a merged adapter's own branch, so the compiler drops it.
  if (merged || options.logitsOf === layer.path) return inputs[0] as tf.Tensor;
  const { run: compute } = kindOf(layer);
  invariant(compute !== undefined, `${layer.path}: layer kind ${layer.kind} has no implementation`);
  const { value, mask, moments = null, shared } = options;
  return compute(tf, { layer, inputs, weight: weightsOf(layer, value), value, mask, moments, shared, compiled });
}
