// Autoregressive decoding with a KV cache, so a new token costs one position instead of the whole sequence. The cache
// has a fixed size and stays in the engine, as do the hidden states: only the logits are read. All inputs therefore have
// fixed shapes, and one graph serves each kind of transformer block.

import * as tf from '@tensorflow/tfjs-core';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { replaceHead } from '@thaw/graph/head.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { countOf } from '@thaw/graph/layers/layer-config.ts';
import { type AngleTables, anglesAt, applyRope } from '@thaw/graph/layers/rope.ts';
import { withoutPackedAttention } from '@thaw/graph/packed-attention.ts';
import type { Generator, GeneratorOptions } from './engine.ts';
import type { Values } from './model/affine.ts';
import { compile as compileOperations, execute, type RunOptions } from './model/execute.ts';
import { type ModelPart, modelParts } from './model-parts.ts';
import { feedWindowMasks } from './sliding-window-masks.ts';
import type { Compile, Feed, TensorFunction } from './tensor-function.ts';

/** Prefill chunk sizes, each with its own compiled program. Up to `fewTokens` tokens are processed one at a time. */
const chunkLengths = [32, 64, 128];
const fewTokens = 4;

interface Options extends GeneratorOptions {
  readonly graph: Graph;
  readonly value: Values;
  /** The dtype and layout of a memory-mapped weight; undefined for other weights. */
  readonly formOf: (weight: string) => string | undefined;
  readonly compile: Compile;
}

interface Step {
  /** The new tokens, padded to the program's length. */
  readonly tokens: Float32Array;
  /** Number of real tokens in `tokens`; the rest is padding. */
  readonly count: number;
  /** Number of tokens already in the KV cache. */
  readonly before: number;
}

export function createGenerator(options: Options): Generator {
  const { sequenceLength } = options;
  const cache: KvCache = new Map(
    keyValuePaths(attentionsOf(options.graph)).map((path) => [path, allocateStates(options, path)]),
  );
  const programs = new Map<number, Program>();
  const programFor = (length: number): Program => {
    const program = programs.get(length) ?? createProgram(options, { length, cache });
    programs.set(length, program);
    return program;
  };
  let before = 0;
  return {
    read(newTokens) {
      invariant(
        newTokens.length > 0 && before + newTokens.length <= sequenceLength,
        `${newTokens.length} tokens after ${before}`,
      );
      let logits: Float32Array = new Float32Array();
      for (let remaining = newTokens; remaining.length > 0; ) {
        const length = Math.min(chunkLength(remaining.length), sequenceLength);
        const chunk = remaining.slice(0, length);
        remaining = remaining.slice(length);
        const tokens = new Float32Array(length);
        tokens.set(chunk);
        logits = programFor(length).run({ tokens, count: chunk.length, before });
        before += chunk.length;
      }
      return logits;
    },
    restart(common = 0) {
      invariant(common <= before, `${common} tokens in common with ${before}`);
      before = common;
    },
    dispose() {
      for (const program of programs.values()) program.dispose();
      programs.clear();
      for (const { tensor } of cache.values()) tensor.dispose();
    },
  };
}

/** Chooses the chunk size for the next call when `tokens` tokens remain. */
function chunkLength(tokens: number): number {
  if (tokens <= fewTokens) return 1;
  return chunkLengths.find((length) => length >= tokens) ?? Math.max(...chunkLengths);
}

/** The KV cache: outputs of the key and value layers, by layer path. */
type KvCache = ReadonlyMap<string, CachedStates>;

interface CachedStates {
  /** Cached keys or values, [1, sequence length, width]. Each step replaces the tensor. */
  tensor: tf.Tensor;
}

function allocateStates({ graph, sequenceLength }: Options, path: string): CachedStates {
  const width = graph.layers.find((layer) => layer.path === path)?.outputShape.at(-1) as number;
  return { tensor: tf.keep(tf.zeros([1, sequenceLength, width])) };
}

/** Returns the attention layers. Throws ModelInvalid unless all are causal, which generation requires. */
function attentionsOf({ layers }: Graph): readonly Layer[] {
  const found = layers.filter(isAttention);
  if (found.length > 0 && found.every(({ config }) => config.causal === true)) return found;
  throw new ThawError('ModelInvalid', 'this model cannot generate text; expected a causal language model');
}

