// Tensors that stay on a device, and graphs that run on them. Every graph is a function of one TensorFlow eager
// context, because functions share tensors and sessions do not. On a GPU, a call returns as soon as its kernels are
// queued. An upload or download waits for the kernels that were queued before it, so it leaves the GPU idle unless it runs
// in the background while more kernels are queued.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { gpuElementsMax } from '@thaw/common/tensors/gpu-limits.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { GraphBuilder, Node, SharedFunction, Signature } from '../tensorflow/graph.ts';
import { type Copy, type Library, type Pointer, requireSuccess } from '../tensorflow/library.ts';
import {
  allocateTensor,
  type Constant,
  copyToTensor,
  type ElementValues,
  openTensor,
  specOf,
  type TensorSpec,
} from '../tensorflow/tensor-memory.ts';
import { DeviceCaches, type DeviceMemory } from './device-caches.ts';

/** An immutable tensor on the device. Its memory is freed when it and all views of it are disposed. */
export interface DeviceTensor extends TensorSpec {
  readonly handle: Pointer;
  dispose(): void;
}

export interface DeviceFunction {
  /** Inputs on the host are uploaded for this call. The caller disposes the outputs. */
  run(inputs: readonly (DeviceTensor | Constant)[]): DeviceTensor[];
  dispose(): void;
}

export interface FunctionDefinition {
  /** The function's name in profiles and errors. */
  readonly label: string;
  readonly inputs: readonly Node[];
  readonly outputs: readonly Node[];
  readonly compilation: Compilation;
}

/**
 * `exact` runs every operation as written. `optimized` lets Grappler rewrite the graph, and `fused` compiles it with
 * XLA. Both change rounding, in the same way on every trainer of an engine class.
 */
export type Compilation = 'exact' | 'optimized' | 'fused';

/**
 * A ConfigProto: graph_options.rewrite_options.memory_optimization is NO_MEM_OPT. That optimizer reorders sums when a
 * graph nearly fills the memory that was free at startup, so two GPUs of one engine class could round differently.
 */
const grapplerConfig = '\x52\x04\x52\x02\x20\x01';
/** An AttrValue. */
const trueValue = Uint8Array.of(0x28, 1);

export interface DeviceObserver {
  /** Called before and after a function's first run, in which TensorFlow, XLA and the driver compile its kernels. */
  setCompiling(isCompiling: boolean): void;
  /** Called for every run of a function. */
  addFlops(flops: number): void;
  /** Called around every call that a faulty GPU could block. */
  beginDeviceCall(): void;
  endDeviceCall(): void;
}

export class Device {
  readonly library: Library;
  readonly memory: () => DeviceMemory;
  readonly caches: DeviceCaches;
  observer: DeviceObserver | null = null;
  readonly #context: Pointer;
  readonly #name: string;
  readonly #shared = new Map<string, string>();
  #functions = 0;

  constructor(library: Library, type: 'CPU' | 'GPU', memory: Device['memory']) {
    this.library = library;
    this.memory = () => this.#observed(memory);
    this.#name = `/job:localhost/replica:0/task:0/device:${type}:0`;
    this.#context = this.#checked((status) => library.TFE_NewContext(library.TFE_NewContextOptions(), status));
    this.caches = new DeviceCaches(this.memory);
  }

  upload(constant: Constant): DeviceTensor {
    return this.#uploadTemporary(copyToTensor(this.library, constant), specOf(constant));
  }

  /** Uploads the values that `fill` writes. It must write every element. */
  write(spec: TensorSpec, fill: (values: ElementValues) => void): DeviceTensor {
    const { pointer, values } = allocateTensor(this.library, spec);
    fill(values);
    return this.#uploadTemporary(pointer, spec);
  }

