// A tfjs backend for the TensorFlow C library. During tracing, operations add nodes to a graph and tensors are
// symbolic. Otherwise each operation runs eagerly as its own graph, which takes a millisecond to open and suits one-off
// work.

import * as tf from '@tensorflow/tfjs-core';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { StoredBytes } from '@thaw/common/tensors/large-tensor.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Device, DeviceFunction, DeviceTensor } from '../device/device.ts';
import type { Attributes } from './attributes.ts';
import { chunkedMatmul } from './chunked-matmul.ts';
import { buildGraph, type FedForm, type GraphBuilder, type Node, type NodeBuilder } from './graph.ts';
import type { Library, Pointer } from './library.ts';
import {
  type Constant,
  copyToMemory,
  type MemoryTensor,
  specOf,
  type TensorSpec,
  type TensorValues,
  tensorOver,
} from './tensor-memory.ts';
import { withFusedTranspose } from './transposed-matrices.ts';

/** An input of an operation: a tensor, a constant, or a list where the operation takes one. */
export type OperationInput = tf.TensorInfo | Constant | readonly tf.TensorInfo[];

interface Operation {
  readonly type: string;
  readonly inputs: readonly OperationInput[];
  readonly attributes?: Attributes | undefined;
  /** How many outputs the operation has; 1 when left out. */
  readonly outputs?: number | undefined;
}

/** A graph that is ready to run, for any inputs of the same shapes. */
export interface Executable {
  /** Only a device takes constants and its own tensors as inputs. */
  run(inputs: readonly (tf.TensorInfo | Constant | DeviceTensor)[]): tf.TensorInfo[];
  dispose(): void;
}

/** Capacity of the LRU cache of eager operations. */
const openOperationsMax = 512;

/** A graph that is being built. */
export interface Trace {
  readonly graph: NodeBuilder;
  /** Turns a would-be constant into a graph input, or returns undefined to leave it a constant. */
  readonly inputFor?: ((tensor: tf.TensorInfo) => Node | undefined) | undefined;
}

interface Building extends Trace {
  /** Constants that the graph has already, by the tensor data that they hold. */
  readonly constants: Map<object, Node>;
}

type Data = { readonly dtype: tf.DataType; readonly shape: readonly number[] } & Storage;

type Storage =
  | { readonly kind: 'values'; readonly values: TensorValues }
  | { readonly kind: 'memory'; readonly memory: MemoryTensor }
  | { readonly kind: 'borrowed'; readonly fed: Fed; readonly tensor: Tensor }
  | { readonly kind: 'node'; readonly node: Node; readonly graph: NodeBuilder }
  | { readonly kind: 'device'; readonly device: Device; readonly resident: DeviceTensor };

/** A tensor in the form in which a graph is fed with it. */
interface Fed extends FedForm {
  readonly pointer: Pointer;
}

export class TensorflowBackend extends tf.KernelBackend {
  readonly library: Library;
  /** The device on which results stay; null if they are returned in host memory. */
  device: Device | null = null;
  readonly #resident = new WeakMap<object, DeviceTensor>();
  readonly #data: tf.DataStorage<Data>;
  readonly #references = new WeakMap<object, number>();
  #building: Building | null = null;
  /** Cached eager operations, keyed by type, attributes and input signature. */
  readonly #open = new Map<string, Executable>();

  constructor(library: Library) {
    super();
    this.library = library;
    this.#data = new tf.DataStorage(this, tf.engine());
  }

  operation(operation: Operation): tf.TensorInfo[] {
    return this.#building ? this.#add(this.#building, operation) : this.#compute(operation);
  }

