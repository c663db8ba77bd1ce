// Runs a computation as one TensorFlow graph, which is traced from tfjs operations on the first call.

import * as tf from '@tensorflow/tfjs-core';
import { gpuRowsPerChunk } from '@thaw/common/tensors/gpu-limits.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { type Device, disposeAll, settled } from '../device/device.ts';
import { graphOps } from '../device/graph-ops.ts';
import type { EngineOptions } from '../engine.ts';
import type {
  Build,
  Compile,
  DeviceTrace,
  Feed,
  FrozenMatrices,
  Origin,
  TensorFunction,
  UploadedInputs,
} from '../tensor-function.ts';
import { compilerOf } from '../xla/compiler.ts';
import { link, type TapeSignature } from '../xla/link.ts';
import { Tape } from '../xla/tape.ts';
import type { Executable, TensorflowBackend } from './backend.ts';
import { type ChunkHeight, chunkedRows, rowsPerChunk } from './chunked-rows.ts';
import { cpuFeatures } from './cpu-features.ts';
import { withFrozenMatmuls } from './frozen-matmul.ts';
import { buildGraph, type GraphBuilder, type Node } from './graph.ts';
import { hasBfloat16 } from './mixed-precision.ts';
import { type Constant, specOf } from './tensor-memory.ts';

interface Program<Argument> {
  run(argument: Argument, uploaded?: UploadedInputs): tf.TensorInfo[];
  readonly feeds: readonly Fed<Argument>[];
  dispose(): void;
}

interface Fed<Argument> {
  make(argument: Argument): tf.TensorInfo | Constant;
  readonly origin?: Origin | undefined;
}

/** Maximum elements of a constant in a graph that feeds larger tensors. */
const smallConstantMax = 4096;

const tensorOf = (info: tf.TensorInfo): tf.Tensor => tf.engine().makeTensorFromTensorInfo(info);

/** Tests pass `chunkHeight`, to get chunks of small tensors. */
export function compileGraphs(
  backend: TensorflowBackend,
  { products, isBrief = false, gpus = 0, compileMode = 'off' }: Partial<EngineOptions> = {},
  chunkHeight: ChunkHeight = backend.device ? gpuRowsPerChunk : cpuChunkHeight(products),
): Compile {
  const { device, library } = backend;
  // With known shapes TensorFlow reorders additions. A session does not trust the shapes of its inputs, and a function
  // on the CPU must not either, because it is compared bit by bit with a session.
  const hidesShapes = device !== null && gpus === 0;
  const newGraph = (): GraphBuilder => buildGraph(library, products, hidesShapes);
  const building = { backend, device, newGraph, compileMode, chunkHeight, feedsConstants: isBrief || device !== null };
  return <Argument>(build: Build<Argument>, frozen?: FrozenMatrices): TensorFunction<Argument> => {
    let program: Program<Argument> | null = null;
    const call = (argument: Argument, uploaded?: UploadedInputs): tf.Tensor[] => {
      const isFirst = program === null;
      program ??= compile({ ...building, frozen: device ? undefined : frozen }, build, argument);
      const { run } = program;
      const outputs = tf.tidy(() => run(argument, uploaded).map(tensorOf));
      // The first run allocates several times the size of the graph's constants, mostly for temporary copies.
      if (isFirst) library.trimHeap();
      return outputs;
    };
    const read = (outputs: readonly tf.Tensor[], into: readonly Float32Array[] = []): Float32Array[] =>
      outputs.map((tensor, index) => {
        const output = into[index] ?? new Float32Array(tensor.size);
        backend.view(tensor.dataId, (values) => output.set(values));
        tensor.dispose();
        return output;
      });
    return {
      call,
      upload: (argument) => program && device && uploadInputs({ backend, device }, program.feeds, argument),
      run: (argument, into) => read(call(argument), into),
      start(argument) {
        const outputs = call(argument);
        return () => read(outputs);
      },
      dispose() {
        program?.dispose();
        program = null;
      },
    };
  };
}

async function uploadInputs<Argument>(
  { backend, device }: { readonly backend: TensorflowBackend; readonly device: Device },
  feeds: readonly Fed<Argument>[],
  argument: Argument,
): Promise<UploadedInputs> {
  const upload = (input: tf.TensorInfo | Constant) =>
    'dataId' in input
      ? backend.view(input.dataId, (values) => device.uploadInBackground({ shape: input.shape, values }))
      : device.uploadInBackground(input);
  const uploads: (ReturnType<typeof upload> | undefined)[] = [];
  tf.tidy(() => {
    for (const { make, origin } of feeds) uploads.push(origin ? undefined : upload(make(argument)));
  });
  const tensors = await settled(uploads);
  return { tensors, dispose: () => disposeAll(tensors) };
}

