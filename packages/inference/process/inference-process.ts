// Starts an inference process and sends it requests. TensorFlow's stderr output is captured, and shown only if the
// process exits unexpectedly. A process that hangs is killed, and its requests fail.

import { type ChildProcess, fork, type StdioOptions } from 'node:child_process';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { withoutSourceSecrets } from '@thaw/common/environment/without-source-secrets.ts';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { awaitExit } from '@thaw/common/system/await-exit.ts';
import { trainerMemory } from '@thaw/common/system/glibc-memory.ts';
import { watchOomKills } from '@thaw/common/system/oom-kills.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import type { GeneratedAnswer, TopLogprobs } from '@thaw/engine/text-generation/top-logprobs.ts';
import { unkillableError, watchChild } from '@thaw/engine/watchdog/watch-child.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { MeasuredTimes } from '@thaw/schedule/scale-estimate.ts';
import { backwardLayersOf, candidateModes } from '@thaw/training/compile-check/choose-mode.ts';
import { fileLender, type Lending } from './borrowed-files.ts';
import type { TimedJob } from './measure-times.ts';
import type {
  DescribedEngine,
  Embedded,
  EmbeddingModel,
  FeatureSubject,
  FromInference,
  FrozenFeatures,
  GeneratedText,
  InferenceModel,
  LabeledSamples,
  LeaseRequest,
  Notice,
  Prediction,
  RangeResult,
  RangeSubject,
  Reply,
  Request,
  SampleInput,
  TextRequest,
  ToInference,
} from './messages.ts';
import { type ProcessWarning, printWarning } from './process-warnings.ts';
import { asSent, descriptorsOf } from './sent-weights.ts';

const stderrCharactersMax = 4000;
const linesShown = 3;
const hangRemedy = 'look for Xid errors in `dmesg`, reset or replace the GPU, and run the command again';

/** Requests may overlap: while one is computed, the samples of the next are read. */
export interface Inference {
  readonly engineClass: EngineClass;
  /** Rejects with the reason if the process hangs or exits unexpectedly. */
  readonly ended: Promise<never>;
  /**
   * Returns predictions in order. `isLowLatency` is faster for a few samples, but changes floating-point rounding.
   * `notify` receives the progress of long samples.
   */
  predict(
    samples: readonly SampleInput[],
    isLowLatency?: boolean,
    notify?: (notice: Notice) => void,
  ): Promise<readonly Prediction[]>;
  /** Warms up the low-latency mode. Returns the preferred batch size. */
  prepare(): Promise<number>;
  /** Returns the top log probabilities at each position of a given answer. */
  likeliest(written: GeneratedAnswer): Promise<readonly TopLogprobs[]>;
  evaluate(samples: LabeledSamples, notify: (notice: Notice) => void): Promise<Evaluated__Output>;
  /** Generates text with a language model. `notify` receives the streamed text, and `signal` stops generation early. */
  generate(request: TextRequest, notify: (notice: Notice) => void, signal?: AbortSignal): Promise<GeneratedText>;
}

/**
 * Opens a model for `work`, and always terminates the process afterward. Rethrows the process's errors. `abortSignal`
 * terminates it immediately, even while the model is loading.
 */
export function withInference<T>(
  { weights, lend, ...model }: InferenceModel & Lending,
  env: NodeJS.ProcessEnv,
  work: (inference: Inference) => Promise<T>,
  abortSignal?: AbortSignal,
): Promise<T> {
  const use = async ({ call, stop, ended }: ProcessClient): Promise<T> => {
    const { engineClass } = await call({ kind: 'open', model }, 'opened');
    return work({
      engineClass,
      ended,
      predict: async (samples, isLowLatency = false, notify = () => undefined) =>
        (await call({ kind: 'predict', samples, isSoon: isLowLatency }, 'predicted', notify)).predictions,
      prepare: async () => (await call({ kind: 'prepare' }, 'prepared')).samplesAtOnce,
      likeliest: async (written) => (await call({ kind: 'likeliest', written }, 'listed')).likeliest,
      evaluate: async (samples, notify) => (await call({ kind: 'evaluate', samples }, 'evaluated', notify)).evaluated,
      async generate(request, notify, signal) {
        signal?.addEventListener('abort', stop);
        const { written } = await call({ kind: 'generate', request }, 'generated', notify).finally(() =>
          signal?.removeEventListener('abort', stop),
        );
        return written;
      },
    });
  };
  return withProcess({ env, weights, abortSignal, lend }, use);
}

/** Returns the samples' embeddings in order. Calls may overlap. */
export type Embed = (samples: readonly SampleInput[]) => Promise<readonly Embedded[]>;

