// Adds the search for near-duplicates to a trainer's extraction pass and evaluations (ADR 55).

import type { SetName } from '@thaw/common/data/manifest.ts';
import { decodePrints, encodePrints, type PrintRecord, withEarlierPrints } from '@thaw/common/data/print-record.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { textKey } from '@thaw/common/text/text-key.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { printRules } from '@thaw/tasks/evaluation/pixel-print.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import type { Level, SampleRef } from '../cache/level.ts';
import { inputKey } from '../cache/prefix-key.ts';
import type { CommsLink } from '../link/comms-link.ts';
import type { ChunkExtractor } from '../pass/extract-chunks.ts';
import type { JobContext } from '../stage/job-context.ts';
import { type DuplicateCheck, SampleMatcher } from './sample-matcher.ts';
import { type PrintRow, type PrintWork, SamplePrints } from './sample-prints.ts';

export type { DuplicateCheck };

export interface NearDuplicates {
  readonly level: Level;
  observing(loadBlock: LoadBlock): LoadBlock;
  /** Makes a pass store the fingerprints of all training samples, and of the others that it decodes. */
  inPass(
    extractor: ChunkExtractor,
    chunks: readonly (readonly SampleRef[])[],
    work: PrintWork,
  ): Promise<ChunkExtractor>;
  /** Absent for a split that is evaluated as it is. A match with a sample of an earlier model has the row -1. */
  checkOf(set: SetName, work: PrintWork): DuplicateCheck | undefined;
  /** Stores the fingerprints of the training samples at the coordinator, and returns their digest. */
  store(work: PrintWork): Promise<string>;
}

interface CacheOptions {
  readonly context: Pick<JobContext, 'job' | 'graph' | 'manifest'>;
  readonly store: FeatureStore;
  readonly reader: { readonly key: string };
  readonly engineClass: EngineClass;
}

/** Returns the fingerprints of a job's samples, in its feature cache. */
export function cachedPrints({ context, store, reader, engineClass }: CacheOptions): SamplePrints {
  const cache = { store, key: inputKey(`${printRules} ${reader.key}`, engineClass) };
  const isAugmented = context.job.data.augment.length > 0;
  return new SamplePrints({ context, cache, isAugmented, blockSize: blockSizeOf(context.graph) });
}

/** Returns undefined for a job without the search. */
export function nearDuplicates(
  options: CacheOptions,
  link: Pick<CommsLink, 'fetch' | 'store'>,
): NearDuplicates | undefined {
  const { job, manifest } = options.context;
  const { nearDuplicates: kind, earlierPrints, split } = job.data;
  if (!kind) return undefined;
  const prints = cachedPrints(options);
  const { rows } = prints.ofSplit('train');
  const trainRows = () => Array.from({ length: rows.count }, (_, row): PrintRow => ({ set: 'train', row }));
  let trained: { readonly record: PrintRecord; readonly matcher: SampleMatcher } | undefined;

  const indexTraining = async (work: PrintWork) => {
    await prints.read(trainRows(), work);
    await prints.compute(trainRows(), work);
    const classKeys = manifest.classes.map((name) => (kind === 'scenes' ? textKey(name) | 1 : 0));
    const labels = Int32Array.from(
      { length: rows.count },
      (_, row) => classKeys[manifest.sets.train.labels[row] ?? 0] ?? 0,
    );
    const own = {
      rules: printRules,
      rowBytes: prints.level.rowBytes,
      prints: viewBytes(prints.ofSplit('train').prints),
      labels,
    };
    const earlier = earlierPrints && decodePrints(await work.wait(link.fetch(earlierPrints), 'cache'), earlierPrints);
    const record = withEarlierPrints(own, earlier);
    return { record, matcher: new SampleMatcher(prints, record) };
  };
  const indexed = async (work: PrintWork) => (trained ??= await indexTraining(work));

  return {
    level: prints.level,
    observing: (loadBlock) => prints.observing(loadBlock),
    async inPass(extractor, chunks, work) {
      const read = chunks.map((refs) => refs.flatMap((ref) => rowsIn(prints, ref)));
      const printed = rowsByChunk(read, trainRows());
      await prints.beginSharing(printed.flat(), work);
      // A held-out sample is decoded for its evaluation anyway.
      const required = printed.map((own) => own.filter(({ set }) => set === 'train'));
      return {
        ...extractor,
        missingRows: required.map((own, chunk) => extractor.missingRows[chunk] || prints.unshared(own).length),
        async extract(chunk, upcoming) {
          await extractor.extract(chunk, upcoming);
          await prints.share(required[chunk] ?? [], work);
        },
      };
    },
    checkOf(set, work) {
      if (set !== 'test' && (set !== 'validation' || split.isOfficial)) return undefined;
      return {
        leavesOut: !split.isOfficial,
        async prepare(samples) {
          if (samples.length > 0) await (await indexed(work)).matcher.prepare(samples, work);
        },
        async matches(samples) {
          const matches = samples.length > 0 ? await (await indexed(work)).matcher.matches(samples, work) : [];
          return matches.map((one) => one && { ...one, row: one.row < rows.count ? rows.sampleAt(one.row) : -1 });
        },
      };
    },
    store: async (work) => (await work.wait(link.store(encodePrints((await indexed(work)).record)), 'cache')).digest,
  };
}

function rowsIn(prints: SamplePrints, { set, index }: SampleRef): PrintRow[] {
  const { rows } = prints.ofSplit(set);
  return rows.rowsOf(index).flatMap((row) => (rows.sampleAt(row) === index ? [{ set, row }] : []));
}

/** A row belongs to the first chunk that reads it. The `required` ones that none reads are divided evenly. */
function rowsByChunk(chunks: readonly (readonly PrintRow[])[], required: readonly PrintRow[]): PrintRow[][] {
  const listed = new Set<string>();
  const isNew = ({ set, row }: PrintRow): boolean => listed.size < listed.add(`${set}/${row}`).size;
  const read = chunks.map((rows) => rows.filter(isNew));
  const unread = required.filter(isNew);
  const start = (chunk: number): number => Math.floor((chunk * unread.length) / chunks.length);
  return read.map((own, chunk) => [...own, ...unread.slice(start(chunk), start(chunk + 1))]);
}
