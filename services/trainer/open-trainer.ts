// Assembles a trainer for the coordinator's job: downloads the job, loads the model, runs the determinism check and
// reports that it is ready.

import { hostname } from 'node:os';
import { setImmediate as turn } from 'node:timers/promises';
import { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { observeEngine } from '@thaw/engine/create-engine.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import { hasDevice } from '@thaw/engine/tensorflow/load-tensorflow.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { extractsFromCopies, hasRemoteData } from '@thaw/job/remote-data.ts';
import { jobSettingsDigest } from '@thaw/job/settings-digests.ts';
import { hasFixedPositions } from '@thaw/training/cache/block-positions.ts';
import { noFeatureCounts } from '@thaw/training/cache/feature-counts.ts';
import { openFeatureStore, originOf, type StoreOptions } from '@thaw/training/cache/open-store.ts';
import { collectiveClient } from '@thaw/training/collective/client.ts';
import type { Collective } from '@thaw/training/collective/collective.ts';
import { openSamples } from '@thaw/training/data/open-samples.ts';
import type { UnreadableSample } from '@thaw/training/data/row-source.ts';
import { SkippedSamples, withoutSkipped } from '@thaw/training/data/skipped-samples.ts';
import { uncheckedSamples } from '@thaw/training/data/unchecked-samples.ts';
import { nearDuplicates } from '@thaw/training/duplicates/near-duplicates.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { checkGpuMemory } from '@thaw/training/probe/memory-check.ts';
import { runProbe } from '@thaw/training/probe/probe.ts';
import { checkRuntime } from '@thaw/training/probe/runtime-check.ts';
import { copyPrefetch, type PrefetchOptions, prefetchWhileStarting } from '@thaw/training/stage/copy-prefetch.ts';
import { fetchJob, type JobDescription, withWeights } from '@thaw/training/stage/job-context.ts';
import { type LoadedModel, openJobEngine, openJobLoader } from '@thaw/training/stage/load-job-model.ts';
import { stageFeatures } from '@thaw/training/stage/stage-features.ts';
import { createStages } from '@thaw/training/stage/stage-runtime.ts';
import { baselineCache } from '@thaw/training/step/baseline-cache.ts';
import { agreeOnCompileMode } from './compile-check/agree-on-mode.ts';
import { jobWorkload } from './job-workload.ts';
import type { Trainer } from './trainer.ts';

export interface TrainerOptions {
  readonly incarnation: string;
  readonly featureBytes: number;
  /** Disk budget of the cache, unless the job sets one. The default depends on the free space. */
  readonly diskBytes?: number | undefined;
  readonly cacheDirectory: string;
  /** Whether the coordinator has the same cache folder, which is then the job's shared feature store. */
  readonly hasCoordinatorCache: boolean;
  /** The job's data folder on this machine; null uses the coordinator's path. */
  readonly dataFolder: string | null;
  readonly log: Logger;
  /** The step after which a bit of the weights flips, for tests; null otherwise. */
  readonly flipBitAfter: number | null;
}

export async function openTrainer(link: CommsLink, options: TrainerOptions): Promise<Trainer> {
  link.board.enter('loading');
  const welcome = await link.welcome();
  const dataRoot = options.dataFolder || welcome.dataRoot;
  const description = await fetchJob(link, { ...welcome, dataRoot });
  const { job } = description;
  if (job.bucket) link.retryBucketFor(job.bucket.retrySeconds);
  const servedRoot = welcome.dataRoot;
  const { requestDownloads, cacheBytes } = await openSamples({ ...options, context: description, servedRoot, link });
  const skipped = new SkippedSamples();
  const hasCopies = hasRemoteData(job) && job.stages.some(({ readsCopies }) => readsCopies);
  const unchecked = uncheckedSamples((bad) => reportBadSamples(bad, link, skipped, options.log), hasCopies);
  const loader = await openJobLoader(description, {
    requestDownloads,
    lengths: new DurationCache(options.cacheDirectory),
    onBad: unchecked.onBad,
  });
  const caching = { ...options, context: description, otherBytes: cacheBytes };
  // The trainer's origin is not known before its checks, so the copies that it fetches until then have a store of their own.
  const endPrefetch = welcome.prefetch && prefetchWhileStarting(welcome.prefetch, openCache(link, loader, caching));
  const context = await withWeights(description, { ...options, link, welcome });
  const { compile, engine: kind, gpus } = job.trainers;
  const compiles = compile && hasDevice({ kind, gpus });
  const choice = compiles ? await agreeOnCompileMode({ ...options, ...loader, link, welcome, context }) : null;
  observeEngine({ ...link.board, opening: (open) => asFirstDeviceCall(link, open) });
  const loaded = { ...loader, ...(await openJobEngine(context, choice?.mode)) };
  const { engine, model } = loaded;
  const loadBlock = unchecked.forChecks(loaded.loadBlock, blockSizeOf(context.graph) * loaded.reader.rowBytes);
  const { engineClass } = engine;
  // The mode may not even run on another GPU than the checked one, so the coordinator refuses this trainer first.
  if (choice && choice.gpu !== engineClass.gpu) {
    link.send({ ready: { engineClass } });
    await link.nextDirective();
    throw new ThawError('EngineClassMismatch', `found ${engineClass.gpu}; expected ${choice.gpu}`);
  }
  if (engineClass.device === 'GPU') link.observe({ kind: 'gpuOpened' });
  if (model.device) model.device.observer = link.board;
  checkGpuMemory({ context, model }, loaded.reader.rowBytes);
  const cache = probeCache(options.cacheDirectory, engineClass, loaded.reader.key);
  const probeOptions = { model, context, loadBlock, hasFixedPositions: hasFixedPositions(engineClass), cache };
  const probe = await runProbe({ ...probeOptions, isSkipped: unchecked.samples.has, tick: () => link.board.tick() });
  const runtimeDigest = await checkRuntime(context, loadBlock);
  const collectives = link.startCollectives(2, welcome).map((port) => collectiveClient(port));
  const [collective, stateCollective] = collectives as [Collective, Collective];
  const { cacheDirectory, log } = options;
  // The coordinator admits a trainer with an incomplete check only if it has the job's engine class and library versions.
  const adoptsCheck = unchecked.samples.key !== '' && welcome.checkDigests.length > 0 && hasCopies;
  const origin = originOf(adoptsCheck ? welcome.checkDigests : [probe.digest, runtimeDigest], cache);
  await endPrefetch?.();
  unchecked.endChecks();
  const checked = { ...loaded, loadBlock: skipped.reloading(loaded.loadBlock) };
  const featureCache = openCache(link, checked, { ...caching, origin });
  const { store, counts } = featureCache;
  const duplicates = nearDuplicates({ context, store, reader: loaded.reader, engineClass }, link);
  const features = stageFeatures({
    ...checked,
    ...(duplicates && { loadBlock: duplicates.observing(checked.loadBlock), jobLevel: duplicates.level }),
    context,
    engineClass,
    store,
    counts,
    log,
    board: link.board,
    wait: link.interruptible,
    isSkipped: skipped.has,
    isUnchecked: unchecked.samples.has,
    presign: loader.reader.opensFiles && hasRemoteData(job) ? link.presign : undefined,
  });
  const stages = createStages({ context, model, link, features, log });
  const { digest: probeDigest, stageDigests: stageProbeDigests } = probe;
  log.info({ probeDigest, engineClass, ...link.metrics }, 'ready');
  const { metricsPort } = link.metrics;
  const checks = { probeDigest, stageProbeDigests: [...stageProbeDigests], runtimeDigest };
  link.send({ ready: { ...checks, engineClass, uncheckedSamples: unchecked.samples.key, metricsPort } });
  const { graphDigest, weightsDigests, manifestDigest } = welcome;
  const rules = jobSettingsDigest(job, loaded.reader.key);
  const jobKey = { rules, graphDigest, weightsDigests, manifestDigest, program: stageProbeDigests[0] };
  const baselines = baselineCache({ cacheDirectory, findings: cache, ofJob: jobKey });
  return {
    incarnation: options.incarnation,
    link,
    stages,
    skipped,
    workload: jobWorkload({
      ...loaded,
      loadBlock: withoutSkipped(checked.loadBlock, skipped.has, loaded.reader.rowBytes),
      runToken: welcome.runToken,
      link,
      context,
      stages,
      features,
      store,
      counts,
      collective,
      baselines,
      duplicates,
      prefetch: copyPrefetch(featureCache),
    }),
    collective,
    stateCollective,
    log,
    now: () => performance.now(),
    turn,
    onApplied(step, { generation }) {
      if (step === options.flipBitAfter) stages.flipBit();
      log.debug({ step, generation: generation.number, seconds: link.board.get('stepSeconds') }, 'step');
    },
  };
}

/** A faulty GPU can already block the driver's initialization, which may take as long as a compilation. */
function asFirstDeviceCall<T>({ board }: CommsLink, call: () => Promise<T>): Promise<T> {
  board.setCompiling(true);
  board.beginDeviceCall();
  return call().finally(() => {
    board.endDeviceCall();
    board.setCompiling(false);
  });
}

function reportBadSamples(
  found: readonly UnreadableSample[],
  link: CommsLink,
  skipped: SkippedSamples,
  log: Logger,
): void {
  const bad = found.filter(({ set, index }) => index === undefined || !skipped.has({ set, index }));
  if (bad.length === 0) return;
  for (const { set, id, reason, index } of bad) {
    if (index !== undefined) skipped.add(set, [index]);
    log.warn({ set, id, reason }, 'bad sample');
    link.observe({ kind: 'badSample', set });
  }
  link.send({ badSamples: { samples: bad.map(({ set, ...sample }) => ({ split: set, ...sample })) } });
}

function openCache(
  link: CommsLink,
  { reader, loadBlock }: Pick<LoadedModel, 'reader' | 'loadBlock'>,
  options: TrainerOptions & Pick<StoreOptions, 'origin' | 'otherBytes'> & { readonly context: JobDescription },
): PrefetchOptions {
  const { context, featureBytes, hasCoordinatorCache, log } = options;
  const served = hasCoordinatorCache && context.sharedFolder === undefined ? undefined : link.features;
  const counts = noFeatureCounts();
  const onProblem = (message: string): void => link.send({ cacheProblem: { message } });
  const copyKey = extractsFromCopies(context.job) ? reader.copies?.key : undefined;
  const store = openFeatureStore({ ...options, memoryBytes: featureBytes, copyKey, counts, served, onProblem });
  return { reader, loadBlock, context, store, counts, board: link.board, blockSize: blockSizeOf(context.graph), log };
}

/**
 * Caches the results of the determinism check (the probe), so a machine checks a model once instead of in every run.
 * The key covers everything that affects the result: the samples and their reader, the weight values, the trainer's
 * code, and the CPU. `reader` is the sample reader's key. Returns null on a GPU, which is checked every time, because
 * it can develop faults or get a new driver while keeping its name.
 */
export function probeCache(cacheDirectory: string, engineClass: EngineClass, reader: string): DigestCache | null {
  if (engineClass.gpu !== '') return null;
  return new DigestCache({ cacheDirectory, name: 'probe-1', scope: { engineClass, reader, host: hostname() } });
}
