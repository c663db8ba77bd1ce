// Builds a TensorFlow graph node by node, with shape inference, and runs it in a reusable session.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { MatmulPrecision } from '@thaw/job/resolved-job.ts';
import { type Attributes, setAttribute } from './attributes.ts';
import { type Library, type NodeOutput, type Pointer, requireSuccess } from './library.ts';
import { isLargeMatmul } from './mixed-precision.ts';
import { flopsOf } from './op-flops.ts';
import {
  type Constant,
  copyToMemory,
  dataType,
  type ElementType,
  floatTypeNumbers,
  type HalfType,
  longs,
  type MemoryTensor,
  openTensor,
  specOf,
  type TensorSpec,
  typeNumber,
} from './tensor-memory.ts';

/** A node of a graph: an operation's output, a placeholder or a constant. */
export interface Node extends NodeOutput {
  readonly shape: readonly number[];
  readonly dtype: ElementType;
  /** Set if a logically float32 node is stored as float16 or bfloat16, such as a half-precision weight. */
  readonly half?: HalfType | undefined;
  /** Set for a bfloat16 matrix whose matmuls run in bfloat16, whatever the graph's precision is. */
  readonly isRounded?: boolean;
  /** Set for a matrix that is fed transposed: the placeholder, which matmuls read directly. */
  readonly transpose?: Node | undefined;
}

/** How a tensor that is fed differs from the one that a graph computes with. */
export interface FedForm {
  readonly half?: HalfType | undefined;
  readonly isTransposed?: boolean | undefined;
}

/** An input of an operation: a node, or a list where the operation takes one. */
export type NodeInput = Node | readonly Node[];

/** Adds nodes to a graph. */
export interface NodeBuilder {
  placeholder(dtype: ElementType, shape: readonly number[], form?: FedForm): Node;
  constant(constant: Constant): Node;
  operation(type: string, inputs: readonly NodeInput[], attributes?: Attributes, outputs?: number): Node[];
  /** Slices a node without changing its dtype, with a control dependency on `after`. */
  slice(node: Node, part: { readonly begin: readonly number[]; readonly size: readonly number[] }, after: Node): Node;
}

export interface GraphBuilder extends NodeBuilder {
  /** Calls a function of the device that XLA compiles. */
  call(callee: SharedFunction, inputs: readonly Node[], outputs: readonly TensorSpec[]): Node[];
  /** The FLOPs of all nodes so far. */
  flops(): number;
  /** The shape with the most elements among all nodes so far. */
  largestShape(): readonly number[];
  /** Opens a session for these inputs and outputs. No node can be added afterwards. */
  open(inputs: readonly Node[], outputs: readonly Node[]): GraphSession;
  /** Returns the graph as a TF_Function, which the caller has to delete. */
  toFunction(name: string, inputs: readonly Node[], outputs: readonly Node[]): Pointer;
  dispose(): void;
}

export interface SharedFunction {
  readonly name: string;
  readonly flops: number;
}

export interface GraphSession {
  /** Runs the graph and returns its outputs, which the caller has to delete. */
  run(inputs: readonly Pointer[]): MemoryTensor[];
  dispose(): void;
}

/**
 * Starts an empty graph. With any `matmulPrecision`, matmuls take and return float32, so a layer's results do not
 * depend on the position of the cache boundary. `hidesShapes` hides the inputs' shapes from the graph optimizer.
 */