  /** Uploads a TF_Tensor. An int32 tensor stays on the host, where TensorFlow's functions expect it. */
  copy(tensor: Pointer, spec: TensorSpec): DeviceTensor {
    const { library } = this;
    const onCpu = this.#tensor(
      this.#checked((status) => library.TFE_NewTensorHandle(tensor, status)),
      spec,
    );
    if (spec.dtype === 'int32') return onCpu;
    try {
      const copy = (status: Pointer) =>
        library.TFE_TensorHandleCopyToDevice(onCpu.handle, this.#context, this.#name, status);
      return this.#tensor(
        this.#evictingIfFull(() => this.#checked(copy)),
        spec,
      );
    } finally {
      onCpu.dispose();
    }
  }

  /** Like upload(), on another thread. The values may change as soon as this returns. */
  uploadInBackground(constant: Constant): Promise<DeviceTensor> {
    return this.#copyInBackground(copyToTensor(this.library, constant), specOf(constant));
  }

  /** Downloads tensors on other threads. TensorFlow keeps the values, so that read() no longer waits for the device. */
  async prefetch(...tensors: readonly DeviceTensor[]): Promise<void> {
    await settled(tensors.map((tensor) => this.readInBackground(tensor, () => [])));
  }

  /** Downloads a tensor. The values are valid only during `consume`. */
  read<T>({ handle, dtype }: DeviceTensor, consume: (values: ElementValues) => T): T {
    const { library } = this;
    const pointer = this.#checked((status) => library.TFE_TensorHandleResolve(handle, status));
    try {
      return consume(openTensor(library, pointer, dtype).values);
    } finally {
      library.TF_DeleteTensor(pointer);
    }
  }

  /**
   * Downloads a tensor on another thread, and there performs the copies out of its values that `copiesOf` lists. The
   * tensor and the targets must stay valid until then.
   */
  async readInBackground(
    { handle, dtype }: DeviceTensor,
    copiesOf: (values: ElementValues) => readonly Copy[],
  ): Promise<void> {
    const { library, observer } = this;
    observer?.beginDeviceCall();
    const pointer = await library.resolveInBackground(handle).finally(() => observer?.endDeviceCall());
    try {
      const copies = copiesOf(openTensor(library, pointer, dtype).values);
      await library.copyInBackground(copies);
    } finally {
      library.TF_DeleteTensor(pointer);
    }
  }

  /** Returns another reference to the tensor's memory, which is disposed separately. */
  share(tensor: DeviceTensor): DeviceTensor {
    return this.#tensor(
      this.#checked((status) => this.library.TFE_TensorHandleCopySharingTensor(tensor.handle, status)),
      tensor,
    );
  }

  /** Turns a graph into a function. The graph may be disposed afterward. Throws NotSupported for too large a tensor. */
  define(graph: GraphBuilder, definition: FunctionDefinition): DeviceFunction {
    const { library } = this;
    const name = this.#addFunction(graph, definition);
    const flops = graph.flops();
    let isFirstRun = true;
    return {
      run: (inputs) => {
        const tensors = inputs.map((input) => ('handle' in input ? input : this.upload(input)));
        try {
          if (isFirstRun) this.observer?.setCompiling(true);
          this.observer?.addFlops(flops);
          return this.#evictingIfFull(() => this.#execute(name, tensors, definition));
        } finally {
          if (isFirstRun) this.observer?.setCompiling(false);
          isFirstRun = false;
          disposeAll(tensors.filter((tensor, index) => tensor !== inputs[index]));
        }
      },
      dispose: () => this.#checked((status) => library.TFE_ContextRemoveFunction(this.#context, name, status)),
    };
  }

  /**
   * Returns a function for GraphBuilder.call(). Graphs with the same `key` share one function, which XLA
   * compiles once and keeps for the life of the process.
   */
  sharedFunction(key: string, graph: GraphBuilder, signature: Signature): SharedFunction {
    const name =
      this.#shared.get(key) ??
      this.#addFunction(graph, { ...signature, label: 'region' }, ['_XlaMustCompile', '_noinline']);
    this.#shared.set(key, name);
    return { name, flops: graph.flops() };
  }

  /** `flags` names the function's attributes that are true. */
  #addFunction(
    graph: GraphBuilder,
    { label, inputs, outputs }: Omit<FunctionDefinition, 'compilation'>,
    flags: readonly string[] = [],
  ): string {
    const { library } = this;
    requireIndexable(graph.largestShape());
    const name = `${label}_${this.#functions++}`;
    const compiled = graph.toFunction(name, inputs, outputs);
    for (const flag of flags)
      this.#checked((status) =>
        library.TF_FunctionSetAttrValueProto(compiled, flag, trueValue, trueValue.length, status),
      );
    this.#checked((status) => library.TFE_ContextAddFunction(this.#context, compiled, status));
    library.TF_DeleteFunction(compiled);
    return name;
  }

  #execute(
    name: string,
    inputs: readonly DeviceTensor[],
    { outputs, compilation }: FunctionDefinition,
  ): DeviceTensor[] {
    const { library } = this;
    const operation = this.#checked((status) => library.TFE_NewOp(this.#context, name, status));
    try {
      this.#checked((status) => library.TFE_OpSetDevice(operation, this.#name, status));
      // Grappler optimizes a function only if the call has a ConfigProto.
      if (compilation === 'optimized')
        library.TFE_OpSetAttrString(operation, 'config_proto', grapplerConfig, grapplerConfig.length);
      if (compilation === 'fused') library.TFE_OpSetAttrBool(operation, '_XlaMustCompile', 1);
      // TFE_Execute checks the inputs.
      for (const { handle } of inputs) library.TFE_OpAddInput(operation, handle, library.status);
      const results = new BigUint64Array(outputs.length);
      this.#checked((status) => library.TFE_Execute(operation, results, Int32Array.of(outputs.length), status));
      return outputs.map((output, index) => this.#tensor(results[index] as Pointer, output));
    } finally {
      library.TFE_DeleteOp(operation);
    }
  }

  /** A failed call can be repeated, because functions never modify their inputs. */
  #evictingIfFull<T>(call: () => T): T {
    try {
      return call();
    } catch (thrown) {
      if (isOutOfMemory(thrown) && this.caches.evict()) return this.#evictingIfFull(call);
      throw thrown;
    }
  }

  #uploadTemporary(tensor: Pointer, spec: TensorSpec): DeviceTensor {
    try {
      return this.copy(tensor, spec);
    } finally {
      this.library.TF_DeleteTensor(tensor);
    }
  }

  /** Takes over a TF_Tensor. If the device is full, a blocking upload makes room. */
  async #copyInBackground(tensor: Pointer, spec: TensorSpec): Promise<DeviceTensor> {
    const { library, observer } = this;
    if (spec.dtype === 'int32') return this.#uploadTemporary(tensor, spec);
    const onCpu = this.#checked((status) => library.TFE_NewTensorHandle(tensor, status));
    observer?.beginDeviceCall();
    try {
      return this.#tensor(await library.uploadInBackground(onCpu, this.#context, this.#name), spec);
    } catch (thrown) {
      if (!isOutOfMemory(thrown)) throw thrown;
      return this.copy(tensor, spec);
    } finally {
      observer?.endDeviceCall();
      library.TFE_DeleteTensorHandle(onCpu);
      library.TF_DeleteTensor(tensor);
    }
  }

  #tensor(handle: Pointer, { shape, dtype }: TensorSpec): DeviceTensor {
    return new TensorHandle(this.library, handle, { shape, dtype });
  }

  #checked<T>(call: (status: Pointer) => T): T {
    const { library } = this;
    // Some functions of the eager API leave an earlier error in the status when they succeed.
    library.TF_SetStatus(library.status, 0, '');
    const result = this.#observed(() => call(library.status));
    requireSuccess(library);
    return result;
  }

  #observed<T>(call: () => T): T {
    this.observer?.beginDeviceCall();
    try {
      return call();
    } finally {
      this.observer?.endDeviceCall();
    }
  }
}

