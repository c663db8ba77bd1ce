// Keeps the fingerprints of a job's samples (ADR 55). A fingerprint is taken when a sample is decoded anyway, and is cached
// as a level. A missing one is computed before it is needed, so results do not depend on the cache or on the trainers.

import type { SetName } from '@thaw/common/data/manifest.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { type PixelShape, pixelPrint, printBytesOf } from '@thaw/tasks/evaluation/pixel-print.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import { followingMax, type InputBlock, type LoadBlock } from '../cache/input-level.ts';
import { isCopyRef, type Level, type SampleRef, takesAugmentation } from '../cache/level.ts';
import type { LabeledData } from '../data/labels.ts';
import { type PrintRows, printRows } from './print-rows.ts';

export interface PrintOptions {
  readonly context: Pick<LabeledData, 'job' | 'manifest'>;
  readonly blockSize: number;
  readonly isAugmented?: boolean;
  /** The feature cache, and a key that identifies the fingerprints' rules and the decoded pixels. */
  readonly cache?: { readonly store: FeatureStore; readonly key: string };
}

export interface PrintWork {
  /** Reads samples as the current stage does. */
  readonly loadBlock: LoadBlock;
  /** Awaits the cache or samples, shows progress, and throws if the work was superseded. */
  readonly wait: <T>(work: Promise<T>, reason: 'cache' | 'samples') => Promise<T>;
}

export interface PrintRow {
  readonly set: SetName;
  readonly row: number;
}

interface SplitPrints {
  readonly rows: PrintRows;
  readonly prints: Int8Array;
  readonly isKnown: Uint8Array;
}

const readRowsMax = 4096;
/** Clips that are decoded at the same time share ffmpeg runs. */
const decodedRowsMin = 32;

export class SamplePrints {
  readonly level: Level;
  readonly #options: PrintOptions;
  readonly #shape: PixelShape;
  readonly #splits = new Map<SetName, SplitPrints>();

  constructor(options: PrintOptions) {
    const { task, model } = options.context.job;
    this.#options = options;
    this.#shape = modalityOf(task).inputShape(model.preprocessing);
    this.level = { key: options.cache?.key ?? '', name: 'fingerprints', rowBytes: printBytesOf(this.#shape) };
  }

  /** Wraps the decoder, to take the fingerprint of every unaugmented sample that it reads. */
  observing(loadBlock: LoadBlock): LoadBlock {
    return async (refs, ...others) => {
      const block = await loadBlock(refs, ...others);
      this.#observe(refs, block);
      return block;
    };
  }

  /** The rows of a split, and their fingerprints. That of a sample that is unreadable, or not loaded yet, has only zeros. */
  ofSplit(set: SetName): SplitPrints {
    const known = this.#splits.get(set);
    if (known) return known;
    const { job, manifest } = this.#options.context;
    const rows = printRows(manifest, set, modalityOf(job.task).windows?.(job.model.preprocessing));
    const split = {
      rows,
      prints: new Int8Array(rows.count * this.level.rowBytes),
      isKnown: new Uint8Array(rows.count),
    };
    this.#splits.set(set, split);
    return split;
  }

  of({ set, row }: PrintRow): Int8Array {
    return this.ofSplit(set).prints.subarray(row * this.level.rowBytes, (row + 1) * this.level.rowBytes);
  }

  /** Takes the fingerprints that the cache has. They need no model, so those of any writer are trusted. */
  async read(rows: readonly PrintRow[], { wait }: PrintWork): Promise<void> {
    const [store, unknown] = [this.#options.cache?.store, this.#unknown(rows)];
    if (!store || unknown.length === 0) return;
    await wait(store.discoverTrusted(this.level), 'cache');
    const refs = store.inReadingOrder(this.level, unknown);
    while (refs.length > 0) {
      const batch = refs.splice(0, readRowsMax);
      for (const [i, print] of (await wait(store.read(this.level, batch), 'cache')).entries())
        if (print && print !== 'bad') this.#keep(this.#rowOf(batch[i] as SampleRef) as PrintRow, print);
    }
  }

  /** Decodes the samples whose fingerprints are still unknown. */
  async compute(rows: readonly PrintRow[], { loadBlock, wait }: PrintWork): Promise<void> {
    const [refs, { blockSize }] = [this.#unknown(rows), this.#options];
    const blocks = Math.ceil(decodedRowsMin / blockSize);
    const load = async (start: number): Promise<void> => {
      const [block, end] = [refs.slice(start, start + blockSize), start + blockSize];
      if (block.length > 0) this.#observe(block, await loadBlock(block, refs.slice(end, end + followingMax)));
    };
    for (let start = 0; start < refs.length; start += blocks * blockSize)
      await wait(Promise.all(Array.from({ length: blocks }, (_, i) => load(start + i * blockSize))), 'samples');
  }

  /** Reserves the shared store for the samples of the extraction pass. */
  async beginSharing(rows: readonly PrintRow[], { wait }: PrintWork): Promise<void> {
    const store = this.#options.cache?.store;
    if (!store) return;
    await wait(store.discoverTrusted(this.level), 'cache');
    await wait(store.reserveShared({ level: this.level, refs: rows.map((row) => this.#refOf(row)) }), 'cache');
  }

  unshared(rows: readonly PrintRow[]): PrintRow[] {
    return rows.filter((row) => this.#options.cache?.store.isSharable(this.level, this.#refOf(row)));
  }

  /** Adds fingerprints to the shared store, which has them after its next flush. */
  async share(rows: readonly PrintRow[], work: PrintWork): Promise<void> {
    const unshared = this.unshared(rows);
    await this.read(unshared, work);
    await this.compute(unshared, work);
    for (const row of unshared) if (this.#isKnown(row)) this.#write(row);
  }

  #observe(refs: readonly SampleRef[], { input, present }: InputBlock): void {
    const sampleBytes = this.#shape.reduce((product, length) => product * length, 1);
    for (const [i, ref] of refs.entries()) {
      const isPlain = !isCopyRef(ref) && !ref.framing && !(this.#options.isAugmented && takesAugmentation(ref));
      const row = present[i] && isPlain && ref.set !== 'retention' && this.#rowOf(ref);
      if (!row || this.#isKnown(row)) continue;
      this.#keep(row, pixelPrint(input.subarray(i * sampleBytes, (i + 1) * sampleBytes), this.#shape));
      this.#write(row);
    }
  }

  #keep(row: PrintRow, print: Int8Array | Uint8Array): void {
    this.of(row).set(print);
    this.ofSplit(row.set).isKnown[row.row] = 1;
  }

  #write(row: PrintRow): void {
    this.#options.cache?.store.write(this.level, [[this.#refOf(row), viewBytes(this.of(row))]]);
  }

  #unknown(rows: readonly PrintRow[]): SampleRef[] {
    return rows.filter((row) => !this.#isKnown(row)).map((row) => this.#refOf(row));
  }

  #isKnown({ set, row }: PrintRow): boolean {
    return this.ofSplit(set).isKnown[row] === 1;
  }

  #refOf({ set, row }: PrintRow): SampleRef {
    return this.ofSplit(set).rows.refAt(row);
  }

  #rowOf(ref: SampleRef): PrintRow | undefined {
    const row = this.ofSplit(ref.set).rows.rowOf(ref);
    return row === undefined ? undefined : { set: ref.set, row };
  }
}
