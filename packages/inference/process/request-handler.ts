// Handles the requests that the inference process receives from its parent. The process holds one model.

import * as tf from '@tensorflow/tfjs-core';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { tensorflowLibrary } from '@thaw/common/environment/tensorflow-library.ts';
import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { OpenFile } from '@thaw/common/tensors/large-tensor.ts';
import { requireUnchanged } from '@thaw/common/tensors/safetensors-file.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { isCudaBuild, passesLibraryCheck } from '@thaw/engine/tensorflow/cuda-libraries.ts';
import { upToEmbedding, wholePrefix } from '@thaw/graph/embedding-output.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { Trial } from '@thaw/training/compile-check/choose-mode.ts';
import { forwardQuantity } from '@thaw/training/compile-check/quantities.ts';
import { withoutRepeatedBlocks } from '@thaw/training/compile-check/short-model.ts';
import { repeated } from '@thaw/training/compile-check/try-program.ts';
import { receiveLease } from './borrowed-files.ts';
import { type EmbeddingRunner, openEmbedder } from './embedding-runner.ts';
import { frozenFeatures } from './frozen-features.ts';
import { mappedWeights } from './mapped-weights.ts';
import { measureTimes } from './measure-times.ts';
import type {
  BareModel,
  DescribedEngine,
  FromInference,
  InferenceModel,
  Notice,
  Reply,
  Request,
  SampleInput,
  ToInference,
} from './messages.ts';
import { type ModelRunner, openModel } from './model-runner.ts';
import { runRangeTest } from './range-test.ts';
import { withContent } from './read-sample-input.ts';
import { asReceived } from './sent-weights.ts';
import { openSizedModels, withDeviceBlocks } from './sized-models.ts';
import { tryBlocks } from './try-blocks.ts';

export interface Parent {
  send(message: FromInference): void;
  /** Exits the process because its weight files changed after loading. A server then reports the model as lost. */
  lost(reason: string): never;
}

type Weighted<Given> = Given & { readonly weights: Weights };

interface LoadedWeights {
  add(name: string, tensor: Tensor): void;
  /** Attaches the weights received since the last call. */
  withWeights<Given>(given: Given): Weighted<Given>;
  /** Like withWeights(), but memory-maps the weights of an inference-only model. Only TensorFlow supports that. */
  withMapped<Model extends Pick<InferenceModel, 'graph' | 'engine' | 'gpus' | 'isExact'>>(
    given: Model,
  ): Weighted<Model>;
  /** Throws ModelInvalid if a mapped file was modified. */
  requireUnchanged(): void;
}

/** Returns the handler for the parent's messages. */
export function requestHandler({ send, lost }: Parent, loaded = loadedWeights()): (message: ToInference) => void {
  const { withWeights, withMapped } = loaded;
  let runner: ModelRunner | null = null;
  let embedder: EmbeddingRunner | null = null;
  /** Whether the current generation request was canceled. */
  let isStopped = false;
  /** Whether a model was requested on a GPU. */
  let isOnGpu = false;

  function endIfChanged(): void {
    try {
      loaded.requireUnchanged();
    } catch (thrown) {
      lost(toThawError(thrown).message);
    }
  }

  function opened(): ModelRunner {
    invariant(runner !== null, 'a model must be opened first');
    return runner;
  }

  async function handle(request: Request, notify: (notice: Notice) => void): Promise<Reply> {
    endIfChanged();
    switch (request.kind) {
      case 'describe':
        return { kind: 'described', description: await describeEngine(request.engine) };
      case 'tryBackbone':
        return { kind: 'triedBackbone', trial: await tryBackbone(withMapped(request.model), request.samples) };
      case 'tryBlocks':
        return { kind: 'triedBlocks', trial: await tryBlocks(request.blocks) };
      case 'open':
        runner = await openModel(withMapped(request.model));
        return { kind: 'opened', engineClass: runner.engineClass };
      case 'predict':
        return { kind: 'predicted', predictions: await opened().predict(request.samples, request.isSoon, notify) };
      case 'openVectors':
        embedder = await openEmbedder(withMapped(request.model));
        return { kind: 'opened', engineClass: embedder.engineClass };
      case 'embed':
        invariant(embedder !== null, 'a model must be opened first');
        return { kind: 'embedded', embedded: await embedder.embed(request.samples) };
      case 'prepare':
        return { kind: 'prepared', samplesAtOnce: await opened().prepare() };
      case 'evaluate':
        return { kind: 'evaluated', evaluated: await opened().evaluate(request.samples, notify) };
      case 'generate':
        isStopped = false;
        return { kind: 'generated', written: await opened().generate(request.request, notify, () => isStopped) };
      case 'likeliest':
        return { kind: 'listed', likeliest: opened().likeliest(request.written) };
      case 'measure':
        return { kind: 'measured', times: await measureTimes(withWeights(request.job)) };
      case 'computeFeatures':
        return { kind: 'featuresComputed', features: await frozenFeatures(withWeights(request.subject), notify) };
      case 'testRange':
        return { kind: 'rangeTested', result: await runRangeTest(withWeights(request.subject), notify) };
    }
  }

  return (message) => {
    if (message.kind === 'lent') return receiveLease(message);
    if (message.kind === 'weight') {
      loaded.add(message.name, asReceived(message.tensor));
      return;
    }
    if (message.kind === 'stop') {
      isStopped = true;
      return;
    }
    const { number, request } = message;
    if ('model' in request) isOnGpu = Boolean(request.model.gpus);
    handle(request, (notice) => send({ number, kind: 'notice', notice })).then(
      (reply) => send({ number, kind: 'reply', reply }),
      (thrown: unknown) => {
        const error = toThawError(thrown);
        const { code, message } = isOnGpu ? withInferenceRemedy(error) : error;
        send({ number, kind: 'failed', code, message });
      },
    );
  };
}

