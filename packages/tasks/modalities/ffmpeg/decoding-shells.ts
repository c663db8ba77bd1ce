// The pool of decoding shells, which limits the number of concurrent ffmpeg runs.

import { availableParallelism } from 'node:os';
import { workerData } from 'node:worker_threads';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { type DecodingLimits, DecodingShell } from './decoding-shell.ts';

/** Maximum number of concurrent decodes. More would cost memory and cause disk seeks. */
const decodingMax = 16;
/** Each thread has its own pool, so the loader threads of a GPU trainer are given their share of the cores. */
export const decodeConcurrency: number = workerData?.decoders ?? Math.min(availableParallelism(), decodingMax);

export const decodingLimits: DecodingLimits = {
  // Enough to decode a one-hour file from the start if its index is unusable.
  cpuSeconds: 120,
  seconds: 600,
  // Enough for ffmpeg itself and twenty 8K frames.
  memoryBytes: 3 * 2 ** 30,
  // A GPU idles whenever the threads that launch its kernels wait for a core, whereas decoding runs ahead.
  niceness: workerData?.decoders === undefined ? 0 : 10,
};

export class DecodingShells {
  /** How many videos, or groups of them, are decoded at once. */
  readonly atOnce: number;
  readonly #limits: DecodingLimits;
  readonly #idle: DecodingShell[] = [];
  readonly #waiting: (() => void)[] = [];
  #free: number;

  constructor(limits: DecodingLimits, concurrency = decodeConcurrency) {
    this.#limits = limits;
    this.atOnce = concurrency;
    this.#free = concurrency;
  }

  /** Runs `work` with an idle shell and propagates its errors. Throws SetupMissing if ffmpeg is not installed. */
  async use<T>(work: (shell: DecodingShell) => Promise<T>): Promise<T> {
    if (this.#free === 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#free -= 1;
    try {
      const shell = this.#idle.pop() ?? (await DecodingShell.start(await ffmpegProgram(), this.#limits));
      try {
        return await work(shell);
      } finally {
        if (shell.isUsable) this.#idle.push(shell);
      }
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else this.#free += 1;
    }
  }

  /** Ends the idle shells, which otherwise last as long as this thread. */
  endIdle(): void {
    for (const shell of this.#idle.splice(0)) shell.end();
  }
}

export const decodingShells = new DecodingShells(decodingLimits);
