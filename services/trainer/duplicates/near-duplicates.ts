// Adds the search for near-duplicates to a trainer's extraction pass and evaluations (ADR 55).

import type { SetName, SplitName } from '@thaw/common/data/manifest.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import type { Level, SampleRef } from '../cache/level.ts';
import { inputKey } from '../cache/prefix-key.ts';
import type { EngineClass } from '../engine/engine.ts';
import type { ChunkExtractor } from '../train/pass/extract-chunks.ts';
import { printRules } from './pixel-print.ts';
import { type Match, PrintIndex } from './print-index.ts';
import { type PrintOptions, type PrintWork, type Sample, SamplePrints } from './sample-prints.ts';

export interface NearDuplicates {
  readonly level: Level;
  observing(loadBlock: LoadBlock): LoadBlock;
  /** Makes a pass store the fingerprints of all training samples, and of the others that it decodes. */
  inPass(
    extractor: ChunkExtractor,
    chunks: readonly (readonly SampleRef[])[],
    work: PrintWork,
  ): Promise<ChunkExtractor>;
  /** Absent for a split that is evaluated as it is. */
  checkOf(set: SetName, work: PrintWork): DuplicateCheck | undefined;
}

export interface DuplicateCheck {
  /** False in an official split, whose near-duplicates are only counted. */
  readonly leavesOut: boolean;
  /** Loads the training samples' fingerprints, and the cached ones of `samples`. */
  prepare(samples: readonly Sample[]): Promise<void>;
  matches(samples: readonly Sample[]): Promise<(Match | null)[]>;
}

interface SearchOptions extends Omit<PrintOptions, 'key'> {
  readonly reader: { readonly key: string };
  readonly engineClass: EngineClass;
}

/** Returns undefined for a job without the search. */
export function nearDuplicates({ context, store, reader, engineClass }: SearchOptions): NearDuplicates | undefined {
  const { nearDuplicates: kind, split } = context.job.data;
  if (!kind) return undefined;
  const prints = new SamplePrints({ context, store, key: inputKey(`${printRules} ${reader.key}`, engineClass) });
  const { sets } = context.manifest;
  const samplesOf = (set: SplitName) => Array.from({ length: sets[set].ids.length }, (_, index) => ({ set, index }));
  const found = { validation: new Map<number, Match | null>(), test: new Map<number, Match | null>() };
  let index: PrintIndex | undefined;

  const indexTraining = async (work: PrintWork): Promise<PrintIndex> => {
    const samples = samplesOf('train');
    await prints.read(samples, work);
    await prints.compute(samples, work);
    const labels = kind === 'scenes' ? sets.train.labels : undefined;
    return new PrintIndex(prints.ofSplit('train'), { printBytes: prints.level.rowBytes, labels });
  };

  return {
    level: prints.level,
    observing: (loadBlock) => prints.observing(loadBlock),
    async inPass(extractor, chunks, work) {
      const samples = samplesByChunk(chunks, samplesOf('train'));
      await prints.beginSharing(samples.flat(), work);
      // A held-out sample is decoded for its evaluation anyway.
      const required = samples.map((own) => own.filter(({ set }) => set === 'train'));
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
      const unmatched = (samples: readonly Sample[]) => samples.filter((sample) => !found[set].has(sample.index));
      return {
        leavesOut: !split.isOfficial,
        async prepare(samples) {
          if (samples.length > 0) index ??= await indexTraining(work);
          await prints.read(unmatched(samples), work);
        },
        async matches(samples) {
          await prints.compute(unmatched(samples), work);
          for (const sample of unmatched(samples))
            found[set].set(sample.index, (index as PrintIndex).find(prints.of(sample)));
          return samples.map((sample) => found[set].get(sample.index) ?? null);
        },
      };
    },
  };
}

/** A sample belongs to the first chunk that reads it. The `required` ones that none reads are divided evenly. */
function samplesByChunk(chunks: readonly (readonly SampleRef[])[], required: readonly Sample[]): Sample[][] {
  const listed = new Set<string>();
  const isNew = ({ set, index }: Sample): boolean => listed.size < listed.add(`${set}/${index}`).size;
  const read = chunks.map((refs) => refs.filter(isNew));
  const unread = required.filter(isNew);
  const start = (chunk: number): number => Math.floor((chunk * unread.length) / chunks.length);
  return read.map((own, chunk) => [...own, ...unread.slice(start(chunk), start(chunk + 1))]);
}
