// Fetches the compact copies that this trainer will read in a later stage to its disk, in the background (ADR 52). It only
// moves stored rows between tiers, so neither its progress nor its failure changes a result.

import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { Prefetch__Output } from '@thaw/proto/gen/thaw/v1/Prefetch.ts';
import { type CopyOptions, cachedCopies } from '../cache/copy-level.ts';
import type { PrefetchControl } from '../cache/feature-store.ts';
import { copyRef, copyRefs, type SampleRef } from '../cache/level.ts';
import { validationRefsOf } from '../step/epoch-data.ts';
import type { JobDescription } from './job-context.ts';
import type { StageInputOptions } from './stage-input.ts';

export interface CopyPrefetch {
  /** Starts to fetch, unless the same copies are being fetched or have been. `isTraining` makes it leave time for the steps. */
  start(plan: Prefetch__Output, isTraining: boolean): void;
  /** Starts no further read, unless start() was called with the same arguments. */
  stopUnless(plan: Prefetch__Output | null | undefined, isTraining: boolean): void;
}

export interface PrefetchOptions extends Pick<CopyOptions, 'store' | 'counts' | 'board' | 'blockSize' | 'loadBlock'> {
  readonly context: JobDescription;
  readonly reader: Pick<StageInputOptions['reader'], 'copies'>;
  readonly log: Pick<Logger, 'info'>;
}

/** Checksums and writes run on the compute thread, so a trainer that trains fetches for at most this share of the time. */
const trainingShareMax = 0.05;
/** The model's weights come over the same link of the coordinator, so a trainer that starts leaves most of the time to them. */
const startingShareMax = 0.2;

export function copyPrefetch(options: PrefetchOptions): CopyPrefetch {
  let running: { readonly key: string; readonly controller: AbortController } | null = null;
  const stop = (): void => {
    running?.controller.abort();
    running = null;
  };
  return {
    start(plan, isTraining) {
      const key = keyOf(plan, isTraining);
      if (running?.key === key) return;
      stop();
      const started = { key, controller: new AbortController() };
      running = started;
      const { signal } = started.controller;
      const refs = [...shardCopies(options.context, plan), ...copyRefs(validationRefsOf(options.context, plan))];
      const pause = pausesFor(isTraining ? trainingShareMax : 1, signal);
      void fetchCopies(refs, options, { signal, pause }).then((mayContinue) => {
        if (mayContinue && running === started) stop();
      });
    },
    stopUnless(plan, isTraining) {
      if (running?.key !== keyOf(plan, isTraining)) stop();
    },
  };
}

const keyOf: (...args: Parameters<CopyPrefetch['stopUnless']>) => string = (...args) => JSON.stringify(args);

/**
 * Fetches while the trainer waits for the model's weights and the compile mode. The returned function ends that after the
 * current batch, and resolves when the copies are on the disk. Validation parts are left out, because they follow the
 * trainers' ranks, which change with every arrival.
 */
export function prefetchWhileStarting(plan: Prefetch__Output, options: PrefetchOptions): () => Promise<void> {
  const ending = new AbortController();
  const pause = pausesFor(startingShareMax, ending.signal);
  const fetching = fetchCopies(shardCopies(options.context, plan), options, { pause });
  return async () => {
    ending.abort();
    await fetching;
    await options.store.flush();
  };
}

/** Resolves with true if the current stage has claimed the disk in between, so that a later attempt may fetch more. */
async function fetchCopies(refs: readonly SampleRef[], options: PrefetchOptions, control: PrefetchControl) {
  const { reader, store, log } = options;
  if (!reader.copies || !store.hasOwnDisk) return false;
  // Directives do not interrupt this work, and it does not count as waiting.
  const background = { wait: <T>(work: Promise<T>) => work, checkCanceled: async () => undefined };
  const copies = cachedCopies(reader.copies, { ...options, ...background, comparedCopies: 2 });
  try {
    await copies.discover(refs);
    const { fetched, isComplete } = await store.prefetch(copies.level, refs, control);
    log.info({ fetched, copies: refs.length }, 'prefetched compact copies');
    return !isComplete;
  } catch (thrown) {
    if ((thrown as Error).name !== 'AbortError')
      log.info({ reason: String(thrown) }, 'compact copies could not be prefetched');
    return false;
  }
}

function pausesFor(fetchingShare: number, signal: AbortSignal): PrefetchControl['pause'] {
  return (milliseconds) => delay(milliseconds * (1 / fetchingShare - 1), undefined, { signal, ref: false });
}

function shardCopies({ shards }: JobDescription, { rank, shardOwners }: Prefetch__Output): SampleRef[] {
  const rows = shards.filter((_, shard) => shardOwners[shard] === rank).flatMap((shard) => [...shard]);
  return rows.map((index) => copyRef({ set: 'train', index }));
}
