// Request queue for one model, served by a pool of worker processes. If a worker dies, for example because an image
// exhausts its memory, its requests fail and it is replaced.

import { setTimeout as delay, setImmediate as turn } from 'node:timers/promises';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { modelProcesses, threadsOf } from '../model/model-processes.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { inputPreprocessing } from '../prediction/model-inputs.ts';
import { type Inference, withInference } from '../process/inference-process.ts';

export interface ModelQueueOptions {
  readonly result: TrainedModel;
  readonly engine: EngineKind;
  /** 1 if the workers share a GPU; default 0. */
  readonly gpus?: number;
  readonly env: NodeJS.ProcessEnv;
  /** Number of worker processes. The default is 1 on a GPU, and otherwise depends on CPU cores and memory. */
  readonly processes?: number | undefined;
  /** Called when a worker exits unexpectedly. */
  readonly onLost: (error: ThawError) => void;
}

/** A queued request with the functions that settle its promise. */
export interface PendingRequest<Request, Reply> {
  readonly request: Request;
  resolve(reply: Reply): void;
  reject(error: ThawError): void;
}

export interface ModelQueue<Request, Reply> {
  /** Throws if the worker dies, and Cancelled once the queue is closed. */
  submit(request: Request): Promise<Reply>;
  /** Why the model is unavailable, or null if it is healthy. */
  unhealthy(): string | null;
  /** Finishes the pending requests, then stops the workers. */
  close(): Promise<void>;
}

export interface ModelWork<Request, Reply> {
  /** Concurrent `answer` calls per worker: one call loads its samples while another computes. */
  readonly atOnce: number;
  /** Runs the model once, because the first call takes seconds longer. */
  warmUp(inference: Inference): Promise<unknown>;
  /**
   * Removes some pending requests from the queue and processes them. `processes` is the number of workers sharing the
   * queue.
   */
  serve(waiting: PendingRequest<Request, Reply>[], inference: Inference, processes: number): Promise<void>;
}

interface QueueState<Request, Reply> {
  readonly waiting: PendingRequest<Request, Reply>[];
  /** Aborted after the last response. Stops all workers, including those still loading the model. */
  readonly ending: AbortController;
  /** Number of workers that have loaded the model. */
  open: number;
  /** Why the most recently lost worker exited. */
  lost: string;
  readonly idle: Idle[];
}

/** A free request slot of a worker. */
interface Idle {
  /** The worker's index. */
  readonly worker: number;
  readonly wake: () => void;
}

/** Delay before restarting a worker. */
const restartMilliseconds = 1000;

/** Resolves once the model is loaded. Throws if loading fails. */
export async function openModelQueue<Request, Reply>(
  options: ModelQueueOptions,
  work: ModelWork<Request, Reply>,
): Promise<ModelQueue<Request, Reply>> {
  const state: QueueState<Request, Reply> = {
    waiting: [],
    ending: new AbortController(),
    open: 0,
    lost: '',
    idle: [],
  };
  const workers: Promise<void>[] = [];
  const start = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = workers.length;
      workers.push(superviseWorker(state, work, { ...options, worker, onOpen: resolve, onUnopened: reject }));
    });
  await start();
  const { result, gpus, processes = gpus ? 1 : modelProcesses(result), onLost } = options;
  const startOthers = async (): Promise<void> => {
    while (workers.length < processes && !state.ending.signal.aborted) {
      start().catch(onLost); // if not all workers fit, the rest serve the requests
      await turn(); // yield to requests and shutdown, because sending a large model is slow
    }
  };
  void startOthers();
  const inFlight = new Set<Promise<Reply>>();
  let isClosed = false;
  return {
    async submit(request) {
      if (isClosed) throw new ThawError('Cancelled', 'the server is shutting down');
      const reply = new Promise<Reply>((resolve, reject) => state.waiting.push({ request, resolve, reject }));
      inFlight.add(reply);
      wakeOne(state.idle);
      return reply.finally(() => inFlight.delete(reply));
    },
    unhealthy: () => (state.open > 0 ? null : state.lost),
    async close() {
      isClosed = true;
      await Promise.allSettled(inFlight);
      state.ending.abort();
      await Promise.all(workers);
    },
  };
}

/** Wakes the least busy worker. Ties go to the lowest index. */
function wakeOne(idle: Idle[]): void {
  const freeSlotsOf = (worker: number): number => idle.filter((one) => one.worker === worker).length;
  const [next] = idle.toSorted(({ worker: a }, { worker: b }) => freeSlotsOf(b) - freeSlotsOf(a) || a - b);
  if (!next) return;
  idle.splice(idle.indexOf(next), 1);
  next.wake();
}

interface WorkerOptions extends ModelQueueOptions {
  readonly worker: number;
  /** Called whenever the worker has loaded and warmed up the model. */
  readonly onOpen: () => void;
  /** Called if the worker's first attempt to load the model fails. */
  readonly onUnopened: (error: ThawError) => void;
}

/** Keeps one worker running until the queue closes. Gives up if the model fails to load the first time. */
async function superviseWorker<Request, Reply>(
  state: QueueState<Request, Reply>,
  work: ModelWork<Request, Reply>,
  { worker, onOpen, onUnopened, ...options }: WorkerOptions,
): Promise<void> {
  const { engine, gpus = 0, env } = options;
  const threads = gpus > 0 ? 1 : threadsOf(worker, engine, options.result);
  const model = { ...options.result, preprocessing: inputPreprocessing(options.result), engine, gpus, threads };
  const { signal } = state.ending;
  let wasOpen = false;
  while (!signal.aborted) {
    let isOpen = false;
    const serve = async (inference: Inference): Promise<void> => {
      await work.warmUp(inference);
      isOpen = true;
      wasOpen = true;
      state.open += 1;
      onOpen();
      await Promise.all(Array.from({ length: work.atOnce }, () => serveRequests(state, work, { worker, inference })));
    };
    try {
      await withInference(model, env, serve, signal);
    } catch (thrown) {
      if (signal.aborted) return;
      const error = toThawError(thrown);
      if (isOpen) state.open -= 1;
      state.lost = error.message;
      // Other workers serve the pending requests, unless no worker can load the model.
      if (!isOpen && state.open === 0) for (const { reject } of state.waiting.splice(0)) reject(error);
      if (!wasOpen) return onUnopened(error);
      options.onLost(error);
      await delay(restartMilliseconds, undefined, { signal }).catch(() => undefined);
    }
  }
}

interface LoadedWorker {
  readonly worker: number;
  readonly inference: Inference;
}

/** Throws when the worker process dies. */
async function serveRequests<Request, Reply>(
  state: QueueState<Request, Reply>,
  { serve: reply }: ModelWork<Request, Reply>,
  { worker, inference }: LoadedWorker,
): Promise<never> {
  for (;;) {
    if (state.waiting.length > 0) await reply(state.waiting, inference, state.open);
    else await waitForRequest(state.idle, { worker, inference });
  }
}

/** Throws if the worker process dies while idle. */
async function waitForRequest(idle: Idle[], { worker, inference }: LoadedWorker): Promise<void> {
  let slot: Idle = { worker, wake: () => undefined };
  const requested = new Promise<void>((wake) => {
    slot = { worker, wake };
    idle.push(slot);
  });
  await Promise.race([requested, inference.ended]).finally(() => {
    const at = idle.indexOf(slot);
    if (at >= 0) idle.splice(at, 1);
  });
}

/** Whether the error means that the worker process died and must be replaced. */
export function isWorkerLost({ code }: ThawError): boolean {
  return code === 'OutOfMemory' || code === 'EngineUnavailable';
}