/** Paths of the layers that produce the keys and values of these attention layers. */
function keyValuePaths(attentions: readonly Layer[]): string[] {
  return attentions.flatMap(({ inputs }) => inputs.slice(1, 3));
}

const isAttention = ({ kind }: Layer): boolean => kind === 'Attention';

interface Program {
  /** Adds the tokens' keys and values to the cache, and returns the logits after the last token. */
  run(step: Step): Float32Array;
  dispose(): void;
}

interface ProgramOptions {
  /** Number of tokens that the program processes per call. */
  readonly length: number;
  readonly cache: KvCache;
}

/** The inputs of one step for one part of the model. */
interface PartStep extends Step {
  /** The previous part's output. */
  readonly hidden: tf.Tensor;
  /** The inputs that are equal for all parts with this structure, so that each is created and uploaded once. */
  readonly shared: Map<string, tf.Tensor>;
  readonly weights: readonly string[];
  readonly cache: readonly CachedStates[];
}

function createProgram(options: Options, { length, cache }: ProgramOptions): Program {
  const { graph: whole, formOf } = options;
  const graph = replaceHead(withoutPackedAttention(whole), { cut: whole.output, head: [], inputShape: [length] });
  const functions = new Map<string, TensorFunction<PartStep>>();
  const parts = modelParts(graph, formOf).map((part) => {
    const compute = functions.get(part.signature) ?? compilePart(part, { ...options, graph }, length);
    functions.set(part.signature, compute);
    const rows = keyValuePaths(part.layers.filter(isAttention)).map((path) => cache.get(path) as CachedStates);
    return { compute, weights: weightNames(part), cache: rows };
  });
  return {
    run(step) {
      const shared = new Map<string, tf.Tensor>();
      let hidden: tf.Tensor = tf.tensor2d(step.tokens, [1, length]);
      try {
        for (const { compute, ...own } of parts) {
          const [output, ...updated] = compute.call({ ...step, ...own, hidden, shared });
          tf.dispose([hidden, ...own.cache.map(({ tensor }) => tensor)]);
          for (const [i, states] of own.cache.entries()) states.tensor = tf.keep(updated[i] as tf.Tensor);
          hidden = output as tf.Tensor;
        }
        return hidden.dataSync<'float32'>();
      } finally {
        tf.dispose([hidden, ...shared.values()]);
      }
    },
    dispose() {
      for (const compute of functions.values()) compute.dispose();
    },
  };
}

function weightNames({ layers }: ModelPart): string[] {
  return layers.flatMap(({ weights }) => weights.map(({ name }) => name));
}

