// The inference process: holds one model and answers requests, until its parent hangs up; it also trains for a range
// test, and computes frozen features and vectors. It is a process of its own, because the TensorFlow library writes to
// stderr as it likes and takes down the process that loads it when it dies.

import { writeSync } from 'node:fs';
import { invariant, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor, Weights } from '@thaw/common/model/graph.ts';
import type { OpenFile } from '@thaw/common/tensors/large-tensor.ts';
import { requireUnchanged } from '@thaw/common/tensors/safetensors-file.ts';
import { describeEngine } from './describe-engine.ts';
import { frozenFeatures } from './frozen-features.ts';
import { mappedWeights } from './mapped-weights.ts';
import { measureTimes } from './measure-times.ts';
import type { FromInference, InferenceModel, Notice, Reply, Request, ToInference } from './messages.ts';
import { type ModelRunner, openModel } from './model-runner.ts';
import { runRangeTest } from './range-test.ts';
import { asReceived } from './sent-weights.ts';
import { openVectors, type VectorRunner } from './vector-runner.ts';

let runner: ModelRunner | null = null;
let vectors: VectorRunner | null = null;
/** Whether nobody wants the text that is being written any more. */
let isStopped = false;

/** The weights that were sent ahead of a request. */
let weights = new Map<string, Tensor>();

function withWeights<Given>(given: Given): Given & { readonly weights: Weights } {
  const taken = { ...given, weights };
  weights = new Map();
  return taken;
}

/** The files in which weights of the open model lie. */
let mappedFiles: readonly OpenFile[] = [];

/** A model that nothing trains, with its weights. Only TensorFlow computes with weights where they lie. */
function withMapped<Model extends Pick<InferenceModel, 'graph' | 'engine'>>(given: Model) {
  const model = withWeights(given);
  if (model.engine !== 'tensorflow') return model;
  const mapped = mappedWeights(model.graph, model.weights);
  mappedFiles = mapped.files;
  return { ...model, weights: mapped.weights };
}

/** Ends the process where its model is no longer the one that it has opened, so that a server says that it is lost. */
function endIfChanged(): void {
  try {
    mappedFiles.forEach(requireUnchanged);
  } catch (thrown) {
    writeSync(process.stderr.fd, `\n${toThawError(thrown).message}\n`);
    process.exit(1);
  }
}

function opened(): ModelRunner {
  invariant(runner !== null, 'a model is opened first');
  return runner;
}

async function answer(request: Request, tell: (notice: Notice) => void): Promise<Reply> {
  endIfChanged();
  switch (request.kind) {
    case 'describe':
      return { kind: 'described', description: await describeEngine(request.engine) };
    case 'open':
      runner = await openModel(withMapped(request.model));
      return { kind: 'opened', engineClass: runner.engineClass };
    case 'predict':
      return { kind: 'predicted', predictions: await opened().predict(request.samples, request.isSoon, tell) };
    case 'openVectors':
      vectors = await openVectors(withMapped(request.model));
      return { kind: 'opened', engineClass: vectors.engineClass };
    case 'embed':
      invariant(vectors !== null, 'a model is opened first');
      return { kind: 'embedded', embedded: await vectors.embed(request.samples) };
    case 'prepare':
      return { kind: 'prepared', samplesAtOnce: await opened().prepare() };
    case 'evaluate':
      return { kind: 'evaluated', evaluated: await opened().evaluate(request.samples, tell) };
    case 'generate':
      isStopped = false;
      return { kind: 'generated', written: await opened().generate(request.request, tell, () => isStopped) };
    case 'likeliest':
      return { kind: 'listed', likeliest: opened().likeliest(request.written) };
    case 'measure':
      return { kind: 'measured', times: await measureTimes(withWeights(request.job)) };
    case 'computeFeatures':
      return { kind: 'featuresComputed', features: await frozenFeatures(withWeights(request.subject), tell) };
    case 'testRange':
      return { kind: 'rangeTested', result: await runRangeTest(withWeights(request.subject), tell) };
  }
}

function send(message: FromInference): void {
  process.send?.(message);
}

// Ctrl-C reaches every process of a terminal; this one ends when whoever asks it does.
process.on('SIGINT', () => undefined);
process.on('disconnect', () => process.exit(0));
process.on('message', (message: ToInference) => {
  if (message.kind === 'weight') {
    weights.set(message.name, asReceived(message.tensor));
    return;
  }
  if (message.kind === 'stop') {
    isStopped = true;
    return;
  }
  const { number, request } = message;
  answer(request, (notice) => send({ number, kind: 'notice', notice })).then(
    (reply) => send({ number, kind: 'reply', reply }),
    (thrown: unknown) => {
      const { code, message } = toThawError(thrown);
      send({ number, kind: 'failed', code, message });
    },
  );
});
