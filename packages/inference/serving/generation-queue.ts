// Queue of text generation requests. Each worker handles one at a time, because it has a single KV cache.

import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { GeneratedText, TextRequest } from '../process/messages.ts';
import { tooBusy } from './http-responses.ts';
import { isWorkerLost, type ModelQueueOptions, openModelQueue } from './model-queue.ts';

export interface GenerationQueue {
  /** Generates text. Throws if the worker dies, and Cancelled if the queue is closed or the client disconnects. */
  write(request: TextRequest, listener: Listener): Promise<GeneratedText>;
  /** Number of requests queued or in progress. */
  waiting(): number;
  /** Why the model is unavailable, or null if it is healthy. */
  unhealthy(): string | null;
  close(): Promise<void>;
}

export interface Listener {
  /** Called with each generated chunk. */
  onText(text: string): void;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
}

/** Maximum queue length. A long generation takes about a minute. */
const waitingMax = 64;

/** Throws TooBusy if the queue is full. */
export function requireCapacity(queue: GenerationQueue): void {
  if (queue.waiting() >= waitingMax) throw tooBusy();
}

/** Resolves once the model is loaded. Throws if loading fails. */
export async function openGenerationQueue(options: ModelQueueOptions): Promise<GenerationQueue> {
  let waiting = 0;
  const queue = await openModelQueue<{ readonly text: TextRequest; readonly listener: Listener }, GeneratedText>(
    options,
    {
      atOnce: 1,
      warmUp: ({ generate }) => generate(warmUpRequest, () => undefined),
      async serve(pending, { generate }) {
        const next = pending.shift();
        if (!next) return;
        const { text, listener } = next.request;
        const { signal } = listener;
        try {
          if (signal.aborted) throw new ThawError('Cancelled', 'the client disconnected');
          const onNotice = (notice: { readonly kind: string; readonly text?: string }): void => {
            if (notice.kind === 'written') listener.onText(notice.text ?? '');
          };
          next.resolve(await generate(text, onNotice, signal));
        } catch (thrown) {
          const error = toThawError(thrown);
          next.reject(error);
          if (isWorkerLost(error)) throw error;
        }
      },
    },
  );
  return {
    async write(text, listener) {
      waiting += 1;
      try {
        return await queue.submit({ text, listener });
      } finally {
        waiting -= 1;
      }
    },
    waiting: () => waiting,
    unhealthy: queue.unhealthy,
    close: queue.close,
  };
}

const warmUpRequest: TextRequest = { text: 'The', tokens: 2, temperature: 0, topP: 1, seed: 0 };