/** Compiles a function for all parts with this structure. It returns the part's output, then its updated cache. */
function compilePart(part: ModelPart, options: Options, length: number): TensorFunction<PartStep> {
  const { graph, sequenceLength } = options;
  const paths = part.layers.map(({ path }) => path);
  const attentions = part.layers.filter(isAttention);
  const outputPath = paths.at(-1) as string;
  const operations = compileOperations(graph, paths, [outputPath]);
  const names = weightNames(part);
  return options.compile<PartStep>((feed) => {
    const feedShared = sharedFeed(feed, outputPath);
    // Indices are fed as floats, because TensorFlow uploads an int32 input at every call.
    const feedIndices = (size: number, at: (step: Step, index: number) => number) =>
      tf.cast(
        feedShared((step) => tf.tensor1d(Float32Array.from({ length: size }, (_, i) => at(step, i)))),
        'int32',
      ) as tf.Tensor1D;
    const tokenIds = feedShared(({ tokens }) => tf.tensor2d(tokens, [1, length]));
    const hidden = feed((step) => tf.clone(step.hidden));
    // Positions are independent after the last attention layer, and only the last position's logits are needed.
    const input = paths.includes(graph.output)
      ? tf.gather(
          hidden,
          feedIndices(1, ({ count }) => count - 1),
          1,
        )
      : hidden;
    const rows = feedIndices(length, ({ before }, i) => Math.min(before + i, sequenceLength - 1));
    const slots = feedIndices(sequenceLength, ({ before, count }, i) =>
      i >= before && i < before + count ? sequenceLength + i - before : i,
    );
    const mask = feedShared((step) => attentionMask(step, sequenceLength));
    const angles = feedRopeTables(part, feedShared, length);
    const windows = feedWindowMasks(attentions, feedShared, { capacity: sequenceLength, length });
    const pastStates = new Map(
      keyValuePaths(attentions).map((path, i) => [path, feed(({ cache }) => (cache[i] as CachedStates).tensor)]),
    );
    const updated: tf.Tensor[] = [];
    // A weight that is tied to another part has the same name in all parts.
    const values: Values = (name) => feed(({ weights }) => options.value(weights[names.indexOf(name)] ?? name));
    const around: RunOptions['around'] = (layer, inputs, run) => {
      if (layer.kind === 'Positions')
        return tf.add(inputs[0] as tf.Tensor, positionEmbeddings(layer, { values, rows }));
      if (layer.kind === 'Rotary')
        return applyRope(tf, inputs[0] as tf.Tensor, {
          heads: countOf(layer, 'heads'),
          ...(angles.get(layer.path) as AngleTables),
        });
      if (!isAttention(layer)) return run(inputs);
      const [query, ...newStates] = inputs.slice(0, 3) as [tf.Tensor, ...tf.Tensor[]];
      const all = newStates.map((one, i) =>
        tf.concat([pastStates.get(layer.inputs[i + 1] as string) as tf.Tensor, one], 1),
      );
      updated.push(...all.map((states) => tf.keep(tf.gather(states, slots, 1))));
      return run([query, ...all, windows.get(layer.path) ?? mask]);
    };
    const run = { value: values, mask: null, inference: true, logitsOf: graph.output, around };
    const outputs = execute(
      operations,
      new Map([
        [graph.input, tokenIds],
        [part.input, input],
      ]),
      run,
    );
    return [outputs.get(outputPath) as tf.Tensor, ...updated];
  });
}

/** Feeds inputs that depend only on the step. `owner` identifies the function that declares them. */
function sharedFeed(feed: Feed<PartStep>, owner: string): Feed<Step> {
  let inputs = 0;
  return (make) => {
    const key = `${owner} ${inputs++}`;
    return feed((step) => {
      const tensor = step.shared.get(key) ?? tf.keep(make(step));
      step.shared.set(key, tensor);
      return tf.clone(tensor);
    });
  };
}

/** The attention mask over the cache slots, then the new tokens. A negative value hides an empty slot. */
function attentionMask({ tokens: { length }, count, before }: Step, sequenceLength: number): tf.Tensor {
  const mask = new Float32Array(sequenceLength + length).fill(-1).fill(0, 0, before);
  return tf.tensor2d(mask.fill(0, sequenceLength, sequenceLength + count), [1, sequenceLength + length]);
}

interface PositionInputs {
  readonly values: Values;
  /** The position IDs of the new tokens. */
  readonly rows: tf.Tensor1D;
}

function positionEmbeddings({ path, config }: Layer, { values, rows }: PositionInputs): tf.Tensor {
  const offset = typeof config.offset === 'number' ? config.offset : 0;
  return tf.gather(values(`${path}/embeddings`), offset === 0 ? rows : tf.add(rows, tf.scalar(offset, 'int32')));
}

/**
 * Feeds the RoPE tables for the current positions, by layer path. Layers with the same settings share tables. All are
 * created before the first layer runs, because a layer disposes the tensors that it creates.
 */
function feedRopeTables({ layers }: ModelPart, feed: Feed<Step>, length: number): ReadonlyMap<string, AngleTables> {
  const known = new Map<string, AngleTables>();
  const rotary = layers.filter(({ kind }) => kind === 'Rotary');
  return new Map(
    rotary.map((layer) => {
      const { heads, ...config } = layer.config;
      const width = layer.outputShape[1] as number;
      const key = JSON.stringify([width / Number(heads), config]);
      const at = (before: number): AngleTables => anglesAt(tf, layer, { before, count: length, width });
      const tables = known.get(key) ?? {
        cosines: feed(({ before }) => at(before).cosines),
        sines: feed(({ before }) => at(before).sines),
      };
      known.set(key, tables);
      return [layer.path, tables];
    }),
  );
}
