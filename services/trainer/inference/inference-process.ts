// Starts an inference process and sends it requests. TensorFlow's stderr output is captured, and shown only if the
// process exits unexpectedly.

import { type ChildProcess, fork } from 'node:child_process';
import { withoutSourceSecrets } from '@thaw/common/environment/without-source-secrets.ts';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EngineKind } from '@thaw/common/job/resolved-job.ts';
import type { Weights } from '@thaw/common/model/graph.ts';
import type { MeasuredTimes } from '@thaw/common/schedule/scale-estimate.ts';
import { trainerMemory } from '@thaw/common/system/glibc-memory.ts';
import { watchMemoryKills } from '@thaw/common/system/memory-kills.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EngineClass } from '../engine/engine.ts';
import type { Likeliest, WrittenAnswer } from '../generation/likeliest-tokens.ts';
import type { TimedJob } from './measure-times.ts';
import type {
  DescribedEngine,
  Embedded,
  FeatureSubject,
  FromInference,
  FrozenFeatures,
  InferenceModel,
  LabelledSamples,
  Notice,
  PlacedSample,
  Prediction,
  RangeResult,
  RangeSubject,
  Reply,
  Request,
  TextRequest,
  ToInference,
  VectorModel,
  WrittenText,
} from './messages.ts';
import { type ProcessWarning, sayWarning } from './process-warnings.ts';
import { asSent, descriptorsOf } from './sent-weights.ts';

const stderrCharactersMax = 4000;
const linesShown = 3;

/** Requests may overlap: while one is computed, the samples of the next are read. */
export interface Inference {
  readonly engineClass: EngineClass;
  /** Rejects with the reason if the process exits unexpectedly. */
  readonly ended: Promise<never>;
  /**
   * `isSoon` lowers the latency for few samples, but changes the last digits. `tell` receives the progress of long
   * samples.
   */
  predict(
    samples: readonly PlacedSample[],
    isSoon?: boolean,
    tell?: (notice: Notice) => void,
  ): Promise<readonly Prediction[]>;
  /** Warms up the low-latency mode. Returns the preferred batch size. */
  prepare(): Promise<number>;
  /** Returns the top log probabilities at each position of a given answer. */
  likeliest(written: WrittenAnswer): Promise<readonly Likeliest[]>;
  evaluate(samples: LabelledSamples, tell: (notice: Notice) => void): Promise<Evaluated__Output>;
  /** Generates text with a language model. `tell` receives the streamed text, and `signal` stops generation early. */
  generate(request: TextRequest, tell: (notice: Notice) => void, signal?: AbortSignal): Promise<WrittenText>;
}

export interface EngineDescription extends DescribedEngine {
  /** Whether the engine uses oneDNN, according to TensorFlow's startup log. */
  readonly oneDnn: boolean;
}

/**
 * Opens a model for `work`, and always terminates the process afterward. Rethrows the process's errors. `ending`
 * terminates it immediately, even while the model is loading.
 */
export function withInference<T>(
  { weights, ...model }: InferenceModel,
  env: NodeJS.ProcessEnv,
  work: (inference: Inference) => Promise<T>,
  ending?: AbortSignal,
): Promise<T> {
  const use = async ({ ask, stop, ended }: Asker): Promise<T> => {
    const { engineClass } = await ask({ kind: 'open', model }, 'opened');
    return work({
      ...{ engineClass, ended },
      predict: async (samples, isSoon = false, tell = () => undefined) =>
        (await ask({ kind: 'predict', samples, isSoon }, 'predicted', tell)).predictions,
      prepare: async () => (await ask({ kind: 'prepare' }, 'prepared')).samplesAtOnce,
      likeliest: async (written) => (await ask({ kind: 'likeliest', written }, 'listed')).likeliest,
      evaluate: async (samples, tell) => (await ask({ kind: 'evaluate', samples }, 'evaluated', tell)).evaluated,
      async generate(request, tell, signal) {
        signal?.addEventListener('abort', stop);
        const { written } = await ask({ kind: 'generate', request }, 'generated', tell).finally(() =>
          signal?.removeEventListener('abort', stop),
        );
        return written;
      },
    });
  };
  return withProcess({ env, weights, ending }, use);
}

/** Returns the samples' embeddings in order. Calls may overlap. */
export type Embed = (samples: readonly PlacedSample[]) => Promise<readonly Embedded[]>;

/** Opens a model for embeddings, as withInference() does for predictions. */
export function withVectors<T>(
  { weights, ...model }: VectorModel,
  env: NodeJS.ProcessEnv,
  work: (embed: Embed) => Promise<T>,
  ending?: AbortSignal,
): Promise<T> {
  return withProcess({ env, weights, ending }, async ({ ask }) => {
    await ask({ kind: 'openVectors', model }, 'opened');
    return work(async (samples) => (await ask({ kind: 'embed', samples }, 'embedded')).embedded);
  });
}

/** Describes an engine. Throws SetupMissing or EngineUnavailable. */
export function describeEngine(engine: EngineKind, env: NodeJS.ProcessEnv): Promise<EngineDescription> {
  return withProcess({ env, weights: new Map() }, async ({ ask, stderr }) => {
    const { description } = await ask({ kind: 'describe', engine }, 'described');
    return { ...description, oneDnn: /oneDNN custom operations are on/.test(stderr()) };
  });
}