/** The chunk sizes that give bitwise identical results are known only for float32 matmuls on x64 CPUs. */
function cpuChunkHeight(products: EngineOptions['products']): ChunkHeight {
  return products !== 'bfloat16' && process.arch === 'x64' ? rowsPerChunk : ({ rows }) => rows;
}

interface Building {
  readonly backend: TensorflowBackend;
  readonly newGraph: () => GraphBuilder;
  readonly device: Device | null;
  /** Whether large constants are fed as inputs. The graph then compiles faster, and graphs on a device share them. */
  readonly feedsConstants: boolean;
  readonly chunkHeight: ChunkHeight;
  readonly compileMode: CompileMode;
  readonly frozen?: FrozenMatrices | undefined;
}

function compile<Argument>(building: Building, build: Build<Argument>, argument: Argument): Program<Argument> {
  const { backend, device, compileMode, feedsConstants, chunkHeight, frozen } = building;
  const isCompiled = device && compileMode !== 'off';
  const graph = isCompiled ? new Tape(buildGraph(backend.library), compileMode !== 'float32') : building.newGraph();
  const tape = graph instanceof Tape ? graph : null;
  const ops = graphOps(graph);
  const feeds: Fed<Argument>[] = [];
  const inputs: Node[] = [];
  const addInput = ({ dtype, shape, dataId }: tf.TensorInfo, fed: Fed<Argument>): Node => {
    const node = graph.placeholder(dtype, shape, backend.formOf(dataId));
    feeds.push(fed);
    inputs.push(node);
    return node;
  };
  /** The data of tensors that are fed in place of constants or of frozen matrices, which the program keeps alive. */
  const retained: object[] = [];
  const matmuls =
    frozen &&
    withFrozenMatmuls(graph, {
      backend,
      isRounded: frozen.precision === 'bfloat16' && hasBfloat16(cpuFeatures().join(' ')),
      feed(copy, placeholder) {
        retained.push(copy.dataId);
        feeds.push({ make: () => copy, origin: 'weight' });
        inputs.push(placeholder);
      },
    });
  const feed: Feed<Argument> = (make, origin) => {
    const first = backend.whileBuilding(null, () => make(argument));
    const placeholder = addInput(first, { make, origin });
    if (frozen?.matrices.includes(first)) matmuls?.freeze(placeholder, first);
    return tensorOf(backend.tensorOf(placeholder));
  };
  const inputFor = (tensor: tf.TensorInfo): Node | undefined => {
    if (!feedsConstants || elementsOf(tensor.shape) <= smallConstantMax) return undefined;
    if (tape?.isCompiling && tensor.shape.length > 1 && backend.isOnes(tensor.dataId))
      return ops.op('Fill', [ops.vector(tensor.shape), ops.scalar(1, 'float32')]);
    backend.incRef(tensor.dataId);
    retained.push(tensor.dataId);
    return addInput(tensor, { make: () => tensor, origin: 'weight' });
  };
  const access: DeviceTrace<Argument> = {
    ops,
    feed(make) {
      const { dtype, shape } = specOf(make(argument));
      const node = graph.placeholder(dtype, shape);
      feeds.push({ make });
      inputs.push(node);
      return node;
    },
    nodeOf: ({ dataId }) => backend.nodeOf(dataId),
    tensorOf: (node) => tensorOf(backend.tensorOf(node)),
  };
  const trace = tape ? { ...access, compiler: compilerOf(tape, access, compileMode) } : access;
  const outputs: Node[] = [];
  const tensors = tf.tidy(() =>
    backend.whileBuilding({ graph: matmuls ?? graph, inputFor }, () => {
      const built = [...build(feed, chunkedRows(backend, graph, chunkHeight), device && trace)];
      // Each output gets its own node, so that even a fed input can be fetched.
      for (const { dataId } of built) outputs.push(...graph.operation('Identity', [backend.nodeOf(dataId)]));
      return built;
    }),
  );
  tf.dispose(tensors);
  const weights = feeds.flatMap(({ origin }, index) => (origin === 'weight' ? [index] : []));
  const executable = open(building, graph, { inputs, outputs, weights });
  return {
    feeds,
    run: (given, uploaded) => executable.run(feeds.map(({ make }, index) => uploaded?.tensors[index] ?? make(given))),
    dispose() {
      executable.dispose();
      for (const dataId of retained) backend.disposeData(dataId);
    },
  };
}

function open(
  { backend, newGraph, device }: Building,
  graph: Tape | GraphBuilder,
  signature: TapeSignature,
): Executable {
  if (!(graph instanceof Tape)) return backend.open(graph, signature.inputs, signature.outputs, device);
  try {
    return backend.executableOf(link(graph, signature, device as Device, newGraph), device as Device);
  } finally {
    graph.dispose();
  }
}
