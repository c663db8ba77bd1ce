// Turns a tape into a device function: a graph that calls one compiled function for each region. Regions with the same
// instructions share a function, so XLA compiles a transformer's block once, whatever its depth and weights.

import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { Device, DeviceFunction } from '../device/device.ts';
import {
  buildGraph,
  type GraphBuilder,
  type Node,
  placeholderOf,
  type SharedFunction,
  type Signature,
} from '../tensorflow/graph.ts';
import { type Region, regionsOf } from './regions.ts';
import { roundedWeightsOf, withRoundedWeights } from './rounded-weights.ts';
import type { Instruction, Tape, Value } from './tape.ts';

type NodeOf = (value: Value) => Node;

export interface TapeSignature extends Signature {
  /** The indices of the inputs that are weights. */
  readonly weights: readonly number[];
}

export function link(
  tape: Tape,
  signature: TapeSignature,
  device: Device,
  newGraph: () => GraphBuilder,
): DeviceFunction {
  const define = (given: readonly Value[], results: readonly Value[], label = 'graph'): DeviceFunction => {
    const graph = newGraph();
    try {
      return defineFunction(tape, { label, given, results }, graph, device);
    } finally {
      graph.dispose();
    }
  };
  const results = signature.outputs.map((node) => tape.valueAt(node));
  const fed = signature.inputs.map((node) => tape.valueAt(placeholderOf(node)));
  // A copy of a weight that is stored in 16 bits would double its memory.
  const weightIndices = signature.weights.filter((index) => !fed[index]?.half);
  const weights = weightIndices.map((index) => fed[index] as Value);
  const rounded = roundedWeightsOf(tape.instructions, weights);
  if (rounded.length === 0) return define(fed, results);
  const functions = { rounding: define(weights, rounded, 'weights'), rest: define([...fed, ...rounded], results) };
  return withRoundedWeights(device, functions, weightIndices);
}

interface TapePart {
  readonly label: string;
  readonly given: readonly Value[];
  readonly results: readonly Value[];
}

function defineFunction(tape: Tape, { label, given, results }: TapePart, graph: GraphBuilder, device: Device) {
  const regions = regionsOf(tape.instructions, results, new Set(given));
  const nodes = new Map(
    given.map((value) => [value, graph.placeholder(value.dtype, value.shape, { half: value.half })]),
  );
  const nodeOf: NodeOf = (value) => nodes.get(value) as Node;
  // A depth-first search without recursion, because the path through a deep model is long.
  const pending = [...results];
  for (let value = pending.pop(); value; value = pending.pop()) {
    if (nodes.has(value)) continue;
    const region = regions.get(value);
    const inputs = region ? inputsOf(region) : value.producer.inputs.flat();
    const missing = inputs.filter((input) => !nodes.has(input));
    if (missing.length > 0) {
      pending.push(value, ...missing);
      continue;
    }
    const emitted = region
      ? graph.call(functionOf(region, nodeOf, device), inputs.map(nodeOf), region.outputs)
      : emit(value.producer, graph, nodeOf);
    for (const [i, output] of (region ?? value.producer).outputs.entries()) nodes.set(output, emitted[i] as Node);
  }
  // Grappler would specialize each call for its constant arguments.
  const compilation = regions.size > 0 ? 'exact' : 'optimized';
  return device.define(graph, { label, inputs: given.map(nodeOf), outputs: results.map(nodeOf), compilation });
}

function inputsOf({ instructions }: Region): Value[] {
  const own = new Set(instructions);
  return [...new Set(instructions.flatMap(({ inputs }) => inputs.flat()))].filter(({ producer }) => !own.has(producer));
}

/** Defines a region's function. `argumentOf` returns the caller's node for an input. */
function functionOf(region: Region, argumentOf: NodeOf, device: Device): SharedFunction {
  const graph = buildGraph(device.library);
  const nodes = new Map<Value, Node>();
  const nodeOf: NodeOf = (value) => nodes.get(value) as Node;
  try {
    const inputs = inputsOf(region);
    for (const value of inputs) nodes.set(value, graph.placeholder(value.dtype, value.shape, argumentOf(value)));
    for (const instruction of region.instructions) {
      const emitted = emit(instruction, graph, nodeOf);
      for (const [i, value] of instruction.outputs.entries()) nodes.set(value, emitted[i] as Node);
    }
    const outputs = region.outputs.flatMap((value) => graph.operation('Identity', [nodeOf(value)]));
    return device.sharedFunction(keyOf(region, nodes), graph, { inputs: inputs.map(nodeOf), outputs });
  } finally {
    graph.dispose();
  }
}

/** Equal for regions that differ only in the values of their arguments. */
function keyOf({ instructions, outputs }: Region, nodes: ReadonlyMap<Value, Node>): string {
  const numbers = new Map(Array.from(nodes.keys(), (value, number) => [value, number]));
  const numbered = (values: readonly Value[]) => values.map((value) => numbers.get(value));
  return digestOfJson({
    types: Array.from(nodes.values(), ({ dtype, half, shape }) => [half ?? dtype, shape]),
    instructions: instructions.map(({ type, parameters, inputs }) => [type, parameters, numbered(inputs.flat())]),
    outputs: numbered(outputs),
  });
}

function emit(instruction: Instruction, graph: GraphBuilder, nodeOf: NodeOf): Node[] {
  const inputs = instruction.inputs.map((input) => ('oper' in input ? nodeOf(input) : input.map(nodeOf)));
  return instruction.emit(graph, inputs);
}
