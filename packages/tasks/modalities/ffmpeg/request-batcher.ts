// Batches requests that arrive close together into one ffmpeg run. Starting ffmpeg takes as long as decoding half a
// second of a small video.

import { setImmediate as turn } from 'node:timers/promises';
import type { DecodingShell } from './decoding-shell.ts';
import type { DecodingShells } from './decoding-shells.ts';
import { videosMax } from './ffmpeg-cli.ts';

/** A run that could take more requests waits for them, until none has arrived in this time. */
const pauseMilliseconds = 4;
/** Limits that wait, in such pauses. */
const pausesMax = 16;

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
  #submitted = 0;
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
      this.#submitted += 1;
      if (!this.#isGathering) void this.#gather();
    });
  }

  async #gather(): Promise<void> {
    this.#isGathering = true;
    for (let pause = 1; this.#isGathering; pause++) {
      const before = this.#submitted;
      await new Promise((resolve) => setTimeout(resolve, pauseMilliseconds));
      // After a blocked event loop, timers fire before the reads that have finished meanwhile.
      await turn();
      this.#isGathering = this.#submitted > before && pause < pausesMax;
      this.#start();
    }
  }

  #start(): void {
    if (this.#runs === this.#shells.atOnce || this.#dueRequests().length === 0) return;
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
        const requests = this.#dueRequests();
        if (requests.length === 0) return Promise.resolve([]);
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

  /** The requests of the next run; none while that would take all of them, and more are arriving. */
  #dueRequests(): readonly Request[] {
    if (this.#waiting.length === 0) return [];
    const waiting = this.#waiting.map(({ request }) => request);
    const requests = this.#nextBatch(waiting, this.#shells.atOnce);
    return this.#isGathering && requests.length === waiting.length ? [] : requests;
  }
}