/** Runs a learning-rate range test in a separate, temporary process. Throws the same errors as a trainer. */
export function testRange(
  { weights, ...subject }: RangeSubject,
  env: NodeJS.ProcessEnv,
  tell: (notice: Notice) => void,
): Promise<RangeResult> {
  return withProcess({ env, weights }, async ({ ask }) => {
    const { result } = await ask({ kind: 'testRange', subject }, 'rangeTested', tell);
    return result;
  });
}

/** Computes frozen features in a separate process, which `ending` aborts. Throws the same errors as a trainer. */
export function computeFeatures(
  { weights, ...subject }: FeatureSubject,
  env: NodeJS.ProcessEnv,
  tell: (notice: Notice) => void,
  ending: AbortSignal,
): Promise<FrozenFeatures> {
  const use = async ({ ask }: Asker): Promise<FrozenFeatures> => {
    return (await ask({ kind: 'computeFeatures', subject }, 'featuresComputed', tell)).features;
  };
  return withProcess({ env, weights, ending }, use);
}

/** Measures how long a trainer on this machine takes for a job's samples and steps. */
export function measureJob({ weights, ...job }: TimedJob, env: NodeJS.ProcessEnv): Promise<MeasuredTimes> {
  return withProcess({ env, weights }, async ({ ask }) => {
    return (await ask({ kind: 'measure', job }, 'measured')).times;
  });
}

interface Asker {
  ask<Kind extends Reply['kind']>(
    request: Request,
    expected: Kind,
    tell?: (notice: Notice) => void,
  ): Promise<Extract<Reply, { readonly kind: Kind }>>;
  readonly ended: Promise<never>;
  /** Stops the current text generation. */
  stop(): void;
  stderr(): string;
}

interface ProcessOptions {
  readonly env: NodeJS.ProcessEnv;
  /** The weights that belong to the first request. */
  readonly weights: Weights;
  readonly ending?: AbortSignal | undefined;
}

async function withProcess<T>(
  { env, weights, ending }: ProcessOptions,
  work: (asker: Asker) => Promise<T>,
): Promise<T> {
  const descriptors = descriptorsOf(weights);
  const child = fork(programFile('inference'), {
    env: { ...trainerMemory, ...withoutSourceSecrets(env) },
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc', ...descriptors],
  });
  const closed = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const kill = (): void => void child.kill('SIGKILL'); // it holds nothing that would be lost
  ending?.addEventListener('abort', kill);
  try {
    const asking = asker(child);
    for (const [name, tensor] of weights) {
      const message: ToInference = { kind: 'weight', name, tensor: asSent(tensor, descriptors) };
      await Promise.race([new Promise((resolve) => child.send(message, resolve)), asking.ended]);
    }
    return await work(asking);
  } finally {
    ending?.removeEventListener('abort', kill);
    kill();
    await closed;
  }
}

function asker(child: ChildProcess): Asker {
  const memoryWasShort = watchMemoryKills();
  const asked = new Map<number, Asked>();
  let number = 0;
  let stderr = '';
  child.on('message', (message: FromInference | ProcessWarning) => {
    if (message.kind === 'warning') return sayWarning(message);
    const one = asked.get(message.number);
    if (message.kind === 'notice') return one?.tell?.(message.notice);
    asked.delete(message.number);
    if (message.kind === 'reply') return one?.resolve(message.reply);
    return one?.reject(new ThawError(errorCodeOf(message.code), message.message));
  });
  const replyTo = (request: Request, tell: Asked['tell']): Promise<Reply> =>
    new Promise((resolve, reject) => {
      number += 1;
      asked.set(number, { resolve, reject, tell });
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
    child.once('close', (code, signal) => reject(endOf({ code, signal, stderr, memoryWasShort })));
  });
  ended.catch(() => undefined);
  return {
    ended,
    stderr: () => stderr,
    stop: () => void child.send({ kind: 'stop' } satisfies ToInference, () => undefined),
    async ask(request, expected, tell) {
      const reply = await Promise.race([replyTo(request, tell), ended]);
      invariant(reply.kind === expected, `unexpected reply ${reply.kind} to request ${request.kind}`);
      return reply as Extract<Reply, { readonly kind: typeof expected }>;
    },
  };
}

/** A request that is waiting for its reply. */
interface Asked {
  resolve(reply: Reply): void;
  reject(error: ThawError): void;
  readonly tell: ((notice: Notice) => void) | undefined;
}

interface End {
  readonly code: number | null;
  readonly signal: string | null;
  readonly stderr: string;
  readonly memoryWasShort: () => string | null;
}

function endOf({ code, signal, stderr, memoryWasShort }: End): ThawError {
  const lines = stderr.trim().split('\n').slice(-linesShown).join(' / ');
  if (signal === 'SIGKILL') {
    const why = memoryWasShort() ?? 'it probably ran out of memory';
    return new ThawError('OutOfMemory', `the inference process was killed by SIGKILL: ${why}; give it more memory`);
  }
  const how = signal === null ? `exited with code ${code}` : `was killed by ${signal}`;
  const why = signal === 'SIGILL' ? ' (this CPU lacks instructions that the TensorFlow library needs)' : '';
  return new ThawError('EngineUnavailable', `the inference process ${how}${why}${lines ? `: ${lines}` : ''}`);
}
