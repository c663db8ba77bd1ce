// Keeps the fingerprints of a job's samples (ADR 55). A fingerprint is taken when a sample is decoded anyway, and is cached
// as a level. A missing one is computed before it is needed, so results do not depend on the cache or on the trainers.

import { plainView } from '@thaw/common/data/epoch-order.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import { followingMax, type InputBlock, type LoadBlock } from '../cache/input-level.ts';
import { isCopyRef, type Level, type SampleRef, takesAugmentation } from '../cache/level.ts';
import type { JobContext } from '../train/stage/job-context.ts';
import { type PixelShape, pixelPrint, printBytesOf } from './pixel-print.ts';

export interface PrintOptions {
  readonly context: Pick<JobContext, 'job' | 'graph' | 'manifest'>;
  readonly store: FeatureStore;
  /** Identifies the fingerprints' rules and the decoded pixels. */
  readonly key: string;
}

export interface PrintWork {
  /** Reads samples as the current stage does. */
  readonly loadBlock: LoadBlock;
  /** Awaits the cache or samples, shows progress, and throws if the work was superseded. */
  readonly wait: <T>(work: Promise<T>, reason: 'cache' | 'samples') => Promise<T>;
}

export type Sample = Pick<SampleRef, 'set' | 'index'>;

const readRowsMax = 4096;
/** Clips that are decoded at the same time share ffmpeg runs. */
const decodedRowsMin = 32;

export class SamplePrints {
  readonly level: Level;
  readonly #options: PrintOptions;
  readonly #shape: PixelShape;
  readonly #splits = new Map<string, { readonly prints: Int8Array; readonly isKnown: Uint8Array }>();

  constructor(options: PrintOptions) {
    const { task, model } = options.context.job;
    this.#options = options;
    this.#shape = modalityOf(task).inputShape(model.preprocessing);
    this.level = { key: options.key, name: 'fingerprints', rowBytes: printBytesOf(this.#shape) };
  }

  /** Wraps the decoder, to take the fingerprint of every unaugmented sample that it reads. */
  observing(loadBlock: LoadBlock): LoadBlock {
    return async (refs, ...others) => {
      const block = await loadBlock(refs, ...others);
      this.#observe(refs, block);
      return block;
    };
  }

  /** All fingerprints of a split. That of a sample that is unreadable, or not loaded yet, has only zeros. */
  ofSplit(set: SplitName): Int8Array {
    return this.#split(set).prints;
  }

  of({ set, index }: Sample): Int8Array {
    return this.#split(set).prints.subarray(index * this.level.rowBytes, (index + 1) * this.level.rowBytes);
  }

  /** Takes the fingerprints that the cache has. */
  async read(samples: readonly Sample[], { wait }: PrintWork): Promise<void> {
    const [{ store }, unknown] = [this.#options, this.#unknown(samples)];
    if (unknown.length > 0) await wait(this.#discover(), 'cache');
    const refs = store.inReadingOrder(this.level, unknown);
    while (refs.length > 0) {
      const batch = refs.splice(0, readRowsMax);
      for (const [i, row] of (await wait(store.read(this.level, batch), 'cache')).entries())
        if (row && row !== 'bad') this.#keep(batch[i] as SampleRef, row);
    }
  }

  /** Decodes the samples whose fingerprints are still unknown. */
  async compute(samples: readonly Sample[], { loadBlock, wait }: PrintWork): Promise<void> {
    const [refs, blockSize] = [this.#unknown(samples), blockSizeOf(this.#options.context.graph)];
    const blocks = Math.ceil(decodedRowsMin / blockSize);
    const load = async (start: number): Promise<void> => {
      const [block, end] = [refs.slice(start, start + blockSize), start + blockSize];
      if (block.length > 0) this.#observe(block, await loadBlock(block, refs.slice(end, end + followingMax)));
    };
    for (let start = 0; start < refs.length; start += blocks * blockSize)
      await wait(Promise.all(Array.from({ length: blocks }, (_, i) => load(start + i * blockSize))), 'samples');
  }

  /** Reserves the shared store for the samples of the extraction pass. */
  async beginSharing(samples: readonly Sample[], { wait }: PrintWork): Promise<void> {
    await wait(this.#discover(), 'cache');
    await wait(this.#options.store.reserveShared({ level: this.level, refs: samples.map(printRef) }), 'cache');
  }

  unshared(samples: readonly Sample[]): SampleRef[] {
    return samples.map(printRef).filter((ref) => this.#options.store.isSharable(this.level, ref));
  }

  /** Adds fingerprints to the shared store, which has them after its next flush. */
  async share(samples: readonly Sample[], work: PrintWork): Promise<void> {
    const unshared = this.unshared(samples);
    await this.read(unshared, work);
    await this.compute(unshared, work);
    for (const ref of unshared) if (this.#isKnown(ref)) this.#write(ref);
  }

  /** Fingerprints need no model, so those of any writer are trusted. */
  async #discover(): Promise<void> {
    for (const tier of this.#options.store.tiers) {
      await tier.scan(this.level);
      const index = tier.indexOf(this.level);
      for (const check of index.unverified) index.settle(check, true);
    }
  }

  #observe(refs: readonly SampleRef[], { input, present }: InputBlock): void {
    const isAugmented = this.#options.context.job.data.augment.length > 0;
    const sampleBytes = this.#shape.reduce((product, length) => product * length, 1);
    for (const [row, ref] of refs.entries()) {
      const isPlain = !isCopyRef(ref) && !ref.framing && !(isAugmented && takesAugmentation(ref));
      if (!present[row] || !isPlain || ref.set === 'retention' || this.#isKnown(ref)) continue;
      this.#keep(ref, pixelPrint(input.subarray(row * sampleBytes, (row + 1) * sampleBytes), this.#shape));
      this.#write(printRef(ref));
    }
  }

  #keep(sample: Sample, print: Int8Array | Uint8Array): void {
    this.of(sample).set(print);
    this.#split(sample.set).isKnown[sample.index] = 1;
  }

  #write(ref: SampleRef): void {
    this.#options.store.write(this.level, [[ref, viewBytes(this.of(ref))]]);
  }

  #unknown(samples: readonly Sample[]): SampleRef[] {
    return samples.filter((sample) => !this.#isKnown(sample)).map(printRef);
  }

  #isKnown({ set, index }: Sample): boolean {
    return this.#split(set).isKnown[index] === 1;
  }

  #split(set: Sample['set']) {
    const known = this.#splits.get(set);
    if (known) return known;
    const { length } = this.#options.context.manifest.sets[set as SplitName].ids;
    const split = { prints: new Int8Array(length * this.level.rowBytes), isKnown: new Uint8Array(length) };
    this.#splits.set(set, split);
    return split;
  }
}

function printRef({ set, index }: Sample): SampleRef {
  return { set, index, view: set === 'train' ? plainView : 0 };
}
