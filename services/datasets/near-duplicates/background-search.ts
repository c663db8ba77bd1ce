// Runs the near-duplicate search in a background process during training, unless an earlier run cached its result.

import { type ForkOptions, fork } from 'node:child_process';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { SplitCheck } from '@thaw/results/report.ts';
import { comparedSamples, remoteLimits } from './compared-samples.ts';
import type { SearchRequest } from './main.ts';
import type { Checked } from './split-check.ts';
import { cacheSplitCheck, readSplitCheck } from './split-check-cache.ts';

export interface SearchOptions {
  readonly task: TaskName;
  readonly manifest: DataManifest;
  readonly dataRoot: string;
  /** Access to remote samples. */
  readonly remote?: Pick<RemoteFiles, 'addressOf'>;
  readonly cacheDirectory: string;
  /** Called with the reason if the search ends without a result. */
  readonly failed: (reason: string) => void;
}

/** A finished job waits for the search only up to this many samples, and at most this long. */
const [awaitedSamplesMax, waitMillisecondsMax] = [1_000, 120_000];

export interface Search {
  /**
   * Returns the complete result for a small dataset, or the partial result for a larger one; null if the search failed.
   */
  conclude(): Promise<SplitCheck | null>;
  /** Aborts the search, and resolves when its process has exited. */
  close(): Promise<void>;
}

export function searchInBackground(options: SearchOptions): Search {
  const search = readSplitCheck(options.cacheDirectory, options.manifest).then(
    (known): Search => (known ? { conclude: async () => known, close: async () => undefined } : startSearch(options)),
  );
  return {
    conclude: async () => (await search).conclude(),
    close: async () => (await search).close(),
  };
}

interface StartedSearch extends Search {
  /** The result of the search; null if it failed or was closed. */
  readonly result: Promise<SplitCheck | null>;
}

/**
 * Starts a search. At the lowest priority it can starve on a busy machine, and a process cannot raise its own priority.
 * A job that waits for the result therefore starts a second search with `isUrgent`, and uses whichever finishes first.
 */
function startSearch(options: SearchOptions, isUrgent = false): StartedSearch {
  const { task, manifest, dataRoot, remote, cacheDirectory, failed } = options;
  // A detached process has a session of its own, whose priority it can lower.
  const how = { detached: true, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] } satisfies ForkOptions;
  const child = fork(programFile('lookalikes'), isUrgent ? ['urgent'] : [], how);
  let urgent: StartedSearch | undefined;
  // A send fails only if the child has exited, and the exit handler reports the reason.
  const send = (message: SearchRequest): void => void child.send(message, () => undefined);
  let isClosed = false;
  const gone = new Promise<void>((resolve) => {
    child.once('error', () => resolve());
    child.once('exit', () => resolve());
  });
  const result = new Promise<SplitCheck | null>((resolve) => {
    const fail = (reason: string): void => {
      if (!isClosed) failed(reason);
      resolve(null);
    };
    child.once('error', ({ message }) => fail(message));
    child.once('exit', (code, signal) => fail(signal ? `terminated by ${signal}` : `exit code ${code}`));
    child.once('message', ({ check, isWhole }: Checked) => {
      isClosed = true;
      resolve(isWhole ? cacheSplitCheck(cacheDirectory, manifest, check).then(() => check) : check);
      child.disconnect();
    });
  });
  const samples = comparedSamples(manifest, remote && remoteLimits(manifest));
  const addressed = remote
    ? Promise.all(samples.map(async (one) => ({ ...one, path: await remote.addressOf(one.path) })))
    : Promise.resolve(samples);
  addressed.then(
    (found) => send({ kind: 'look', task, samples: found, dataRoot }),
    ({ message }: Error) => {
      failed(message);
      child.disconnect();
    },
  );
  return {
    result,
    async conclude(): Promise<SplitCheck | null> {
      if (isClosed || isUrgent || samples.length > awaitedSamplesMax) {
        if (!isClosed) send({ kind: 'conclude' });
        return result;
      }
      urgent = startSearch(options, true);
      const timer = setTimeout(urgent.conclude, waitMillisecondsMax);
      const found = await Promise.race([result, urgent.result]);
      clearTimeout(timer);
      await this.close();
      return found;
    },
    async close(): Promise<void> {
      isClosed = true;
      child.kill('SIGKILL');
      await urgent?.close();
      await gone;
    },
  };
}
