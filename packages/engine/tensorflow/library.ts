// Bindings for the parts of TensorFlow's C API that Thaw uses. Calls go through the koffi FFI, so nothing is compiled
// and every Node version that koffi supports works.

import { promisify } from 'node:util';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { copyBytes } from '@thaw/common/system/copy-bytes.ts';
import { gpuMemoryError } from '../gpu-memory-error.ts';
import { type Koffi, loadKoffi } from '../load-koffi.ts';

/** Address of a TF_Graph, TF_Operation, TF_Tensor and so on. */
export type Pointer = bigint;

/** One output of a node. */
export interface NodeOutput {
  readonly oper: Pointer;
  readonly index: number;
}

export type Copy = readonly [target: ArrayBufferView, source: ArrayBufferView];

export interface Library {
  TF_Version(): string;
  TF_NewStatus(): Pointer;
  TF_DeleteStatus(status: Pointer): void;
  TF_GetCode(status: Pointer): number;
  TF_Message(status: Pointer): string;
  TF_AllocateTensor(type: number, shape: BigInt64Array, dimensions: number, bytes: number): Pointer;
  /** Creates a tensor over caller-owned bytes. TensorFlow copies them unless they are 64-byte aligned. */
  TF_NewTensor(
    type: number,
    shape: BigInt64Array,
    dimensions: number,
    data: Uint8Array,
    bytes: number,
    deallocator: Pointer,
    argument: null,
  ): Pointer;
  TF_TensorData(tensor: Pointer): Pointer;
  TF_TensorByteSize(tensor: Pointer): number;
  TF_DeleteTensor(tensor: Pointer): void;
  TF_NewGraph(): Pointer;
  TF_DeleteGraph(graph: Pointer): void;
  TF_NewOperation(graph: Pointer, type: string, name: string): Pointer;
  TF_AddInput(description: Pointer, input: NodeOutput): void;
  TF_AddInputList(description: Pointer, inputs: BigUint64Array, count: number): void;
  TF_AddControlInput(description: Pointer, operation: Pointer): void;
  TF_SetAttrBool(description: Pointer, name: string, value: number): void;
  TF_SetAttrInt(description: Pointer, name: string, value: number): void;
  TF_SetAttrIntList(description: Pointer, name: string, values: BigInt64Array, count: number): void;
  TF_SetAttrFloat(description: Pointer, name: string, value: number): void;
  TF_SetAttrString(description: Pointer, name: string, value: string, bytes: number): void;
  TF_SetAttrType(description: Pointer, name: string, type: number): void;
  TF_SetAttrTypeList(description: Pointer, name: string, types: Int32Array, count: number): void;
  TF_SetAttrFuncName(description: Pointer, name: string, value: string, bytes: number): void;
  /** `shapes` has the address of each shape's int64 dimensions. */
  TF_SetAttrShapeList(
    description: Pointer,
    name: string,
    shapes: BigUint64Array,
    ranks: Int32Array,
    count: number,
  ): void;
  TF_SetAttrShape(description: Pointer, name: string, shape: BigInt64Array, dimensions: number): void;
  TF_SetAttrTensor(description: Pointer, name: string, tensor: Pointer, status: Pointer): void;
  TF_FinishOperation(description: Pointer, status: Pointer): Pointer;
  TF_OperationOutputType(output: NodeOutput): number;
  TF_GraphGetTensorNumDims(graph: Pointer, output: NodeOutput, status: Pointer): number;
  TF_GraphGetTensorShape(
    graph: Pointer,
    output: NodeOutput,
    shape: BigInt64Array,
    dimensions: number,
    status: Pointer,
  ): void;
  TF_GraphSetTensorShape(
    graph: Pointer,
    output: NodeOutput,
    shape: BigInt64Array,
    dimensions: number,
    status: Pointer,
  ): void;
  TF_NewSessionOptions(): Pointer;
  /** `config`: a ConfigProto. */
  TF_SetConfig(options: Pointer, config: Uint8Array, bytes: number, status: Pointer): void;
  TF_NewSession(graph: Pointer, options: Pointer, status: Pointer): Pointer;
  TF_SessionListDevices(session: Pointer, status: Pointer): Pointer;
  TF_DeviceListCount(devices: Pointer): number;
  TF_DeviceListType(devices: Pointer, index: number, status: Pointer): string;
  TF_DeleteDeviceList(devices: Pointer): void;
  /** Runs a session. The lists of outputs and tensors are passed as raw C arrays. */
  TF_SessionRun(
    session: Pointer,
    runOptions: null,
    inputs: BigUint64Array,
    inputValues: BigUint64Array,
    inputCount: number,
    outputs: BigUint64Array,
    outputValues: BigUint64Array,
    outputCount: number,
    targets: null,
    targetCount: 0,
    runMetadata: null,
    status: Pointer,
  ): void;
  TF_CloseSession(session: Pointer, status: Pointer): void;
  TF_DeleteSession(session: Pointer, status: Pointer): void;
  TF_SetStatus(status: Pointer, code: number, message: string): void;
  TF_GraphToFunction(
    graph: Pointer,
    name: string,
    appendHash: number,
    operationCount: number,
    operations: null,
    inputCount: number,
    inputs: BigUint64Array,
    outputCount: number,
    outputs: BigUint64Array,
    outputNames: null,
    options: null,
    description: null,
    status: Pointer,
  ): Pointer;
  /** `value`: an AttrValue. */
  TF_FunctionSetAttrValueProto(
    compiled: Pointer,
    name: string,
    value: Uint8Array,
    bytes: number,
    status: Pointer,
  ): void;
  TF_DeleteFunction(compiled: Pointer): void;
  TFE_NewContextOptions(): Pointer;
  TFE_NewContext(options: Pointer, status: Pointer): Pointer;
  TFE_ContextAddFunction(context: Pointer, compiled: Pointer, status: Pointer): void;
  TFE_ContextRemoveFunction(context: Pointer, name: string, status: Pointer): void;
  TFE_NewTensorHandle(tensor: Pointer, status: Pointer): Pointer;
  TFE_TensorHandleCopyToDevice(handle: Pointer, context: Pointer, device: string, status: Pointer): Pointer;
  TFE_TensorHandleCopySharingTensor(handle: Pointer, status: Pointer): Pointer;
  TFE_TensorHandleResolve(handle: Pointer, status: Pointer): Pointer;
  TFE_DeleteTensorHandle(handle: Pointer): void;
  TFE_NewOp(context: Pointer, name: string, status: Pointer): Pointer;
  TFE_OpSetDevice(operation: Pointer, device: string, status: Pointer): void;
  TFE_OpSetAttrString(operation: Pointer, name: string, value: string, bytes: number): void;
  TFE_OpSetAttrBool(operation: Pointer, name: string, value: number): void;
  TFE_OpAddInput(operation: Pointer, handle: Pointer, status: Pointer): void;
  TFE_Execute(operation: Pointer, results: BigUint64Array, count: Int32Array, status: Pointer): void;
  TFE_DeleteOp(operation: Pointer): void;
  /** TFE_TensorHandleResolve on a thread of libuv's pool. Rejects with TensorFlow's error. */
  resolveInBackground(handle: Pointer): Promise<Pointer>;
  /** TFE_TensorHandleCopyToDevice, in the same way. */
  uploadInBackground(handle: Pointer, context: Pointer, device: string): Promise<Pointer>;
  /** Copies each source to the start of its target, on threads of libuv's pool unless it is small. */
  copyInBackground(copies: readonly Copy[]): Promise<void>;
  /** Gives access to the library's own memory, without a copy. */
  memory(address: Pointer, bytes: number): ArrayBuffer;
  /** Copies bytes into the library's memory. */
  copy(address: Pointer, bytes: Uint8Array): void;
  /** Returns freed heap memory to the operating system (malloc_trim), for example after a graph was prepared. */
  trimHeap(): void;
  /** Address of a function without side effects, for use as a deallocator. */
  readonly doNothing: Pointer;
  /** Address of the status in which every call reports its success. */
  readonly status: Pointer;
  /** Address of the options that every session gets. */
  readonly sessionOptions: Pointer;
}

