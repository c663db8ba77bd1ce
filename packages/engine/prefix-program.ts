// Computes part of the frozen prefix, from the samples or a cached boundary to one or more target boundaries. Each
// output is bitwise identical to that of its own stage's program, because a target is accepted only if the same
// operations lead to it, folded in the same way.

import * as tf from '@tensorflow/tfjs-core';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { compiledBlocksOf } from '@thaw/graph/stages/blocks.ts';
import { fedWeights } from '@thaw/graph/weights/fed-weights.ts';
import { joinBoundary, splitBoundary } from './boundary-rows.ts';
import { withChunkedAttention } from './chunked-layers.ts';
import type { ProgramParts } from './compiled-stage.ts';
import type { PrefixProgram, PrefixProgramOptions } from './engine.ts';
import { fedValues } from './fed-values.ts';
import { compile, execute, type Operation } from './model/execute.ts';
import { disposeFolded, foldWeights } from './model/folded-weights.ts';
import { feedSamples } from './model-input.ts';
import type { DeviceTrace, Feed } from './tensor-function.ts';

/** Bytes, or the rows of a boundary that another program has computed. */
type Input = Uint8Array | tf.Tensor;

export function createPrefixProgram(options: PrefixProgramOptions & ProgramParts): PrefixProgram {
  const { graph, from, targets, value } = options;
  const operations = operationsBetween(graph, from, targets);
  const fed = fedWeights(graph);
  const constants = foldWeights(operations, { ...options, changing: fed });
  const pass = options.compile<Input>((feed, rowByRow, trace) => {
    const around = withChunkedAttention(trace && rowByRow);
    const run = { value: fedValues(value, fed, feed), mask: null, constants, inference: true, around };
    const outputs = execute(operations, inputsFrom(options, feed, trace), { ...run, compiler: trace?.compiler });
    return targets.map((target) => joinBoundary(target, outputs));
  });
  return {
    run: (input) => pass.run(input),
    startOn: (rows) => pass.start(rows as tf.Tensor),
    start(input, tails) {
      if (!tails) return pass.start(input);
      const continued = pass.call(input).map((output, index) => {
        const tail = tails[index];
        if (!tail) return readLater(output);
        try {
          return tail.startOn(output);
        } finally {
          output.dispose();
        }
      });
      return () => continued.flatMap((read) => read());
    },
    dispose() {
      pass.dispose();
      disposeFolded(constants);
    },
  };
}

function readLater(output: tf.Tensor): () => Float32Array[] {
  return () => {
    const values = output.dataSync<'float32'>();
    output.dispose();
    return [values];
  };
}

function inputsFrom(
  { graph, from, blockSize, toInput }: PrefixProgramOptions & ProgramParts,
  feed: Feed<Input>,
  trace: DeviceTrace<Input> | null,
) {
  if (!from) return new Map([[graph.input, feedSamples(toInput, (rows) => rows as Uint8Array, feed, trace)]]);
  const rows = feed((input) => {
    if (!(input instanceof Uint8Array)) return tf.clone(input);
    const floats = new Float32Array(input.buffer, input.byteOffset, blockSize * from.boundaryFloats);
    return tf.tensor2d(floats, [blockSize, from.boundaryFloats]);
  });
  return splitBoundary(graph, from, rows as tf.Tensor2D);
}

function operationsBetween(graph: Graph, from: Partition | null, targets: readonly Partition[]): Operation[] {
  const done = new Set(from?.prefix ?? []);
  const paths = new Set(targets.flatMap(({ prefix }) => prefix).filter((path) => !done.has(path)));
  return compile(graph, [...paths], [...new Set(targets.flatMap(({ boundary }) => boundary))]);
}

/**
 * Whether a pass from `from` (null: the samples) to all `targets` runs exactly the operations of each target's own
 * program. It does not if one folds a batch normalization into a convolution and another does not.
 */
export function haveSameOperations(graph: Graph, from: Partition | null, targets: readonly Partition[]): boolean {
  const foldings = (operations: readonly Operation[]) =>
    new Map(operations.map(({ layer, normalization }) => [layer.path, normalization?.path ?? '']));
  const before = from ? foldings(operationsBetween(graph, null, [from])) : new Map<string, string>();
  const passed = new Map([...before, ...foldings(operationsBetween(graph, from, targets))]);
  return targets.every((target) =>
    [...foldings(operationsBetween(graph, null, [target]))].every(([path, folded]) => passed.get(path) === folded),
  );
}

/**
 * Whether XLA compiles the same programs for such a pass as for each target's own. It does not if the pass starts inside
 * a block or has a further output there, because XLA's fusions, and so its rounding, depend on the inputs and outputs.
 */
export function haveSameRegions(graph: Graph, from: Partition | null, targets: readonly Partition[]): boolean {
  const blocks = compiledBlocksOf(graph);
  const isBetweenBlocks = ({ boundary }: Partition): boolean =>
    boundary.every((path) => (blocks.get(path) ?? path) === path);
  const passed = targets.toSorted((a, b) => b.prefix.length - a.prefix.length).slice(1);
  return [...(from ? [from] : []), ...passed].every(isBetweenBlocks);
}
