// Runs the near-duplicate search in a background process during training, unless an earlier run cached its result.

import { type ForkOptions, fork } from 'node:child_process';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { awaitExit } from '@thaw/common/system/await-exit.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { SplitCheck } from '@thaw/results/report.ts';
import { comparedSamples, remoteLimits } from './compared-samples.ts';
import type { SearchProgress, SearchRequest } from './main.ts';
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

/** A search of more samples runs at the lowest priority. A smaller one must keep up with a short job on busy cores. */
const prioritizedSamplesMax = 1_000;

export interface Search {
  /** Returns what the search has found so far, without waiting for more; null if it failed. */
  found(): Promise<SplitCheck | null>;
  /** Aborts the search, and resolves when its process has exited or is given up. */
  close(): Promise<void>;
}

export function searchInBackground(options: SearchOptions): Search {
  const search = readSplitCheck(options.cacheDirectory, options.manifest).then(
    (known): Search => (known ? { found: async () => known, close: async () => undefined } : startSearch(options)),
  );
  return {
    found: async () => (await search).found(),
    close: async () => (await search).close(),
  };
}

function startSearch({ task, manifest, dataRoot, remote, cacheDirectory, failed }: SearchOptions): Search {
  const samples = comparedSamples(manifest, remote && remoteLimits(manifest));
  // A detached process has a session of its own, whose priority it can lower.
  const how = { detached: true, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] } satisfies ForkOptions;
  const child = fork(programFile('lookalikes'), samples.length > prioritizedSamplesMax ? ['idle'] : [], how);
  let latest: SplitCheck | null = {
    compared: { train: 0, validation: 0, test: 0 },
    found: { validation: 0, test: 0 },
    listed: [],
  };
  let caching: Promise<void> | undefined;
  let isStopped = false;
  const stop = (failure?: string): void => {
    if (failure !== undefined && !isStopped) {
      failed(failure);
      latest = null;
    }
    isStopped = true;
    child.kill('SIGKILL');
  };
  const exited = new Promise<string>((resolve) => {
    child.on('error', ({ message }) => resolve(message));
    child.once('exit', (code, signal) => resolve(signal ? `terminated by ${signal}` : `exit code ${code}`));
  }).then(stop);
  child.on('message', ({ check, isWhole, isLast }: SearchProgress) => {
    latest = check;
    if (isWhole) caching = cacheSplitCheck(cacheDirectory, manifest, check);
    if (isLast) stop();
  });
  Promise.all(samples.map(async (one) => ({ ...one, path: (await remote?.addressOf(one.path)) ?? one.path }))).then(
    // A send fails only if the child has exited, and the exit handler reports the reason.
    (addressed) => child.send({ task, samples: addressed, dataRoot } satisfies SearchRequest, () => undefined),
    ({ message }: Error) => stop(message),
  );
  return {
    found: async () => latest,
    async close(): Promise<void> {
      stop();
      await Promise.all([awaitExit(child, exited), caching]);
    },
  };
}