type NativeFunction = ReturnType<ReturnType<typeof loadPermanently>['func']>;
type Background = Pick<Library, 'resolveInBackground' | 'uploadInBackground' | 'copyInBackground'>;
type Functions = Omit<
  Library,
  keyof Background | 'memory' | 'copy' | 'trimHeap' | 'doNothing' | 'status' | 'sessionOptions'
>;

const output = 'output';
const pointer = 'void *';
const text = 'const char *';
/** Each function's return type, then its argument types. */
const signatures: Readonly<Record<keyof Functions, readonly [string, ...string[]]>> = {
  TF_Version: [text],
  TF_NewStatus: [pointer],
  TF_DeleteStatus: ['void', pointer],
  TF_GetCode: ['int', pointer],
  TF_Message: [text, pointer],
  TF_AllocateTensor: [pointer, 'int', pointer, 'int', 'size_t'],
  TF_NewTensor: [pointer, 'int', pointer, 'int', pointer, 'size_t', pointer, pointer],
  TF_TensorData: [pointer, pointer],
  TF_TensorByteSize: ['size_t', pointer],
  TF_DeleteTensor: ['void', pointer],
  TF_NewGraph: [pointer],
  TF_DeleteGraph: ['void', pointer],
  TF_NewOperation: [pointer, pointer, text, text],
  TF_AddInput: ['void', pointer, output],
  TF_AddInputList: ['void', pointer, pointer, 'int'],
  TF_AddControlInput: ['void', pointer, pointer],
  TF_SetAttrBool: ['void', pointer, text, 'uint8_t'],
  TF_SetAttrInt: ['void', pointer, text, 'int64_t'],
  TF_SetAttrIntList: ['void', pointer, text, pointer, 'int'],
  TF_SetAttrFloat: ['void', pointer, text, 'float'],
  TF_SetAttrString: ['void', pointer, text, text, 'size_t'],
  TF_SetAttrType: ['void', pointer, text, 'int'],
  TF_SetAttrTypeList: ['void', pointer, text, pointer, 'int'],
  TF_SetAttrFuncName: ['void', pointer, text, text, 'size_t'],
  TF_SetAttrShapeList: ['void', pointer, text, pointer, pointer, 'int'],
  TF_SetAttrShape: ['void', pointer, text, pointer, 'int'],
  TF_SetAttrTensor: ['void', pointer, text, pointer, pointer],
  TF_FinishOperation: [pointer, pointer, pointer],
  TF_OperationOutputType: ['int', output],
  TF_GraphGetTensorNumDims: ['int', pointer, output, pointer],
  TF_GraphGetTensorShape: ['void', pointer, output, pointer, 'int', pointer],
  TF_GraphSetTensorShape: ['void', pointer, output, pointer, 'int', pointer],
  TF_NewSessionOptions: [pointer],
  TF_SetConfig: ['void', pointer, pointer, 'size_t', pointer],
  TF_NewSession: [pointer, pointer, pointer, pointer],
  TF_SessionListDevices: [pointer, pointer, pointer],
  TF_DeviceListCount: ['int', pointer],
  TF_DeviceListType: [text, pointer, 'int', pointer],
  TF_DeleteDeviceList: ['void', pointer],
  TF_SessionRun: [
    'void',
    ...[pointer, pointer],
    ...[pointer, pointer, 'int'],
    ...[pointer, pointer, 'int'],
    ...[pointer, 'int'],
    ...[pointer, pointer],
  ],
  TF_CloseSession: ['void', pointer, pointer],
  TF_DeleteSession: ['void', pointer, pointer],
  TF_SetStatus: ['void', pointer, 'int', text],
  TF_GraphToFunction: [
    pointer,
    pointer,
    text,
    'uint8_t',
    'int',
    pointer,
    'int',
    pointer,
    'int',
    pointer,
    pointer,
    pointer,
    pointer,
    pointer,
  ],
  TF_FunctionSetAttrValueProto: ['void', pointer, text, pointer, 'size_t', pointer],
  TF_DeleteFunction: ['void', pointer],
  TFE_NewContextOptions: [pointer],
  TFE_NewContext: [pointer, pointer, pointer],
  TFE_ContextAddFunction: ['void', pointer, pointer, pointer],
  TFE_ContextRemoveFunction: ['void', pointer, text, pointer],
  TFE_NewTensorHandle: [pointer, pointer, pointer],
  TFE_TensorHandleCopyToDevice: [pointer, pointer, pointer, text, pointer],
  TFE_TensorHandleCopySharingTensor: [pointer, pointer, pointer],
  TFE_TensorHandleResolve: [pointer, pointer, pointer],
  TFE_DeleteTensorHandle: ['void', pointer],
  TFE_NewOp: [pointer, pointer, text, pointer],
  TFE_OpSetDevice: ['void', pointer, text, pointer],
  TFE_OpSetAttrString: ['void', pointer, text, text, 'size_t'],
  TFE_OpSetAttrBool: ['void', pointer, text, 'uint8_t'],
  TFE_OpAddInput: ['void', pointer, pointer, pointer],
  TFE_Execute: ['void', pointer, pointer, pointer, pointer],
  TFE_DeleteOp: ['void', pointer],
};

