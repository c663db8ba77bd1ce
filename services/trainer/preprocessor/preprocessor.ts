// Makes the compact copies of the chunks that the coordinator assigns, with the loader and the cache of a trainer. It
// declares no sample bad: a copy that it cannot make is left to the trainers.

import { createHash } from 'node:crypto';
import { cpus } from 'node:os';
import { columnsOf, fileNameOf } from '@thaw/common/data/manifest.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import { invariant, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { failedFilesMax, mayBeCausedBySample } from '@thaw/common/failures/policy.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { loaderLayout, meanFileBytes } from '@thaw/tasks/modalities/loader-layout.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { cachedCopies } from '@thaw/training/cache/copy-level.ts';
import { noFeatureCounts } from '@thaw/training/cache/feature-counts.ts';
import type { LoadBlock } from '@thaw/training/cache/input-level.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import { openFeatureStore } from '@thaw/training/cache/open-store.ts';
import { loaderPool } from '@thaw/training/data/loader-pool.ts';
import { openSamples } from '@thaw/training/data/open-samples.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { allCopies, runChunks } from '@thaw/training/pass/chunk-layout.ts';
import { extractChunks, sharingExtractor } from '@thaw/training/pass/extract-chunks.ts';
import { chunkReporter } from './chunk-reporter.ts';
import { type ConnectOptions, connectCoordinator } from './coordinator-link.ts';

export interface PreprocessorOptions extends ConnectOptions {
  readonly cacheDirectory: string;
  readonly cores: number;
  readonly log: Logger;
}

export interface Preprocessor {
  readonly failed: Promise<never>;
  /** Stores the copies that are made, and gives up the unfinished chunks. Logs a failure instead of rejecting. */
  leave(): Promise<void>;
}

/** Without a model, nothing is gained by loading samples together. */
const blockSize = 1;

/** Never resolves if the job needs no preprocessing pods any more. */
export async function startPreprocessor(options: PreprocessorOptions): Promise<Preprocessor> {
  const { cacheDirectory, cores, log } = options;
  const link = await connectCoordinator(options);
  const { uid, jobDigest, manifestDigest, dataRoot, chunks } = link.job;
  if (chunks === 0) return new Promise(() => undefined);
  const job = JSON.parse(new TextDecoder().decode(await link.fetch(jobDigest))) as ResolvedJob;
  const manifest = readManifest(await link.fetch(manifestDigest));
  if (job.bucket) link.bucket.retrySeconds = job.bucket.retrySeconds;
  // Each file is read once, so this process caches nothing.
  const context = { job: { ...job, trainers: { ...job.trainers, cache: {} } }, manifest, dataRoot };
  const uncached = { context, cacheDirectory, diskBytes: 0, memoryBytes: 0, log };
  const { requestDownloads } = await openSamples({ ...uncached, servedRoot: dataRoot, link });

  const [modality, samples] = [
    modalityOf(job.task),
    { settings: job.model.preprocessing, augment: job.data.augment, copyRecipe: job.data.copyRecipe },
  ];
  const { copies: format, rowBytes } = await modality.open(samples);
  invariant(format !== undefined, 'a job with preprocessing pods has compact copies');
  const { blocksAhead, ...threads } = loaderLayout({
    modality,
    cores,
    blockSize,
    rowBytes: format.rowBytes,
    fileBytes: meanFileBytes(manifest),
  });
  const { loadBlock } = loaderPool({
    ...samples,
    ...threads,
    task: job.task,
    root: dataRoot,
    seed: job.train.seed,
    manifest,
    blockSize,
    rowBytes,
    copies: format,
    requestDownloads,
    onBad(bad) {
      for (const { set, id, reason } of bad) log.warn({ set, id, reason }, 'this sample is left to the trainers');
    },
  });

  const [counts, board] = [noFeatureCounts(), progressBoard(newBoardBuffer())];
  const store = openFeatureStore({ ...uncached, counts, origin: originOfCpu(format.key), served: link.features });
  const copies = cachedCopies(format, {
    store,
    counts,
    board,
    blockSize,
    blocksAhead,
    comparedCopies: 0,
    loadBlock: skippingFailures(loadBlock, {
      rowBytes: format.rowBytes,
      fileOf: ({ set, index }) => fileNameOf(columnsOf(manifest, set), index),
      log,
    }),
    wait: (work) => work,
    checkCanceled: async () => undefined,
  });
  const refs = allCopies({ manifest, shards: shardTrainSet(manifest, job.data.shards) });
  const layout = runChunks(refs, { job, manifest, chunks, blockSize, runToken: uid });
  await copies.beginSharing(refs);
  const extractor = sharingExtractor(layout, { features: copies, store, lookaheadRows: blocksAhead });
  log.info({ cores, samples: refs.length, missing: copies.countUnshared(refs) }, 'ready');
  const reporter = chunkReporter({ link, board, cores, chunkSizes: layout.map(({ length }) => length) });
  return {
    failed: Promise.race([
      extractChunks({ link: reporter, revision: 0, extractor, featureWork: () => ({}) }),
      reporter.failed,
    ]),
    leave: () =>
      store
        .flush()
        .finally(reporter.leave)
        .catch((err: unknown) =>
          log.warn({ err }, 'could not store the last copies; another process makes them again'),
        ),
  };
}

/** Trainers compare a few copies of each origin with their own. */
function originOfCpu(copyKey: string) {
  const check = createHash('sha256').update(`${copyKey} ${cpus()[0]?.model}`).digest('hex').slice(0, 32);
  return { check, machine: check };
}

interface SkipOptions {
  readonly rowBytes: number;
  fileOf(ref: SampleRef): string;
  readonly log: Pick<Logger, 'warn'>;
}

/** Leaves a clip to the trainers if its content may have caused the error, which would end every pod that takes it over. */
export function skippingFailures(loadBlock: LoadBlock, { rowBytes, fileOf, log }: SkipOptions): LoadBlock {
  const failedFiles = new Set<string>();
  return async (refs, following) => {
    try {
      const block = await loadBlock(refs, following);
      failedFiles.clear();
      return block;
    } catch (thrown) {
      const { code, message } = toThawError(thrown);
      for (const ref of refs) failedFiles.add(fileOf(ref));
      if (!mayBeCausedBySample(code) || failedFiles.size >= failedFilesMax) throw thrown;
      log.warn({ reason: message }, 'this sample is left to the trainers');
      return { input: new Uint8Array(refs.length * rowBytes), present: refs.map(() => false) };
    }
  };
}