/** Opens a model for embeddings, as withInference() does for predictions. */
export function withEmbedder<T>(
  { weights, lend, ...model }: EmbeddingModel & Lending,
  env: NodeJS.ProcessEnv,
  work: (embed: Embed) => Promise<T>,
  abortSignal?: AbortSignal,
): Promise<T> {
  return withProcess({ env, weights, abortSignal, lend }, async ({ call }) => {
    await call({ kind: 'openVectors', model }, 'opened');
    return work(async (samples) => (await call({ kind: 'embed', samples }, 'embedded')).embedded);
  });
}

/** Describes an engine. Throws SetupMissing or EngineUnavailable. */
export function describeEngine(engine: EngineKind, env: NodeJS.ProcessEnv): Promise<DescribedEngine> {
  return withProcess({ env, weights: new Map() }, async ({ call }) => {
    const { description } = await call({ kind: 'describe', engine }, 'described');
    return description;
  });
}

/** Runs a learning-rate range test in a separate, temporary process. Throws the same errors as a trainer. */
export function testRange(
  { weights, ...subject }: RangeSubject,
  env: NodeJS.ProcessEnv,
  notify: (notice: Notice) => void,
): Promise<RangeResult> {
  return withProcess({ env, weights }, async ({ call }) => {
    const { result } = await call({ kind: 'testRange', subject }, 'rangeTested', notify);
    return result;
  });
}

/** Computes frozen features in a separate process, which `abortSignal` aborts. Throws the same errors as a trainer. */
export function computeFeatures(
  { weights, ...subject }: FeatureSubject,
  env: NodeJS.ProcessEnv,
  notify: (notice: Notice) => void,
  abortSignal: AbortSignal,
): Promise<FrozenFeatures> {
  const use = async ({ call }: ProcessClient): Promise<FrozenFeatures> => {
    return (await call({ kind: 'computeFeatures', subject }, 'featuresComputed', notify)).features;
  };
  return withProcess({ env, weights, abortSignal }, use);
}

/** Measures how long a trainer on this machine takes for a job's samples and steps. */
export async function measureJob({ weights, ...job }: TimedJob, env: NodeJS.ProcessEnv): Promise<MeasuredTimes> {
  const measure = (compileMode: CompileMode): Promise<MeasuredTimes> =>
    withProcess({ env, weights }, async ({ call }) => {
      return (await call({ kind: 'measure', job: { ...job, compileMode } }, 'measured')).times;
    });
  const { compile, gpus, engine, products } = job.job.trainers;
  const gpu = compile && gpus > 0 ? (await describeEngine(engine, env)).engineClass.gpu : '';
  const backwardLayers = backwardLayersOf(job.graph, job.job.stages);
  // The job would also fall back from a mode that fails.
  for (const mode of gpu ? candidateModes({ graph: job.graph, products, backwardLayers }, gpu) : []) {
    const times = await measure(mode).catch(() => null);
    if (times) return times;
  }
  return measure('off');
}

interface ProcessClient {
  /** Sends a request and resolves with its reply, which must be of the `expected` kind. */
  call<Kind extends Reply['kind']>(
    request: Request,
    expected: Kind,
    notify?: (notice: Notice) => void,
  ): Promise<Extract<Reply, { readonly kind: Kind }>>;
  readonly ended: Promise<never>;
  /** Stops the current text generation. */
  stop(): void;
}

interface ProcessOptions extends Lending {
  readonly env: NodeJS.ProcessEnv;
  /** The weights that belong to the first request. */
  readonly weights: Weights;
  readonly abortSignal?: AbortSignal | undefined;
}