/**
 * RTLD_LAZY and RTLD_NODELETE from Linux's <dlfcn.h>. Eager symbol binding would take a third of the library's load
 * time.
 */
const lazyNoDelete = 0x1001;

/**
 * Loads a shared library for the lifetime of the process; koffi alone would unload it while TensorFlow's threads still
 * run in it. Throws the dynamic loader's error.
 */
export function loadPermanently(file: string): ReturnType<Koffi['load']> {
  const koffi = loadKoffi();
  koffi.load(null).func('dlopen', 'void *', ['const char *', 'int'])(file, lazyNoDelete);
  return koffi.load(file);
}

/** Bytes of a sigset_t. */
const signalSetBytes = 128;
/** SIG_BLOCK and SIG_SETMASK from Linux's <signal.h>. */
const [block, restore] = [0, 2];

/**
 * Creates a wrapper that blocks signals during a call. Handling a signal on this thread during a oneDNN matmul corrupts
 * the heap and crashes the process later (seen with AVX2). Blocked signals go to another thread or stay pending until
 * the call returns.
 */
function signalBlocker(koffi: Koffi): (call: () => void) => void {
  const system = koffi.load(null);
  const setMask = system.func('pthread_sigmask', 'int', ['int', 'void *', 'void *']);
  const [all, before] = [Buffer.alloc(signalSetBytes, 0xff), Buffer.alloc(signalSetBytes)];
  return (call) => {
    setMask(block, all, before);
    try {
      call();
    } finally {
      setMask(restore, before, null);
    }
  };
}