export function buildGraph(
  library: Library,
  matmulPrecision: MatmulPrecision = 'float32',
  hidesShapes = false,
): GraphBuilder {
  const graph = library.TF_NewGraph();
  const { status } = library;
  let [count, flops] = [0, 0];
  let largest: readonly number[] = [];
  const nodeOf = (output: NodeOutput, half?: HalfType): Node => {
    const dimensions = library.TF_GraphGetTensorNumDims(graph, output, status);
    const shape = new BigInt64Array(Math.max(dimensions, 0));
    library.TF_GraphGetTensorShape(graph, output, shape, dimensions, status);
    requireSuccess(library);
    const dtype = half ? 'float32' : dataType(library.TF_OperationOutputType(output));
    return measured({ ...output, shape: Array.from(shape, Number), dtype, half });
  };
  const measured = (node: Node): Node => {
    if (elementsOf(node.shape) > elementsOf(largest)) largest = node.shape;
    return node;
  };
  const withShape = (node: Node, shape: readonly number[]): Node => {
    library.TF_GraphSetTensorShape(graph, node, longs(shape), shape.length, status);
    return measured({ ...node, shape });
  };
  const finish = (description: Pointer, outputs = 1, half?: HalfType): Node[] => {
    const oper = library.TF_FinishOperation(description, status);
    requireSuccess(library);
    return Array.from({ length: outputs }, (_, index) => nodeOf({ oper, index }, half));
  };
  const begin = (type: string): Pointer => library.TF_NewOperation(graph, type, `${type}_${count++}`);
  /**
   * Casts a node for one operation, after that operation's other inputs are ready. TensorFlow runs nodes as early as
   * possible. Without the control dependency, or with one cast shared by the forward and backward passes, it would hold
   * the whole model in both dtypes.
   */
  const converted = (node: Node, half: HalfType | undefined, others: readonly Node[] = []): Node => {
    if (node.dtype !== 'float32' || node.half === half) return node;
    const description = begin('Cast');
    library.TF_AddInput(description, node);
    for (const other of others) if (!other.half && other !== node) library.TF_AddControlInput(description, other.oper);
    library.TF_SetAttrType(description, 'DstT', floatTypeNumbers[half ?? 'F32']);
    return finish(description, 1, half)[0] as Node;
  };
  const builder: GraphBuilder = {
    placeholder(dtype, shape, { half, isTransposed } = {}) {
      if (isTransposed) return transposeOf(builder, builder.placeholder(dtype, shape.toReversed(), { half }));
      const description = begin('Placeholder');
      library.TF_SetAttrType(description, 'dtype', half ? floatTypeNumbers[half] : typeNumber(dtype));
      if (!hidesShapes) library.TF_SetAttrShape(description, 'shape', longs(shape), shape.length);
      return withShape(finish(description, 1, half)[0] as Node, shape);
    },
    constant(constant) {
      const { pointer } = copyToMemory(library, constant);
      const description = begin('Const');
      library.TF_SetAttrType(description, 'dtype', typeNumber(specOf(constant).dtype));
      library.TF_SetAttrTensor(description, 'value', pointer, status);
      library.TF_DeleteTensor(pointer); // the graph has a copy
      return finish(description)[0] as Node;
    },
    operation(type, rawInputs, attributes = {}, outputs = 1) {
      const all = rawInputs.flat();
      // These operations only move data, so they stay in 16 bits and only the embedding rows in use are cast.
      const preserved = type === 'Reshape' || type === 'GatherV2' ? all[0]?.half : undefined;
      const isRounded =
        all.some((node) => node.isRounded) || (matmulPrecision === 'bfloat16' && isLargeMatmul(type, all));
      const half = isRounded ? 'BF16' : preserved;
      const castInput = (node: Node): Node => converted(node, half, all);
      const inputs = rawInputs.map((input) => ('oper' in input ? castInput(input) : input.map(castInput)));
      const description = begin(type);
      for (const input of inputs) {
        if ('oper' in input) library.TF_AddInput(description, input);
        else library.TF_AddInputList(description, listOf(input), input.length);
      }
      for (const [name, value] of Object.entries(attributes)) setAttribute(library, description, name, value);
      const results = finish(description, outputs, half);
      flops += flopsOf(
        type,
        attributes,
        all.map(({ shape }) => shape),
        results[0]?.shape ?? [],
      );
      return results.map((node) => converted(node, preserved));
    },
    slice(node, part, after) {
      const bounds = [part.begin, part.size].map((numbers) =>
        builder.constant({ shape: [numbers.length], values: Int32Array.from(numbers) }),
      );
      const description = begin('Slice');
      for (const input of [node, ...bounds]) library.TF_AddInput(description, input);
      library.TF_AddControlInput(description, after.oper);
      return finish(description, 1, node.half)[0] as Node;
    },
    call(callee, inputs, outputs) {
      flops += callee.flops;
      const description = begin('PartitionedCall');
      library.TF_AddInputList(description, listOf(inputs), inputs.length);
      setAttribute(library, description, 'f', { function: callee.name });
      setAttribute(library, description, 'Tout', { dtypes: outputs.map(({ dtype }) => dtype) });
      setAttribute(library, description, '_XlaMustCompile', true);
      return finish(description, outputs.length).map((node, i) => withShape(node, (outputs[i] as TensorSpec).shape));
    },
    flops: () => flops,
    largestShape: () => largest,
    open: (inputs, outputs) => openSession(library, graph, { inputs: inputs.map(placeholderOf), outputs }),
    toFunction: (name, inputs, outputs) =>
      toFunction(library, graph, name, { inputs: inputs.map(placeholderOf), outputs }),
    dispose: () => library.TF_DeleteGraph(graph),
  };
  return builder;
}