const onCpu = 'use --gpus 0 to run on the CPU';

/** Rewords GPU errors for inference commands. The engine's own messages name settings of a training job. */
export function withInferenceRemedy(error: ThawError): ThawError {
  const { code, data } = error;
  if (code === 'GpuOutOfMemory') {
    return new ThawError(
      code,
      `the GPU ran out of memory; stop other processes that use it (see nvidia-smi), or ${onCpu}`,
    );
  }
  if (code !== 'EngineUnavailable' || !('reason' in data)) return error;
  const reason = data.reason ? ` (${data.reason})` : '';
  return new ThawError(code, `TensorFlow sees no GPU${reason}; see \`thaw doctor\`, or ${onCpu}`);
}

/**
 * Describes the engine. Throws SetupMissing, or EngineUnavailable if it computes a wrong result on the CPU. It loads
 * the library, so it runs in a separate process.
 */
export async function describeEngine(kind: EngineKind): Promise<DescribedEngine> {
  const described = { ...(await openOnAnyDevice(kind)), ...(kind === 'tensorflow' && cudaFindings()) };
  const product = tf.tidy(() => tf.matMul(tf.tensor2d([[1, 2]]), tf.tensor2d([[3], [4]])).dataSync());
  if (product[0] === 11) return described;
  const wrong = `computed ${product[0]} for the dot product of [1, 2] and [3, 4]; expected 11`;
  if (described.engineClass.device === 'GPU') return { ...described, wrongGpuResult: wrong };
  throw new ThawError('EngineUnavailable', `engine "${kind}" ${wrong}`);
}

function cudaFindings(): Pick<DescribedEngine, 'findsCudaLibraries'> {
  const library = tensorflowLibrary();
  return library !== null && isCudaBuild(library) ? { findsCudaLibraries: passesLibraryCheck(library) } : {};
}

/** Opens the engine with a GPU if it sees one, else without. */
async function openOnAnyDevice(kind: EngineKind): Promise<DescribedEngine> {
  const options = { kind, threads: 1 };
  try {
    const { engineClass } = await createEngine({ ...options, gpus: 1 });
    return { engineClass, withoutGpu: null };
  } catch (thrown) {
    invariant(thrown instanceof Error, 'engines throw only Error objects');
    if (!(thrown instanceof ThawError && thrown.code === 'EngineUnavailable')) throw thrown;
    const { engineClass } = await createEngine({ ...options, gpus: 0 });
    return { engineClass, withoutGpu: thrown.data.reason ? String(thrown.data.reason) : null };
  }
}

/** Buffers the weights that arrive before their request, and tracks the memory-mapped files of the open model. */
export function loadedWeights(map = mappedWeights): LoadedWeights {
  let weights = new Map<string, Tensor>();
  let mappedFiles: readonly OpenFile[] = [];
  const withWeights = <Given>(given: Given): Weighted<Given> => {
    const weighted = { ...given, weights };
    weights = new Map();
    return weighted;
  };
  return {
    add: (name, tensor) => void weights.set(name, tensor),
    withWeights,
    withMapped(given) {
      const model = withWeights(given);
      if (model.engine !== 'tensorflow') return model;
      const mapped = map(model);
      mappedFiles = mapped.files;
      return { ...model, weights: mapped.weights };
    },
    requireUnchanged: () => mappedFiles.forEach(requireUnchanged),
  };
}

/**
 * One trial of the compilation check before inference: the backbone on a block of the user's samples. An unreadable
 * sample leaves its row blank. Throws EngineUnavailable if repeated runs differ.
 */
async function tryBackbone(bare: BareModel, samples: readonly SampleInput[]): Promise<Trial> {
  const given = withDeviceBlocks(bare);
  const { graph, weights, task, preprocessing, gpus = 0, compileMode } = given;
  const engine = await createEngine({ kind: given.engine, threads: 1, gpus, compileMode });
  const models = await openSizedModels(
    engine.loadModel(graph, weights, modalityOf(task).toInput(preprocessing)),
    given,
  );
  const { model, blockSize, reader } = models.usual;
  const input = new Uint8Array(blockSize * reader.rowBytes);
  for (const [row, sample] of samples.entries()) {
    const read = await withContent(models, sample, (bytes, timeRange) => models.read({ bytes, timeRange }));
    if (typeof read !== 'string') input.set(read.bytes, row * reader.rowBytes);
  }
  const short = withoutRepeatedBlocks(graph, () => null);
  const last = short.layers.findLast(({ path }) => path.startsWith('backbone/'));
  const targets = [wholePrefix(upToEmbedding(short, last?.path ?? short.output))];
  const program = model.onGraph(short).prefixProgram({ from: null, targets, blockSize });
  const features = repeated(model, 'features', () => program.run(input)[0] as Float32Array);
  return { gpu: engine.engineClass.gpu, quantities: [forwardQuantity('features', features)] };
}
