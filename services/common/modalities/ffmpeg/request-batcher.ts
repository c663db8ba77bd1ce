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

interface PendingRequest<Request, Result> {
  readonly request: Request;
  readonly resolve: (result: Result | null) => void;
}

export class RequestBatcher<Request, Result> {
  readonly #shells: DecodingShells;
  readonly #work: Work<Request, Result>;
  readonly #waiting: PendingRequest<Request, Result>[] = [];
  #isGathering = false;
  #runs = 0;

  constructor(shells: DecodingShells, work: Work<Request, Result>) {
    this.#shells = shells;
    this.#work = work;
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
        const share = Math.ceil(this.#waiting.length / this.#shells.atOnce);
        batch = this.#waiting.splice(0, Math.min(share, videosMax));
        const requests = batch.map(({ request }) => request);
        return requests.length === 0 ? Promise.resolve([]) : this.#work(shell, requests);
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
