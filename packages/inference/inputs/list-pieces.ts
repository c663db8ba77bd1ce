// Lists the samples of a folder or table, with byte ranges for samples that are stored inline or in a tar archive.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleReadOptions } from '@thaw/datasets/formats/sample-format.ts';
import type { ListedSample } from '@thaw/datasets/sample-list.ts';
import { isMountedPath, mountedAddress, mountPoint, withAddresses } from '@thaw/datasets/storage/mounts.ts';
import type { Piece } from '../process/messages.ts';
import type { InputBuckets } from './input-buckets.ts';

export interface ListedPiece extends ListedSample {
  readonly piece?: Piece;
}

export type PieceOptions = SampleReadOptions & ListingResources;

export interface ListingResources {
  /** Folder for texts extracted from tables. */
  readonly cacheDirectory: string;
  /** Folder for the indexes of tar shards and the durations of videos. Default: `cacheDirectory`. */
  readonly indexDirectory?: string;
  /** Absent if only local files are read. */
  readonly buckets?: InputBuckets | undefined;
}

/**
 * Lists the samples. `field` names the source in messages. A table may lack the columns used in training. Throws
 * SourceNotFound or DataInvalid.
 */
export async function listPieces(location: string, field: string, given: PieceOptions) {
  const { cacheDirectory, indexDirectory = cacheDirectory, buckets, ...options } = given;
  // Imported lazily, so that other commands start faster.
  const { listSamplesAt } = await import('@thaw/datasets/list-samples.ts');
  const { listWithExtraction: listWriting } = await import('@thaw/datasets/extracted-samples.ts');
  const { labels, columns, endMark, hasPairs, modelClasses, ledger } = options;
  const source = JSON.stringify([location, labels, columns, endMark, hasPairs, modelClasses, ledger?.ignore.patterns]);
  const lengths = new DurationCache(indexDirectory);
  const { samples, ...found } = await listWriting(cacheDirectory, source, (written) =>
    listSamplesAt(location, field, {
      ...options,
      mayLackNamed: true,
      mayLackValues: true,
      lengths,
      written,
      cacheDirectory: indexDirectory,
    }),
  );
  const problem = found.column.lacking.find((row) => row.problem)?.problem;
  if (samples.length === 0 && problem) throw new ThawError('DataInvalid', problem);
  const pieces: ListedPiece[] = [];
  for (const sample of samples) {
    const { offset, bytes = 0 } = sample;
    if (offset !== undefined) pieces.push({ ...sample, piece: { offset, bytes } });
    else pieces.push({ ...sample, file: await listedFile(sample.file, location, buckets) });
  }
  return { ...found, warnings: withAddresses(found.warnings), samples: pieces };
}

/** A local table may name objects by their addresses. A table in a bucket must not name this machine's files. */
async function listedFile(file: string, table: string, buckets: InputBuckets | undefined): Promise<string> {
  if (isMountedPath(table)) return isMountedPath(file) ? file : path.join(table, file);
  const start = file.search(mountPoint);
  if (!buckets || start < 0 || existsSync(file)) return file;
  await buckets.include(mountedAddress(file.slice(start)));
  return file.slice(start);
}