export async function withProcess<T>(
  { env, weights, abortSignal, lend }: ProcessOptions,
  work: (processClient: ProcessClient) => Promise<T>,
): Promise<T> {
  const descriptors = descriptorsOf(weights);
  const stdio = ['ignore', 'ignore', 'pipe', 'ipc', ...descriptors, 'pipe'] satisfies StdioOptions;
  const activityDescriptor = stdio.length - 1;
  const child = fork(programFile('inference'), {
    env: { ...trainerMemory, ...withoutSourceSecrets(env), THAW_ACTIVITY_DESCRIPTOR: String(activityDescriptor) },
    serialization: 'advanced',
    stdio,
  });
  const closed = new Promise<void>((resolve) => child.once('close', () => resolve()));
  let exited: Promise<boolean> | undefined;
  const kill = (): Promise<boolean> => {
    child.kill('SIGKILL'); // it holds nothing that would be lost
    exited ??= awaitExit(child, closed);
    return exited;
  };
  const givenUp = new AbortController();
  let hang: string | undefined;
  const stopWatching = watchChild(child, activityDescriptor, (found) => {
    hang = `the inference process hung: ${found}`;
    givenUp.abort(new ThawError('EngineUnavailable', `${hang}; ${hangRemedy}`));
  });
  // Pending requests fail when the process exits, which it may never do.
  const abort = async (): Promise<void> => {
    if (!(await kill())) givenUp.abort(unkillableError('EngineUnavailable', child, hang));
  };
  abortSignal?.addEventListener('abort', abort);
  const use = async (): Promise<T> => {
    const client = processClient(child, { lend }, givenUp.signal);
    for (const [name, tensor] of weights) {
      const message: ToInference = { kind: 'weight', name, tensor: asSent(tensor, descriptors) };
      await Promise.race([new Promise((resolve) => child.send(message, resolve)), client.ended]);
    }
    return work(client);
  };
  const [outcome] = await Promise.allSettled([use()]);
  stopWatching();
  abortSignal?.removeEventListener('abort', abort);
  const hasExited = await kill();
  // Finished work is valid, even if its process stays behind.
  if (outcome.status === 'fulfilled') return outcome.value;
  throw hang && !hasExited ? unkillableError('EngineUnavailable', child, hang) : outcome.reason;
}

function processClient(child: ChildProcess, lending: Lending, givenUp: AbortSignal): ProcessClient {
  const memoryWasShort = watchOomKills();
  const pending = new Map<number, PendingRequest>();
  let number = 0;
  let stderr = '';
  let exit: ThawError | undefined;
  const handleLease = fileLender(lending, (reply) => child.send(reply, () => undefined));
  child.on('message', (message: FromInference | ProcessWarning | LeaseRequest) => {
    if (message.kind === 'borrow' || message.kind === 'release') return handleLease(message);
    if (message.kind === 'warning') return printWarning(message);
    const one = pending.get(message.number);
    if (message.kind === 'notice') return one?.notify?.(message.notice);
    pending.delete(message.number);
    if (message.kind === 'reply') return one?.resolve(message.reply);
    return one?.reject(new ThawError(errorCodeOf(message.code), message.message));
  });
  const replyTo = (request: Request, notify: PendingRequest['notify']): Promise<Reply> =>
    new Promise((resolve, reject) => {
      if (exit) return reject(exit);
      number += 1;
      pending.set(number, { resolve, reject, notify });
      // Sending fails only if the process has exited, which `ended` reports.
      child.send({ kind: 'request', number, request } satisfies ToInference, () => undefined);
    });
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-stderrCharactersMax);
  });
  const ended = new Promise<never>((_resolve, reject) => {
    child.once('error', (cause) =>
      reject(new ThawError('EngineUnavailable', `cannot start the inference process: ${cause.message}`, { cause })),
    );
    givenUp.addEventListener('abort', () => reject(givenUp.reason));
    child.once('close', (code, signal) => reject(exitError({ code, signal, stderr, memoryWasShort })));
  });
  // Racing each reply against `ended` would keep all replies in memory until the process exits.
  ended.catch((error: ThawError) => {
    exit = error;
    for (const { reject } of pending.values()) reject(error);
  });
  return {
    ended,
    stop: () => void child.send({ kind: 'stop' } satisfies ToInference, () => undefined),
    async call(request, expected, notify) {
      const reply = await replyTo(request, notify);
      invariant(reply.kind === expected, `unexpected reply ${reply.kind} to request ${request.kind}`);
      return reply as Extract<Reply, { readonly kind: typeof expected }>;
    },
  };
}

/** A request that is waiting for its reply. */
interface PendingRequest {
  resolve(reply: Reply): void;
  reject(error: ThawError): void;
  readonly notify: ((notice: Notice) => void) | undefined;
}

interface ProcessExit {
  readonly code: number | null;
  readonly signal: string | null;
  readonly stderr: string;
  /** Describes the evidence for an out-of-memory kill, or returns null if there is none. */
  readonly memoryWasShort: () => string | null;
}

function exitError({ code, signal, stderr, memoryWasShort }: ProcessExit): ThawError {
  const lines = stderr.trim().split('\n').slice(-linesShown).join(' / ');
  if (signal === 'SIGKILL') {
    const why = memoryWasShort() ?? 'it probably ran out of memory';
    return new ThawError('OutOfMemory', `the inference process was killed by SIGKILL: ${why}; give it more memory`);
  }
  const how = signal === null ? `exited with code ${code}` : `was killed by ${signal}`;
  const why = signal === 'SIGILL' ? ' (this CPU lacks instructions that the TensorFlow library needs)' : '';
  return new ThawError('EngineUnavailable', `the inference process ${how}${why}${lines ? `: ${lines}` : ''}`);
}
