// Opens a compute backend and wraps it as an Engine. There is no fallback: if the requested backend or device is
// unavailable, opening fails with the reason.

import * as tf from '@tensorflow/tfjs-core';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { smallFloatsMax, storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { noStatistics, statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { standardizationWeights } from '@thaw/graph/standardization.ts';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import type { ProgramParts } from './compiled-stage.ts';
import type { DeviceObserver } from './device/device.ts';
import { type Residency, residencyOf } from './device/residency.ts';
import type {
  Engine,
  EngineClass,
  EngineModel,
  EngineOptions,
  MomentsProgram,
  MomentsProgramOptions,
} from './engine.ts';
import { createGenerator } from './generator.ts';
import { loadWasm } from './load-wasm.ts';
import { measureMoments } from './measured-moments.ts';
import { compile, execute } from './model/execute.ts';
import { feedSamples } from './model-input.ts';
import { createPrefixProgram, haveSameOperations, haveSameRegions } from './prefix-program.ts';
import { programCache } from './program-cache.ts';
import { runtimeVersions } from './runtime-versions.ts';
import { createStageProgram } from './stage-program.ts';
import { type Compile, runEagerly, type Upload } from './tensor-function.ts';
import { compileGraphs } from './tensorflow/compile-graph.ts';
import { loadTensorflow, tensorflowBackend } from './tensorflow/load-tensorflow.ts';

const loaders: Readonly<Record<EngineKind, (options: EngineOptions) => Promise<EngineClass>>> = {
  tensorflow: loadTensorflow,
  wasm: loadWasm,
  cpu: loadCpu,
};

export interface EngineObserver extends DeviceObserver {
  /** Wraps the start of a GPU's driver, which a faulty GPU can block, and which may compile kernels. */
  opening<T>(open: () => Promise<T>): Promise<T>;
}

let observer: EngineObserver | null = null;

/** Reports the GPU calls of this process's engine from the first one on. Call it before createEngine(). */
export function observeEngine(given: EngineObserver): void {
  observer = given;
}

/** Opens the engine, once per process. Throws SetupMissing (no library) or EngineUnavailable (such as no GPU). */
export async function createEngine(options: EngineOptions): Promise<Engine> {
  const open = () => loaders[options.kind](options);
  const engineClass = await (observer && options.gpus > 0 ? observer.opening(open) : open());
  tf.enableProdMode();
  await tf.setBackend(options.kind);
  await tf.ready();
  invariant(tf.getBackend() === options.kind, `the backend is ${tf.getBackend()}, not ${options.kind}`);
  const isTensorflow = options.kind === 'tensorflow';
  const device = isTensorflow ? tensorflowBackend().device : null;
  if (device && observer) device.observer = observer;
  const compile = isTensorflow ? compileGraphs(tensorflowBackend(), options) : runEagerly;
  const upload = isTensorflow ? uploadToTensorflow : uploadCopy;
  const load = isTensorflow ? loadIntoTensorflow : uploadCopy;
  const residency = isTensorflow ? residencyOf(tensorflowBackend()) : null;
  const isCompiled = engineClass.compileMode !== undefined;
  const fusesAttention = engineClass.compileMode === 'fusedAttention';
  return {
    engineClass,
    loadModel(graph, weights, toInput) {
      return loadModel(graph, weights, { toInput, compile, upload, load, residency, isCompiled, fusesAttention });
    },
    memory() {
      const { numTensors, numBytes } = tf.memory();
      return { tensors: numTensors, bytes: numBytes };
    },
  };
}

/** Opens the plain JavaScript backend: slow, simple, and the oracle that others are compared with. */
async function loadCpu({ threads, gpus }: EngineOptions): Promise<EngineClass> {
  if (gpus > 0)
    throw new ThawError('EngineUnavailable', 'engine "cpu" computes in JavaScript and uses no GPU; set gpus: 0');
  await import('@tensorflow/tfjs-backend-cpu');
  // tfjs-core registers no gradients by itself. Every engine needs them, and importing tfjs-layers registers them.
  await import('@tensorflow/tfjs-layers');
  const version = `tfjs-backend-cpu ${tf.version_core}, ${runtimeVersions()}`;
  return { engine: 'cpu', version, device: 'CPU', cpuFeatures: '', threads, gpu: '' };
}

interface ModelOptions {
  readonly toInput: ToInput;
  readonly compile: Compile;
  /** Uploads weights that are updated repeatedly. */
  readonly upload: Upload;
  /** Uploads the weights that a model is loaded with. */
  readonly load: Upload;
  readonly residency: Residency | null;
  readonly isCompiled: boolean;
  readonly fusesAttention: boolean;
}

/** Uploads a copy: a backend may keep the array that it is given, and read it later. */
function uploadCopy({ shape, data }: Tensor): tf.Tensor {
  return tf.tensor(data.slice(), [...shape], 'float32');
}

/** Uploads immediately, so the caller may modify the array afterward. */
function uploadToTensorflow({ shape, data }: Tensor): tf.Tensor {
  const tensor = tf.tensor(data, [...shape], 'float32');
  tensorflowBackend().memoryOf(tensor.dataId);
  return tensor;
}

/** Lets TensorFlow use a tensor without copying it, if its bytes are already in memory in their storage dtype. */
function loadIntoTensorflow(tensor: Tensor): tf.Tensor {
  const { type, bytes, isTransposed = false } = storedFormOf(tensor) ?? {};
  // Large tensors are copied straight to TensorFlow, skipping the copy in JavaScript.
  if (!type || !bytes)
    return elementsOf(tensor.shape) > smallFloatsMax ? uploadToTensorflow(tensor) : uploadCopy(tensor);
  return tf.engine().makeTensorFromTensorInfo(tensorflowBackend().borrow(tensor, { type, bytes, isTransposed }));
}

function loadModel(graph: Graph, weights: Weights, options: ModelOptions): EngineModel {
  const tensors = new Map<string, tf.Tensor>();
  const programs = programCache();
  /** Graphs that programs were made for; a graph's index is part of a program's key. */
  const graphs: Graph[] = [];
  const keyOf = (graph: Graph, options: object): string => {
    if (!graphs.includes(graph)) graphs.push(graph);
    return JSON.stringify([graphs.indexOf(graph), options]);
  };
  const write = <T>(values: ReadonlyMap<string, T>, upload: (value: T) => tf.Tensor): void => {
    for (const [name, tensor] of values) {
      tensors.get(name)?.dispose();
      tensors.set(name, tf.keep(upload(tensor)));
    }
    programs.changed(values.keys());
  };
  write(weights, options.load);
  /** Memory-mapped weights. They never change, so they need not be read back from the engine. */
  const mapped = new Map([...weights].filter(([, tensor]) => storedFormOf(tensor)?.bytes));
  const formOf = (name: string): string | undefined => {
    const form = storedFormOf(mapped.get(name) ?? {});
    return form && `${form.type}${form.isTransposed ? ' transposed' : ''}`;
  };
  const value = (name: string): tf.Tensor => {
    const tensor = tensors.get(name);
    invariant(tensor !== undefined, `no value for ${name}`);
    return tensor;
  };
  const modelOf = (graph: Graph, modelOptions: ModelOptions): EngineModel => ({
    graph,
    device: options.residency?.device ?? null,
    isCompiled: options.isCompiled,
    onGraph(other, toInput = modelOptions.toInput) {
      return modelOf(other, { ...modelOptions, toInput });
    },
    stageProgram(options) {
      const changing = [...options.trainable, ...statisticsNames(options.statistics ?? noStatistics)];
      return programs.open({
        key: keyOf(graph, options),
        folded: namesOf(graph.layers, [...changing, ...standardizationWeights]),
        make: () => createStageProgram({ ...options, ...modelOptions, graph, value }),
      });
    },
    canPass: ({ from, targets }) =>
      haveSameOperations(graph, from, targets) && (!options.isCompiled || haveSameRegions(graph, from, targets)),
    prefixProgram: (options) =>
      programs.open({
        key: keyOf(graph, options),
        folded: namesOf(graph.layers.filter(({ path }) => options.targets.some(({ prefix }) => prefix.includes(path)))),
        make: () => createPrefixProgram({ ...options, ...modelOptions, graph, value }),
      }),
    momentsProgram: (options) => createMomentsProgram({ ...options, ...modelOptions, graph, value }),
    generator: (options) => createGenerator({ ...options, ...modelOptions, graph, value, formOf }),
    readWeights: (names) => new Map(names.map((name) => [name, mapped.get(name) ?? readBack(value(name))])),
    writeWeights(values) {
      for (const name of values.keys()) invariant(!mapped.has(name), `${name} is memory-mapped and read-only`);
      write(values, modelOptions.upload);
    },
    adoptWeights(values) {
      invariant(options.residency !== null, 'this engine has no device');
      write(values, options.residency.adopt);
    },
    snapshotWeights(names) {
      const snapshot = new Map(names.map((name) => [name, tf.keep(shared(value(name)))]));
      return {
        apply: () => write(snapshot, shared),
        moveToCpu() {
          for (const [name, tensor] of snapshot) {
            snapshot.set(name, tf.keep(options.upload(readBack(tensor))));
            tensor.dispose();
          }
        },
        dispose: () => tf.dispose([...snapshot.values()]),
      };
    },
    dispose() {
      programs.dispose();
      for (const tensor of tensors.values()) tensor.dispose();
      tensors.clear();
    },
  });
  return modelOf(graph, options);
}

/** Another reference to a tensor's data, which is disposed separately. */
function shared({ dataId, shape, dtype }: tf.Tensor): tf.Tensor {
  tf.backend().incRef(dataId);
  return tf.engine().makeTensorFromTensorInfo({ dataId, shape, dtype });
}

function readBack(tensor: tf.Tensor): Tensor {
  return { shape: tensor.shape, data: Float32Array.from(tensor.dataSync()) };
}

/** Names of the layers' weights, without those in `changing`. */
function namesOf(layers: readonly Layer[], changing: readonly string[] = []): Set<string> {
  const names = new Set(layers.flatMap(({ weights }) => weights).map(({ name }) => name));
  for (const name of changing) names.delete(name);
  return names;
}

/**
 * A forward pass that measures batch normalization statistics without training. The measured layers normalize with the
 * current block's statistics, so each sees the input it will get once its predecessors' statistics are replaced. All
 * other layers are in inference mode.
 */
function createMomentsProgram(options: MomentsProgramOptions & ProgramParts): MomentsProgram {
  const { graph, statistics, blockSize, toInput, value } = options;
  const unfolded = new Set(statistics.entries.map(({ path }) => path));
  const operations = compile(graph, withAncestors(graph, unfolded), [], unfolded);
  const measuring = options.compile<Block>((feed, _rowByRow, trace) => {
    const measured = measureMoments(statistics, feed);
    const input = feedSamples(toInput, ({ rows }) => rows, feed, trace);
    const run = { value, mask: null, moments: measured.of, inference: true };
    execute(operations, new Map([[graph.input, input]]), run);
    return measured.take();
  });
  return {
    moments(rows, present) {
      const weights = Float32Array.from({ length: blockSize }, (_, row) => (present[row] ? 1 : 0));
      return measuring.run({ rows, weights })[0] ?? new Float32Array(0);
    },
    dispose: () => measuring.dispose(),
  };
}

interface Block {
  readonly rows: Uint8Array;
  /** 1 for a row with a sample, else 0. */
  readonly weights: Float32Array;
}

/** Paths of the layers to measure and of all layers that they read from. */
function withAncestors({ layers }: Graph, measured: ReadonlySet<string>): string[] {
  const requiredPaths = new Set(measured);
  for (const { path, inputs } of [...layers].reverse()) {
    if (requiredPaths.has(path)) for (const input of inputs) requiredPaths.add(input);
  }
  return layers.filter(({ path }) => requiredPaths.has(path)).map(({ path }) => path);
}
