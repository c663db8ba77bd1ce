// Fetches the compact copies that this trainer will read in a later stage to its disk, in the background (ADR 52). It only
// moves stored rows between tiers, so neither its progress nor its failure changes a result.

import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { Prefetch__Output } from '@thaw/proto/gen/thaw/v1/Prefetch.ts';
import { type CopyOptions, cachedCopies } from '../../cache/copy-level.ts';
import { copyRef, copyRefs, type SampleRef } from '../../cache/level.ts';
import { validationRefsOf } from '../step/epoch-data.ts';
import type { JobContext } from './job-context.ts';
import type { StageInputOptions } from './stage-input.ts';

export interface CopyPrefetch {
  /** Starts to fetch, unless the same copies are being fetched or have been. `isTraining` makes it leave time for the steps. */
  start(plan: Prefetch__Output, isTraining: boolean): void;
  /** Starts no further read, unless start() was called with the same arguments. */
  stopUnless(plan: Prefetch__Output | null | undefined, isTraining: boolean): void;
}

export interface PrefetchOptions extends Pick<CopyOptions, 'store' | 'counts' | 'board' | 'blockSize' | 'loadBlock'> {
  readonly context: JobContext;
  readonly reader: Pick<StageInputOptions['reader'], 'copies'>;
  readonly log: Pick<Logger, 'info'>;
}

/** Checksums and writes run on the compute thread, so a trainer that trains fetches for at most this share of the time. */
const trainingShareMax = 0.05;

export function copyPrefetch(options: PrefetchOptions): CopyPrefetch {
  const { context, reader, store, log } = options;
  let running: { readonly key: string; readonly controller: AbortController } | null = null;
  const stop = (): void => {
    running?.controller.abort();
    running = null;
  };
  /** Resolves with false if the current stage has claimed the disk in between. */
  const fetchCopies = async (plan: Prefetch__Output, isTraining: boolean, signal: AbortSignal): Promise<boolean> => {
    if (!reader.copies || !store.hasOwnDisk) return true;
    // Directives do not interrupt this work, and it does not count as waiting.
    const background = { wait: <T>(work: Promise<T>) => work, checkCanceled: async () => undefined };
    const copies = cachedCopies(reader.copies, { ...options, ...background, comparedCopies: 2 });
    const refs = plannedCopies(context, plan);
    await copies.discover(refs);
    const pause = (milliseconds: number): Promise<void> =>
      delay(isTraining ? milliseconds * (1 / trainingShareMax - 1) : 0, undefined, { signal, ref: false });
    const { fetched, isComplete } = await store.prefetch(copies.level, refs, { signal, pause });
    log.info({ stage: plan.stage, fetched, copies: refs.length }, 'prefetched compact copies');
    return isComplete;
  };
  return {
    start(plan, isTraining) {
      const key = keyOf(plan, isTraining);
      if (running?.key === key) return;
      stop();
      const started = { key, controller: new AbortController() };
      running = started;
      const { signal } = started.controller;
      fetchCopies(plan, isTraining, signal).then(
        (isComplete) => {
          if (!isComplete && running === started) stop();
        },
        (thrown: unknown) => {
          if (!signal.aborted) log.info({ reason: String(thrown) }, 'compact copies could not be prefetched');
        },
      );
    },
    stopUnless(plan, isTraining) {
      if (running?.key !== keyOf(plan, isTraining)) stop();
    },
  };
}

const keyOf: (...args: Parameters<CopyPrefetch['stopUnless']>) => string = (...args) => JSON.stringify(args);

/** The copies of a member's shards, and then those of its validation parts. */
function plannedCopies(context: JobContext, { rank, shardOwners }: Prefetch__Output): SampleRef[] {
  const rows = context.shards.filter((_, shard) => shardOwners[shard] === rank).flatMap((shard) => [...shard]);
  const validation = validationRefsOf(context, { rank, shardOwners });
  return [...rows.map((index) => copyRef({ set: 'train', index })), ...copyRefs(validation)];
}