function isOutOfMemory(thrown: unknown): boolean {
  return thrown instanceof ThawError && thrown.code === 'GpuOutOfMemory';
}

function requireIndexable(shape: readonly number[]): void {
  if (elementsOf(shape) <= gpuElementsMax) return;
  throw new ThawError(
    'NotSupported',
    `found a tensor of shape [${shape.join(', ')}]; expected fewer than 2^31 elements on a GPU. ` +
      'Use a smaller batch or a smaller model.input (size, frames or tokens)',
  );
}

export function disposeAll(owned: Iterable<{ dispose(): void } | null | undefined>): void {
  for (const one of owned) one?.dispose();
}

/**
 * Like Promise.all(), for work on other threads. It rejects only after all work has ended, because the caller then frees
 * the memory that the threads use, and it disposes the results that the caller will not get.
 */
export async function settled<const Work extends readonly unknown[]>(work: Work) {
  const results = await Promise.allSettled<readonly unknown[]>(work);
  if (results.some(({ status }) => status === 'rejected'))
    disposeAll(results.map((result) => ('value' in result ? (result.value as { dispose(): void } | undefined) : null)));
  return Promise.all(work);
}

let live = 0;

/** Number of device tensors that have not been disposed. */
export const liveDeviceTensors = (): number => live;

/** Guards a TFE_TensorHandle, so that a use after free is an error instead of memory corruption. */
class TensorHandle implements DeviceTensor {
  readonly shape: TensorSpec['shape'];
  readonly dtype: TensorSpec['dtype'];
  readonly #library: Library;
  #handle: Pointer | null;

  constructor(library: Library, handle: Pointer, { shape, dtype }: TensorSpec) {
    this.shape = shape;
    this.dtype = dtype;
    this.#library = library;
    this.#handle = handle;
    live += 1;
  }

  get handle(): Pointer {
    invariant(this.#handle !== null, 'a device tensor was used after it was disposed');
    return this.#handle;
  }

  dispose(): void {
    if (this.#handle === null) return;
    this.#library.TFE_DeleteTensorHandle(this.#handle);
    this.#handle = null;
    live -= 1;
  }
}