/** Loads any other library and looks up its functions by their C declarations. Throws if the library is missing. */
export function loadWithKoffi(file: string): (declaration: string) => (...given: unknown[]) => unknown {
  const library = loadKoffi().load(file);
  return (declaration) => library.func(declaration);
}

/** Loads the TensorFlow library. Throws if the file is missing or built for another platform. */
export function loadLibrary(file: string): Library {
  const koffi = loadKoffi();
  const library = loadPermanently(file);
  const nodeOutput = koffi.struct({ oper: pointer, index: 'int' });
  const typeOf = (name: string) => (name === output ? nodeOutput : name);
  const declared = Object.entries(signatures).map(([name, [result, ...parameters]]) => [
    name,
    library.func(name, typeOf(result), parameters.map(typeOf)),
  ]);
  const functions = Object.fromEntries(declared) as Functions;
  const withoutSignals = signalBlocker(koffi);
  const memcpy = koffi.load(null).func('memcpy', pointer, [pointer, pointer, 'size_t']);
  const trim = koffi.load(null).func('malloc_trim', 'int', ['size_t']);
  return {
    ...functions,
    ...backgroundCalls(koffi, functions, memcpy),
    TF_SessionRun: (...given) => withoutSignals(() => functions.TF_SessionRun(...given)),
    TFE_Execute: (...given) => withoutSignals(() => functions.TFE_Execute(...given)),
    memory: (address, bytes) => koffi.view(address, bytes),
    copy: (address, bytes) => void memcpy(address, bytes, bytes.length),
    trimHeap: () => void trim(0),
    doNothing: koffi.load(null).func('dlsym', pointer, [pointer, text])(null, 'getpid'),
    status: functions.TF_NewStatus(),
    sessionOptions: functions.TF_NewSessionOptions(),
  };
}

/** koffi runs at most 256 calls at once, and a download has at most 64 MiB. */
const backgroundBytesMin = 2 ** 19;

function backgroundCalls(koffi: Koffi, functions: Functions, memcpy: NativeFunction): Background {
  const checked =
    (name: 'TFE_TensorHandleResolve' | 'TFE_TensorHandleCopyToDevice') =>
    async (...given: readonly (Pointer | string)[]): Promise<Pointer> => {
      const status = functions.TF_NewStatus();
      try {
        const result: Pointer = await promisify((functions[name] as NativeFunction).async)(...given, status);
        requireSuccess({ ...functions, status });
        return result;
      } finally {
        functions.TF_DeleteStatus(status);
      }
    };
  return {
    resolveInBackground: checked('TFE_TensorHandleResolve'),
    uploadInBackground: checked('TFE_TensorHandleCopyToDevice'),
    async copyInBackground(copies) {
      const isLarge = ([, source]: Copy): boolean => source.byteLength >= backgroundBytesMin;
      await Promise.all(
        copies.filter(isLarge).map(([target, source]) => {
          invariant(source.byteLength <= target.byteLength, 'a copy exceeds its target');
          return promisify(memcpy.async)(koffi.address(target), koffi.address(source), source.byteLength);
        }),
      );
      // By now the other threads have taken most of the targets' page faults.
      for (const copy of copies) if (!isLarge(copy)) copyBytes(...copy);
    },
  };
}

/** Throws the error that the last call has reported, if any. */
export function requireSuccess(library: Pick<Library, 'TF_GetCode' | 'TF_Message' | 'status'>): void {
  if (library.TF_GetCode(library.status) === 0) return;
  const message = library.TF_Message(library.status);
  throw gpuMemoryError(message) ?? new Error(`TensorFlow: ${message}`);
}
