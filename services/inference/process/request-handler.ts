// Handles the requests that the inference process receives from its parent. The process holds one model.

import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { receiveLease } from './borrowed-files.ts';
import { describeEngine } from './describe-engine.ts';
import { type EmbeddingRunner, openEmbedder } from './embedding-runner.ts';
import { frozenFeatures } from './frozen-features.ts';
import { loadedWeights } from './loaded-weights.ts';
import { measureTimes } from './measure-times.ts';
import type { FromInference, Notice, Reply, Request, ToInference } from './messages.ts';
import { type ModelRunner, openModel } from './model-runner.ts';
import { runRangeTest } from './range-test.ts';
import { asReceived } from './sent-weights.ts';

export interface Parent {
  send(message: FromInference): void;
  /** Exits the process because its weight files changed after loading. A server then reports the model as lost. */
  lost(reason: string): never;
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
