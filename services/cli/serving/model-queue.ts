// One model and everybody who waits for it. The model runs in processes of its own; one that ends, as by a picture that took all
// memory, fails those it was working for, and another one takes its place.

import { setTimeout as delay, setImmediate as turn } from 'node:timers/promises';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { EngineKind } from '@thaw/common/job/resolved-job.ts';
import { type Inference, withInference } from '@thaw/trainer/inference/inference-process.ts';
import { askedSettings } from '../inference/asked-rows.ts';
import type { Result } from '../inference/open-result.ts';
import { modelProcesses, threadsOf } from '../processes/model-processes.ts';

export interface ModelQueueOptions {
  readonly result: Result;
  readonly engine: EngineKind;
  readonly env: NodeJS.ProcessEnv;
  /** How many processes hold the model; by default as many as there are processors and memory for. */
  readonly processes?: number | undefined;
  /** Told when the model's process has ended by itself. */
  readonly onLost: (error: ThawError) => void;
}

/** Somebody who waits, with what was asked. */
export interface Waiting<Request, Answer> {
  readonly request: Request;
  resolve(answer: Answer): void;
  reject(error: ThawError): void;
}

export interface ModelQueue<Request, Answer> {
  /** Throws what ended the model's process, and Cancelled once the queue is closed. */
  ask(request: Request): Promise<Answer>;
  /** Why nobody is answered now, in words; null as long as the model works. */
  unhealthy(): string | null;
  /** Answers who waits, then ends. */
  close(): Promise<void>;
}

export interface ModelWork<Request, Answer> {
  /** How often `answer` runs at the same time in a process: samples of one call are read while those of another are computed. */
  readonly atOnce: number;
  /** Computes something once, because a first time takes seconds longer. */
  warmUp(inference: Inference): Promise<unknown>;
  /** Takes some who wait out of the list, and answers them. `processes`: how many share those who wait. */
  answer(waiting: Waiting<Request, Answer>[], inference: Inference, processes: number): Promise<void>;
}

interface Line<Request, Answer> {
  readonly waiting: Waiting<Request, Answer>[];
  /** Aborted once everybody was answered: ends the processes, also those that still open the model. */
  readonly ending: AbortController;
  /** Processes whose model is open. */
  open: number;
  /** Why the last process has ended. */
  lost: string;
  readonly idle: Idle[];
}

/** A process that can take one more request; once for each that it can take. */
interface Idle {
  /** The process' place among all of them. */
  readonly place: number;
  readonly wake: () => void;
}

/** Between the end of a process and the next one. */
const restartMilliseconds = 1000;

/** Resolves once the model is open. Throws what keeps it from opening. */
export async function openModelQueue<Request, Answer>(
  options: ModelQueueOptions,
  work: ModelWork<Request, Answer>,
): Promise<ModelQueue<Request, Answer>> {
  const line: Line<Request, Answer> = { waiting: [], ending: new AbortController(), open: 0, lost: '', idle: [] };
  const keeping: Promise<void>[] = [];
  const start = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const place = keeping.length;
      keeping.push(keepAnswering(line, work, { ...options, place, onOpen: resolve, onUnopened: reject }));
    });
  await start();
  const { result, processes = modelProcesses(result), onLost } = options;
  const startOthers = async (): Promise<void> => {
    while (keeping.length < processes && !line.ending.signal.aborted) {
      start().catch(onLost); // where there is no room for all of them, the others answer
      await turn(); // a large model takes a while to be sent, and somebody may ask for an answer or for the end
    }
  };
  void startOthers();
  const asked = new Set<Promise<Answer>>();
  let isClosed = false;
  return {
    async ask(request) {
      if (isClosed) throw new ThawError('Cancelled', 'the server was asked to end');
      const answer = new Promise<Answer>((resolve, reject) => line.waiting.push({ request, resolve, reject }));
      asked.add(answer);
      wakeOne(line.idle);
      return answer.finally(() => asked.delete(answer));
    },
    unhealthy: () => (line.open > 0 ? null : line.lost),
    async close() {
      isClosed = true;
      await Promise.allSettled(asked);
      line.ending.abort();
      await Promise.all(keeping);
    },
  };
}

/** Wakes the process that has least to do, and of several the first. */
function wakeOne(idle: Idle[]): void {
  const canTake = (place: number): number => idle.filter((one) => one.place === place).length;
  const [next] = idle.toSorted(({ place: a }, { place: b }) => canTake(b) - canTake(a) || a - b);
  if (!next) return;
  idle.splice(idle.indexOf(next), 1);
  next.wake();
}

interface Keeping extends ModelQueueOptions {
  readonly place: number;
  readonly onOpen: () => void;
  readonly onUnopened: (error: ThawError) => void;
}

/** Keeps a process with the model until the queue ends, or the first one does not open. */
async function keepAnswering<Request, Answer>(
  line: Line<Request, Answer>,
  work: ModelWork<Request, Answer>,
  { place, onOpen, onUnopened, ...options }: Keeping,
): Promise<void> {
  const { engine, env } = options;
  const threads = threadsOf(place, engine, options.result);
  const model = { ...options.result, preprocessing: askedSettings(options.result), engine, threads };
  const { signal } = line.ending;
  let wasOpen = false;
  while (!signal.aborted) {
    let isOpen = false;
    const serve = async (inference: Inference): Promise<void> => {
      await work.warmUp(inference);
      isOpen = true;
      wasOpen = true;
      line.open += 1;
      onOpen();
      await Promise.all(Array.from({ length: work.atOnce }, () => answerWhileOpen(line, work, { place, inference })));
    };
    try {
      await withInference(model, env, serve, signal);
    } catch (thrown) {
      if (signal.aborted) return;
      const error = toThawError(thrown);
      if (isOpen) line.open -= 1;
      line.lost = error.message;
      // Whoever waits is answered by another process, unless processes no longer open.
      if (!isOpen && line.open === 0) for (const { reject } of line.waiting.splice(0)) reject(error);
      if (!wasOpen) return onUnopened(error);
      options.onLost(error);
      await delay(restartMilliseconds, undefined, { signal }).catch(() => undefined);
    }
  }
}

interface Open {
  readonly place: number;
  readonly inference: Inference;
}

/** Throws what has ended the model's process. */
async function answerWhileOpen<Request, Answer>(
  line: Line<Request, Answer>,
  { answer }: ModelWork<Request, Answer>,
  { place, inference }: Open,
): Promise<never> {
  for (;;) {
    if (line.waiting.length > 0) await answer(line.waiting, inference, line.open);
    else await untilAsked(line.idle, { place, inference });
  }
}

/** Throws what has ended the model's process meanwhile. */
async function untilAsked(idle: Idle[], { place, inference }: Open): Promise<void> {
  let own: Idle = { place, wake: () => undefined };
  const asked = new Promise<void>((wake) => {
    own = { place, wake };
    idle.push(own);
  });
  await Promise.race([asked, inference.ended]).finally(() => {
    const at = idle.indexOf(own);
    if (at >= 0) idle.splice(at, 1);
  });
}

/** Whether the error says that the model's process is gone, so that another one has to take its place. */
export function isEndOfProcess({ code }: ThawError): boolean {
  return code === 'OutOfMemory' || code === 'EngineUnavailable';
}
