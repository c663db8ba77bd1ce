// Verifies rows cached by another process by recomputing one block. The cached rows are used only if they are bitwise
// identical and faster to read than to compute. Each process verifies one block per level and folder; the timings also
// feed the reported savings. Rows from the same program and machine need no verification (writer-note.ts).

import { type BlockLayout, packBlocks, runAtPositions } from '../block-positions.ts';
import type { FeatureChoice, FeatureCounts } from '../feature-counts.ts';
import type { DiskRows, FeatureStore } from '../feature-store.ts';
import { inputLevelName, type LoadBlock } from '../input-level.ts';
import { type Level, refKey, type SampleRef } from '../level.ts';
import { addTiming, costsOf } from '../level-costs.ts';
import type { StoredNumbers } from '../storage-dtype.ts';

export interface VerifyOptions extends BlockLayout {
  readonly store: FeatureStore;
  /** The folder to verify. */
  readonly folder: DiskRows;
  readonly counts: FeatureCounts;
  /** Samples that this process has already read, so verifying with them needs no download. */
  readonly readBefore?: readonly SampleRef[];
  readonly loadBlock: LoadBlock;
  /** Computes rows of the stage's boundary from samples, then rows of each level of `passes`. */
  readonly fromInput: (input: Uint8Array) => readonly StoredNumbers[];
  /** Intermediate boundaries of the forward pass that later stages read. */
  readonly passes: readonly Level[];
  /**
   * Computes rows of the stage's boundary from a block of the level; returns the block itself where the level is the
   * boundary.
   */
  readonly fromLevel: (rows: Uint8Array) => Uint8Array;
  /** The stage's cache boundary. Verification also measures the time to compute one of its rows from a sample. */
  readonly boundary: Level;
  readonly report: (choice: FeatureChoice) => void;
}

/** A block of samples and their recomputed rows. */
interface Computed {
  readonly block: readonly SampleRef[];
  /** Whether each sample could be read; a bad one has no row. */
  readonly present: readonly boolean[];
  /** The computed rows, [blockSize, rowBytes]. */
  readonly rows: Uint8Array;
  /** Time for the whole block, including loading the samples. */
  readonly seconds: number;
}

/**
 * Verifies a level with the first block of `refs` that the folder contains, and disables the level if that fails.
 * Levels of later stages that the same forward pass produces are verified too.
 */
export async function verifyLevel(level: Level, refs: readonly SampleRef[], options: VerifyOptions): Promise<void> {
  const { folder, counts, passes, boundary } = options;
  const block = blockToVerify(refs, (ref) => folder.hasUnverified(level, ref), options);
  if (block.length === 0) return;
  const started = performance.now();
  const { input, present } = await options.loadBlock(block);
  const [boundaryRows, ...intermediateRows] = runAtPositions(options.fromInput, block, input, options);
  const seconds = (performance.now() - started) / 1000;
  addTiming(costsOf(counts.costs, boundary).fromInput, seconds, block.length);
  counts.verified += present.filter(Boolean).length;
  await compare(level, { block, present, rows: boundaryRows as Uint8Array, seconds }, options);
  for (const [i, intermediate] of passes.entries()) {
    if (!block.every((ref) => folder.hasUnverified(intermediate, ref))) continue;
    await compare(
      intermediate,
      { block, present, rows: intermediateRows[i] as Uint8Array, seconds },
      { ...options, fromLevel: identity },
    );
  }
}

function blockToVerify(
  refs: readonly SampleRef[],
  isUnverified: (ref: SampleRef) => boolean,
  { readBefore = [], ...layout }: Pick<VerifyOptions, keyof BlockLayout | 'readBefore'>,
): readonly SampleRef[] {
  const candidates = refs.filter(isUnverified).slice(0, layout.blockSize + readBefore.length);
  const alreadyRead = candidates.length > 0 ? readBefore.filter(isUnverified) : [];
  const uniqueRefs = new Map([...alreadyRead, ...candidates].map((ref) => [refKey(ref), ref]));
  return packBlocks([...uniqueRefs.values()], layout)[0] ?? [];
}

type VerifyInputOptions = Pick<
  VerifyOptions,
  'store' | 'folder' | 'counts' | keyof BlockLayout | 'loadBlock' | 'readBefore' | 'report'
>;

/** Verifies cached decoded samples like verifyLevel() verifies features: by decoding one block again. */
export async function verifyInput(
  level: Level,
  refs: readonly SampleRef[],
  options: VerifyInputOptions,
): Promise<void> {
  const { store, folder } = options;
  const isUnverified = (ref: SampleRef): boolean =>
    store.tierOf(level, ref) === null && folder.hasUnverified(level, ref);
  const block = blockToVerify(refs, isUnverified, options);
  if (block.length === 0) return;
  const started = performance.now();
  const { input: rows, present } = await options.loadBlock(block);
  const seconds = (performance.now() - started) / 1000;
  await compare(level, { block, present, rows, seconds }, { ...options, fromLevel: identity });
}

/**
 * Compares stored rows with computed ones, and decides whether rows of the level are read from the folder from then on.
 */
async function compare(
  level: Level,
  { block, present, rows, seconds }: Computed,
  { folder, counts, blockSize, positionOf, fromLevel, report }: VerifyInputOptions & Pick<VerifyOptions, 'fromLevel'>,
): Promise<void> {
  const started = performance.now();
  const stored = new Uint8Array(blockSize * level.rowBytes);
  const read = await folder.read(level, block);
  const wasRead = read.map((row, position) => {
    if (row) stored.set(row, position * level.rowBytes);
    return row !== undefined && present[position] === true;
  });
  const readSeconds = (performance.now() - started) / 1000;
  const [found] = runAtPositions((input) => [fromLevel(input)], block, stored, { blockSize, positionOf }) as [
    Uint8Array,
  ];
  const rowBytes = rows.length / blockSize;
  const same = wasRead.every((read, position) => {
    const range = [position * rowBytes, (position + 1) * rowBytes] as const;
    return !read || Buffer.compare(found.subarray(...range), rows.subarray(...range)) === 0;
  });
  const reads = same && readSeconds < seconds;
  if (reads) folder.markVerified(level, seconds / block.length);
  else folder.disable(level);
  const [readEach, computeEach] = [readSeconds, seconds].map((all) => all / block.length) as [number, number];
  const choice = { level: level.name, reads, otherBits: !same, readSeconds: readEach, computeSeconds: computeEach };
  counts.choices = [...counts.choices, choice];
  report(choice);
}

export function identity(rows: Uint8Array): Uint8Array {
  return rows;
}

/** Formats the read-or-recompute decision for the log. */
export function choiceText({ level, reads, otherBits, readSeconds, computeSeconds }: FeatureChoice): string {
  const features = level === inputLevelName ? 'decoded samples are' : `features at ${level} are`;
  if (otherBits) return `${features} recomputed: the values on disk are not bitwise identical to this engine's`;
  const [reading, computing] = [readSeconds, computeSeconds].map((seconds) => `${(1000 * seconds).toFixed(3)} ms`);
  const chosen = reads ? 'read from disk' : 'computed';
  return `${features} ${chosen}: reading takes ${reading} per sample, computing ${computing}`;
}