/** The transpose of a matrix that is fed. */
export function transposeOf(graph: NodeBuilder, fed: Node): Node {
  const order = graph.constant({ shape: [2], values: Int32Array.of(1, 0) });
  return { ...(graph.operation('Transpose', [fed, order])[0] as Node), transpose: fed };
}

/** Makes a TF_Output[]: a pointer and a number for each output. */
function listOf(outputs: readonly NodeOutput[]): BigUint64Array {
  return BigUint64Array.from(outputs.flatMap(({ oper, index }) => [oper, BigInt(index)]));
}

export const placeholderOf = (input: Node): Node => input.transpose ?? input;

export interface Signature {
  readonly inputs: readonly Node[];
  readonly outputs: readonly Node[];
}

function toFunction(library: Library, graph: Pointer, name: string, { inputs, outputs }: Signature): Pointer {
  const allOperations = [-1, null] as const;
  const compiled = library.TF_GraphToFunction(
    graph,
    name,
    0,
    ...allOperations,
    ...([inputs.length, listOf(inputs), outputs.length, listOf(outputs)] as const),
    ...([null, null, null, library.status] as const),
  );
  requireSuccess(library);
  return compiled;
}

function openSession(library: Library, graph: Pointer, { inputs, outputs }: Signature): GraphSession {
  const { status } = library;
  const session = library.TF_NewSession(graph, library.sessionOptions, status);
  requireSuccess(library);
  const [inputList, outputList] = [listOf(inputs), listOf(outputs)];
  return {
    run(tensors) {
      const results = new BigUint64Array(outputs.length);
      library.TF_SessionRun(
        session,
        null,
        ...([inputList, BigUint64Array.from(tensors), inputs.length] as const),
        ...([outputList, results, outputs.length] as const),
        ...([null, 0, null, status] as const),
      );
      requireSuccess(library);
      return outputs.map(({ dtype }, index) => openTensor(library, results[index] as Pointer, dtype));
    },
    dispose() {
      library.TF_CloseSession(session, status);
      library.TF_DeleteSession(session, status);
    },
  };
}

/** Whether the library computes on a GPU. */
export function hasGpu(library: Library): boolean {
  const { status } = library;
  const graph = library.TF_NewGraph();
  const session = library.TF_NewSession(graph, library.sessionOptions, status);
  requireSuccess(library);
  const devices = library.TF_SessionListDevices(session, status);
  const kinds = Array.from({ length: library.TF_DeviceListCount(devices) }, (_, index) =>
    library.TF_DeviceListType(devices, index, status),
  );
  library.TF_DeleteDeviceList(devices);
  library.TF_DeleteSession(session, status);
  library.TF_DeleteGraph(graph);
  return kinds.includes('GPU');
}
