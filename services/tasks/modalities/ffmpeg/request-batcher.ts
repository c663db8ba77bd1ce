// Batches requests that arrive close together into one ffmpeg run. Starting ffmpeg takes as long as decoding half a
// second of a small video.

import type { DecodingShell } from './decoding-shell.ts';
import type { DecodingShells } from './decoding-shells.ts';
import { videosMax } from './ffmpeg-cli.ts';

/** How long the first request waits for more, in milliseconds. */
const batchDelayMilliseconds = 4;

/** Processes a batch. A null result, or a failure, means that the request must be retried individually. */
type Work<Request, Result> = (
  shell: DecodingShell,
  requests: readonly Request[],
) => Promise<readonly (Result | null)[]>;

/** Chooses at least one of the waiting requests for a run, and leaves work for the other shells. */
type NextBatch<Request> = (waiting: readonly Request[], shells: number) => readonly Request[];

function firstRequests<Request>(waiting: readonly Request[], shells: number): Request[] {
  return waiting.slice(0, Math.min(Math.ceil(waiting.length / shells), videosMax));
}

interface PendingRequest<Request, Result> {
  readonly request: Request;
  readonly resolve: (result: Result | null) => void;
}

export class RequestBatcher<Request, Result> {
  readonly #shells: DecodingShells;
  readonly #work: Work<Request, Result>;
  readonly #nextBatch: NextBatch<Request>;
  readonly #waiting: PendingRequest<Request, Result>[] = [];
  #isGathering = false;
  #runs = 0;

  constructor(shells: DecodingShells, work: Work<Request, Result>, nextBatch: NextBatch<Request> = firstRequests) {
    this.#shells = shells;
    this.#work = work;
    this.#nextBatch = nextBatch;
  }

  /**
   * Queues a request. Returns null if the caller must retry it individually, to diagnose a failure or because no shell
   * started.
   */
  submit(request: Request): Promise<Result | null> {
    return new Promise((resolve) => {
      this.#waiting.push({ request, resolve });
      if (this.#isGathering) return;
      this.#isGathering = true;
      setTimeout(() => {
        this.#isGathering = false;
        this.#start();
      }, batchDelayMilliseconds);
    });
  }

  #start(): void {
    while (this.#runs < Math.min(this.#shells.atOnce, this.#waiting.length)) {
      this.#runs += 1;
      void this.#run();
    }
  }

  async #run(): Promise<void> {
    let batch: PendingRequest<Request, Result>[] = [];
    let results: readonly (Result | null)[] = [];
    try {
      results = await this.#shells.use((shell) => {
        if (this.#waiting.length === 0) return Promise.resolve([]);
        const waiting = this.#waiting.map(({ request }) => request);
        const requests = this.#nextBatch(waiting, this.#shells.atOnce);
        batch = requests.flatMap((request) => {
          const index = this.#waiting.findIndex((pending) => pending.request === request);
          return this.#waiting.splice(index, 1);
        });
        return this.#work(shell, requests);
      });
    } catch {
      // No shell could be started, so release all waiting requests.
      if (batch.length === 0) batch = this.#waiting.splice(0);
    }
    for (const [i, { resolve }] of batch.entries()) resolve(results[i] ?? null);
    this.#runs -= 1;
    this.#start();
  }
}