  #compute(operation: Operation): tf.TensorInfo[] {
    return this.#opened(operation).run(operation.inputs.flat().filter((input) => 'dataId' in input));
  }

  /** Returns the cached graph for this operation and these shapes, opening it if necessary. */
  #opened(operation: Operation): Executable {
    const key = keyOf(operation, (dataId) => this.formOf(dataId));
    const open = this.#open.get(key) ?? this.#openAlone(operation);
    this.#open.delete(key); // so that the operation used last is the last one in the map
    this.#open.set(key, open);
    if (this.#open.size > openOperationsMax) {
      const [oldest, { dispose }] = this.#open.entries().next().value as [string, Executable];
      this.#open.delete(oldest);
      dispose();
    }
    return open;
  }

  /** Opens a graph of one operation, which is fed its tensors: constants would be copied several times. */
  #openAlone(operation: Operation): Executable {
    const graph = buildGraph(this.library);
    const fed: Node[] = [];
    const outputs = addTo(graph, operation, ({ dtype, shape, dataId }) => {
      const node = graph.placeholder(dtype, shape, this.formOf(dataId));
      fed.push(node);
      return node;
    }).map((node) => (node.half ? (graph.operation('Identity', [node])[0] as Node) : node));
    return this.open(graph, fed, outputs, this.device);
  }

  /** Takes over a finished graph. It runs in a session, or as a function whose outputs stay on the `device`. */
  open(graph: GraphBuilder, inputs: readonly Node[], outputs: readonly Node[], device: Device | null): Executable {
    if (device) {
      const compiled = device.define(graph, { label: 'graph', inputs, outputs, compilation: 'optimized' });
      graph.dispose();
      return this.executableOf(compiled, device);
    }
    const session = graph.open(inputs, outputs);
    return {
      run: (tensors) =>
        session
          .run(tensors.map((input) => this.#pointerOf((input as tf.TensorInfo).dataId)))
          .map((memory, index) => this.#tensor(outputs[index] as Node, { kind: 'memory', memory })),
      dispose() {
        session.dispose();
        graph.dispose();
      },
    };
  }

  executableOf(compiled: DeviceFunction, device: Device): Executable {
    return {
      run: (tensors) =>
        compiled
          .run(tensors.map((input) => ('dataId' in input ? this.residentOf(input.dataId, device) : input)))
          .map((output) => this.adopt(output, device)),
      dispose: compiled.dispose,
    };
  }

  #add({ graph }: Building, operation: Operation): tf.TensorInfo[] {
    return addTo(graph, operation, ({ dataId }) => this.nodeOf(dataId)).map((node) => this.tensorOf(node));
  }

  /** Traces `build` into the graph. With a null `trace`, `build` runs eagerly. */
  whileBuilding<T>(trace: Trace | null, build: () => T): T {
    const before = this.#building;
    this.#building = trace && { ...trace, constants: new Map() };
    try {
      return build();
    } finally {
      this.#building = before;
    }
  }

  /** Creates a symbolic tensor for a node of the graph being built. */
  tensorOf(node: Node): tf.TensorInfo {
    return this.#tensor(node, { kind: 'node', node, graph: this.#current().graph });
  }

  /**
   * The node for a tensor in the graph that is built. A tensor that no node has computed becomes a constant: a number
   * in the code, or a frozen weight.
   */
  nodeOf(dataId: object): Node {
    const { graph, inputFor, constants } = this.#current();
    const data = this.#data.get(dataId);
    if (data.kind === 'node') {
      invariant(data.graph === graph, 'a tensor of one graph is used in another one');
      return data.node;
    }
    const { shape, dtype } = data;
    const constant =
      constants.get(dataId) ??
      inputFor?.({ dataId, shape: [...shape], dtype }) ??
      this.view(dataId, (values) => graph.constant({ shape, values }));
    constants.set(dataId, constant);
    return constant;
  }

  #current(): Building {
    invariant(this.#building !== null, 'no graph is being built');
    return this.#building;
  }

  /** The tensor's values in TensorFlow's memory. They are copied there once, and freed with the tensor. */
  memoryOf(dataId: object): MemoryTensor {
    const data = this.#data.get(dataId);
    invariant(data.kind !== 'node', 'a tensor has no values while its graph is built');
    invariant(data.kind !== 'borrowed', 'a borrowed tensor is never copied to TensorFlow memory');
    if (data.kind === 'memory') return data.memory;
    const { dtype, shape } = data;
    const memory = this.view(dataId, (values) => copyToMemory(this.library, { shape, values }));
    this.#data.set(dataId, { kind: 'memory', memory, dtype, shape });
    return memory;
  }

  /** Creates a float32 tensor backed by immutable stored bytes, without a copy. */
  borrow(tensor: Tensor, form: StoredBytes): tf.TensorInfo {
    const { shape } = tensor;
    const { type, isTransposed } = form;
    const pointer = tensorOver(this.library, isTransposed ? shape.toReversed() : shape, form);
    const fed = { pointer, half: type === 'F32' ? undefined : type, isTransposed };
    return this.#tensor({ shape, dtype: 'float32' }, { kind: 'borrowed', fed, tensor });
  }

  /** Whether a tensor came from tf.ones(), as in tfjs' gradients of sums and means. */
  isOnes(dataId: object): boolean {
    const data = this.#data.get(dataId);
    return data.kind === 'values' && data.dtype === 'float32' && data.values.every((value) => value === 1);
  }

  /** The storage dtype and layout in which a graph receives this tensor. */
  formOf(dataId: object): FedForm {
    const data = this.#data.get(dataId);
    return data.kind === 'borrowed' ? data.fed : {};
  }

  #pointerOf(dataId: object): Pointer {
    const data = this.#data.get(dataId);
    return (data.kind === 'borrowed' ? data.fed : this.memoryOf(dataId)).pointer;
  }

  /** The tensor on the device. It is uploaded once, shared by all graphs, and freed with the tensor. */
  residentOf(dataId: object, device: Device): DeviceTensor {
    const resident = this.#resident.get(dataId) ?? device.copy(this.#pointerOf(dataId), this.#data.get(dataId));
    this.#resident.set(dataId, resident);
    return resident;
  }

  /** Creates a tensor that takes ownership of a device tensor. */
  adopt(resident: DeviceTensor, device: Device): tf.TensorInfo {
    const tensor = this.#tensor(resident, { kind: 'device', device, resident });
    this.#resident.set(tensor.dataId, resident);
    return tensor;
  }

  /** Passes a tensor's values to `consume` without a further copy. They are valid only during the call. */
  view<T>(dataId: object, consume: (values: TensorValues) => T): T {
    const data = this.#data.get(dataId);
    invariant(data.kind !== 'node', 'a tensor has no values while its graph is built');
    if (data.kind === 'device') return data.device.read(data.resident, (values) => consume(values as TensorValues));
    if (data.kind === 'borrowed') return consume(data.tensor.data);
    return consume(data.kind === 'memory' ? (data.memory.values as TensorValues) : data.values);
  }

  #tensor(spec: TensorSpec, storage: Storage): tf.TensorInfo {
    const [shape, dtype] = [spec.shape, spec.dtype as tf.DataType];
    return { dataId: this.#hold({ ...storage, shape, dtype }), shape: [...shape], dtype };
  }

  #hold(data: Data): object {
    const dataId = {};
    this.#references.set(dataId, 1);
    this.#data.set(dataId, data);
    return dataId;
  }

  override write(values: tf.BackendValues, shape: number[], dtype: tf.DataType): object {
    return this.#hold({ kind: 'values', values: values as TensorValues, shape, dtype });
  }

  override move(...moved: Parameters<tf.KernelBackend['move']>): void {
    const [dataId, values, shape, dtype, references] = moved;
    this.#references.set(dataId, references);
    this.#data.set(dataId, { kind: 'values', values: values as TensorValues, shape, dtype });
  }

  override readSync(dataId: object): TensorValues {
    const { kind } = this.#data.get(dataId);
    return this.view(dataId, (values) => (kind === 'values' || kind === 'borrowed' ? values : values.slice()));
  }

  override async read(dataId: object): Promise<TensorValues> {
    return this.readSync(dataId);
  }

  override refCount(dataId: object): number {
    return this.#references.get(dataId) ?? 0;
  }

  override incRef(dataId: object): void {
    this.#references.set(dataId, this.refCount(dataId) + 1);
  }

  override disposeData(dataId: object, force = false): boolean {
    if (!this.#data.has(dataId)) return true;
    this.#references.set(dataId, this.refCount(dataId) - 1);
    if (!force && this.refCount(dataId) > 0) return false;
    const data = this.#data.get(dataId);
    if (data.kind === 'memory') this.library.TF_DeleteTensor(data.memory.pointer);
    if (data.kind === 'borrowed') this.library.TF_DeleteTensor(data.fed.pointer);
    this.#resident.get(dataId)?.dispose();
    this.#resident.delete(dataId);
    this.#data.delete(dataId);
    return true;
  }

  override numDataIds(): number {
    return this.#data.numDataIds();
  }

  /** Measures how long `run` takes, for tf.profile. */
  override async time(run: () => void): Promise<{ kernelMs: number }> {
    const start = performance.now();
    run();
    return { kernelMs: performance.now() - start };
  }

  /** Reports that the memory counts are reliable; tfjs adds its own counts. */
  override memory(): { unreliable: boolean } {
    return { unreliable: false };
  }

  override floatPrecision(): 32 {
    return 32;
  }
}

