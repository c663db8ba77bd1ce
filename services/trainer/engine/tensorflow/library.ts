// TensorFlow's C API, as much of it as Thaw calls. Node has no way to call a library, so koffi does: nothing is
// compiled, and every Node version that koffi loads in will do.

import { createRequire } from 'node:module';
import { gpuMemoryError } from '../gpu-memory-error.ts';

/** Address of a TF_Graph, TF_Operation, TF_Tensor and so on. */
export type Pointer = bigint;

/** One output of a node. */
export interface NodeOutput {
  readonly oper: Pointer;
  readonly index: number;
}

export interface Library {
  TF_Version(): string;
  TF_NewStatus(): Pointer;
  TF_GetCode(status: Pointer): number;
  TF_Message(status: Pointer): string;
  TF_AllocateTensor(type: number, shape: BigInt64Array, rank: number, bytes: number): Pointer;
  /** Makes a tensor of bytes that stay the caller's. It copies them unless they begin at a multiple of 64. */
  TF_NewTensor(
    type: number,
    shape: BigInt64Array,
    rank: number,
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
  TF_SetAttrShape(description: Pointer, name: string, shape: BigInt64Array, rank: number): void;
  TF_SetAttrTensor(description: Pointer, name: string, tensor: Pointer, status: Pointer): void;
  TF_FinishOperation(description: Pointer, status: Pointer): Pointer;
  TF_OperationOutputType(output: NodeOutput): number;
  TF_GraphGetTensorNumDims(graph: Pointer, output: NodeOutput, status: Pointer): number;
  TF_GraphGetTensorShape(graph: Pointer, output: NodeOutput, shape: BigInt64Array, rank: number, status: Pointer): void;
  TF_NewSessionOptions(): Pointer;
  /** `config`: a ConfigProto. */
  TF_SetConfig(options: Pointer, config: Uint8Array, bytes: number, status: Pointer): void;
  TF_NewSession(graph: Pointer, options: Pointer, status: Pointer): Pointer;
  TF_SessionListDevices(session: Pointer, status: Pointer): Pointer;
  TF_DeviceListCount(devices: Pointer): number;
  TF_DeviceListType(devices: Pointer, index: number, status: Pointer): string;
  TF_DeleteDeviceList(devices: Pointer): void;
  /** Runs a session. Lists of outputs and of tensors are given as they lie in memory. */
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
  /** Gives access to the library's own memory, without a copy. */
  memory(address: Pointer, bytes: number): ArrayBuffer;
  /** Gives memory back to the system that was used for a while only, such as while a graph was prepared. */
  giveBack(): void;
  /** Address of a function that changes nothing, for where TensorFlow wants one that frees memory. */
  readonly doNothing: Pointer;
  /** Address of the status in which every call reports its success. */
  readonly status: Pointer;
  /** Address of the options that every session gets. */
  readonly sessionOptions: Pointer;
}

type Functions = Omit<Library, 'memory' | 'giveBack' | 'doNothing' | 'status' | 'sessionOptions'>;

const output = 'output';
const pointer = 'void *';
const text = 'const char *';
/** What each function returns, and its arguments. */
const signatures: Readonly<Record<keyof Functions, readonly [string, ...string[]]>> = {
  TF_Version: [text],
  TF_NewStatus: [pointer],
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
  TF_SetAttrShape: ['void', pointer, text, pointer, 'int'],
  TF_SetAttrTensor: ['void', pointer, text, pointer, pointer],
  TF_FinishOperation: [pointer, pointer, pointer],
  TF_OperationOutputType: ['int', output],
  TF_GraphGetTensorNumDims: ['int', pointer, output, pointer],
  TF_GraphGetTensorShape: ['void', pointer, output, pointer, 'int', pointer],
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
};

/**
 * The flags RTLD_LAZY and RTLD_NODELETE, as <dlfcn.h> of Linux has them. Finding every function at once would take a third
 * of the library's start.
 */
const lazyAndForGood = 0x1001;

/**
 * Loads a shared library for the lifetime of the process; koffi alone would unload it while TensorFlow's threads still
 * run in it. Throws the dynamic loader's error.
 */
export function loadPermanently(file: string): ReturnType<typeof import('koffi').load> {
  const koffi = createRequire(import.meta.url)('koffi') as typeof import('koffi');
  koffi.load(null).func('dlopen', 'void *', ['const char *', 'int'])(file, lazyAndForGood);
  return koffi.load(file);
}

/** Bytes of a sigset_t. */
const signalSetBytes = 128;
/** The operations SIG_BLOCK and SIG_SETMASK, as <signal.h> of Linux has them. */
const [block, restore] = [0, 2];

/**
 * Makes a function that runs a call without signals. A signal that the thread handles during a matrix product of
 * oneDNN's writes over the heap, and the process dies of it later (seen with AVX2). So another thread takes the
 * signals, or they wait until the call is through.
 */
function signalsKeptBack(koffi: typeof import('koffi')): (call: () => void) => void {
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

/** Gives the functions of any other library, by their C declarations. Throws where the library is not there. */
export function loadWithKoffi(file: string): (declaration: string) => (...given: unknown[]) => unknown {
  const library = (createRequire(import.meta.url)('koffi') as typeof import('koffi')).load(file);
  return (declaration) => library.func(declaration);
}

/** Loads TensorFlow's library. Throws where the file is not there, or is of another system. */
export function loadLibrary(file: string): Library {
  const koffi = createRequire(import.meta.url)('koffi') as typeof import('koffi');
  const library = loadPermanently(file);
  const nodeOutput = koffi.struct({ oper: pointer, index: 'int' });
  const typeOf = (name: string) => (name === output ? nodeOutput : name);
  const declared = Object.entries(signatures).map(([name, [result, ...parameters]]) => [
    name,
    library.func(name, typeOf(result), parameters.map(typeOf)),
  ]);
  const functions = Object.fromEntries(declared) as Functions;
  const withoutSignals = signalsKeptBack(koffi);
  const trim = koffi.load(null).func('malloc_trim', 'int', ['size_t']);
  return {
    ...functions,
    TF_SessionRun: (...given) => withoutSignals(() => functions.TF_SessionRun(...given)),
    memory: (address, bytes) => koffi.view(address, bytes),
    giveBack: () => void trim(0),
    doNothing: koffi.load(null).func('dlsym', pointer, [pointer, text])(null, 'getpid'),
    status: functions.TF_NewStatus(),
    sessionOptions: functions.TF_NewSessionOptions(),
  };
}

/** Throws the error that the last call has reported, if any. */
export function requireSuccess(library: Library): void {
  if (library.TF_GetCode(library.status) === 0) return;
  const message = library.TF_Message(library.status);
  throw gpuMemoryError(message) ?? new Error(`TensorFlow: ${message}`);
}
