// Leaves the samples that a model was trained on, their groups and similar texts out of `thaw evaluate`.

import type { Column } from '@thaw/common/data/columns.ts';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { digestUpTo } from '@thaw/datasets/digests/digest-files.ts';
import { readDistinctFiles } from '@thaw/datasets/index-dataset.ts';
import { type ReadRemoteText, readTextPrints } from '@thaw/datasets/near-duplicates/read-text-prints.ts';
import { stampedObjects } from '@thaw/datasets/remote/bucket-source.ts';
import { type IdentifiedSamples, seenSamples } from '@thaw/datasets/sample-keys.ts';
import type { SampleList } from '@thaw/datasets/sample-list.ts';
import { BucketFolder } from '@thaw/datasets/storage/bucket-folder.ts';
import { isMountedPath, storageOf } from '@thaw/datasets/storage/mounts.ts';
import { type ListedPiece, listPieces, type PieceOptions } from './list-pieces.ts';

interface UnseenOptions {
  readonly trained: TrainedSamples;
  /** The dataset's path, its whole listing, and the options that it was listed with. */
  readonly location: string;
  readonly listed: SampleList;
  readonly reading: PieceOptions;
}

/** Throws DataInvalid if the model has seen all samples. */
export async function unseenSamples(
  given: readonly ListedPiece[],
  options: UnseenOptions,
): Promise<readonly ListedPiece[]> {
  const { trained, location, listed, reading } = options;
  const groups = await groupsInColumn(options);
  const samples = given.map((sample) => ({ ...sample, group: groups.get(sample.id) ?? sample.group ?? '' }));
  const textPrints = reading.of.canBeInline && trained.prints ? await textPrintsOf(given) : undefined;
  const files = await identitiesOf(given, options);
  const seen = seenSamples({ listed, samples, files, textPrints }, trained, reading.of);
  const unseen = given.filter((_, index) => !seen[index]);
  if (unseen.length > 0 || given.length === 0) return unseen;
  throw allSeenError(location, given.length);
}

export function allSeenError(location: string, samples: number): ThawError {
  const found = `the model was trained on all ${plural(samples, 'sample')}, on their near-duplicates or on their groups`;
  return new ThawError('DataInvalid', `DATA: ${location}: ${found}; expected new samples, or --include-seen`);
}

async function textPrintsOf(samples: readonly ListedPiece[]): Promise<Uint32Array> {
  const texts = samples.map(({ file, piece }) => ({ file, ...piece }));
  const readRemote: ReadRemoteText = ({ file, offset, bytes = 0 }) =>
    offset === undefined ? storageOf(file).read(file) : storageOf(file).withRanges(file, (read) => read(offset, bytes));
  return (await readTextPrints(texts, texts.some(({ file }) => isMountedPath(file)) ? { readRemote } : {})).prints;
}

/** Reads the job's group column by sample ID. Another dataset need not have that column. */
async function groupsInColumn({ trained: { groupColumn: group }, location, reading }: UnseenOptions) {
  const lacksColumn = (thrown: unknown): null => {
    if (thrown instanceof ThawError && thrown.code === 'DataInvalid') return null;
    throw thrown;
  };
  const found =
    group === undefined ? null : await listPieces(location, 'DATA', { ...reading, group }).catch(lacksColumn);
  return new Map(found?.samples.map((sample) => [sample.id, sample.group]));
}

/** Local files get both a digest and a stamp, because a job identifies those of a large dataset by their stamps. */
async function identitiesOf(
  samples: readonly ListedPiece[],
  { location, reading }: UnseenOptions,
): Promise<IdentifiedSamples['files']> {
  const files = samples.map(({ file }) => file);
  const pieces = samples.flatMap(({ piece }) => piece ?? []);
  if (files.some(isMountedPath)) {
    const bucket = storageOf(location);
    const isListed = bucket instanceof BucketFolder && files.every((file) => bucket.sampleAt(file));
    const lengths = pieces.map(({ bytes }) => bytes);
    return isListed ? [stampedObjects(bucket, files, lengths)] : [];
  }
  const pieceAt = (index: number) => [pieces[index]?.offset, pieces[index]?.bytes] as [number, number];
  const { indexDirectory: cacheDirectory = reading.cacheDirectory } = reading;
  const digesting = { source: location, cacheDirectory, keepsDigests: false, now: systemClock.wall() };
  const upTo = (bytesMax: number) => (distinct: Column<string>) =>
    digestUpTo(bytesMax, distinct, { ...digesting, ...(pieces.length > 0 && { pieceAt }) });
  const read = (bytesMax: number) =>
    pieces.length > 0 ? upTo(bytesMax)(files) : readDistinctFiles(files, upTo(bytesMax));
  return [await read(Number.POSITIVE_INFINITY), await read(-1)];
}