/** Adds an operation to a graph and returns its outputs. `nodeOf` maps a tensor to its node. */
function addTo(
  graph: NodeBuilder,
  { type, inputs, attributes, outputs }: Operation,
  nodeOf: (tensor: tf.TensorInfo) => Node,
): Node[] {
  const nodes = inputs.map((input) => {
    if ('dataId' in input) return nodeOf(input);
    return 'shape' in input ? graph.constant(input) : input.map(nodeOf);
  });
  const fused = withFusedTranspose(graph, type, nodes, attributes);
  if (fused) return [fused];
  const chunked = type === 'MatMul' && chunkedMatmul(graph, nodes as [Node, Node], attributes);
  return chunked ? [chunked] : graph.operation(type, nodes, attributes, outputs);
}

/** Operations with equal keys differ in nothing but the values of their tensors. */
function keyOf({ type, inputs, attributes, outputs }: Operation, formOf: (dataId: object) => FedForm): string {
  const part = (input: OperationInput): unknown => {
    if ('dataId' in input) {
      const { half, isTransposed } = formOf(input.dataId);
      return [half ?? input.dtype, input.shape, isTransposed];
    }
    if (!('shape' in input)) return input.map(part);
    const { buffer, byteOffset, byteLength } = input.values;
    // Encoded as bytes, because JSON serializes NaN and both infinities as null.
    return [specOf(input), Buffer.from(buffer, byteOffset, byteLength).toString('hex')];
  };
  return JSON.stringify([type, attributes, outputs, inputs.map(part)]);
}
