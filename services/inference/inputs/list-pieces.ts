// Lists the samples of a folder or table, with byte ranges for samples that are stored inline or in a tar archive.

import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import type { SampleReadOptions } from '@thaw/datasets/formats/sample-format.ts';
import type { ListedSample } from '@thaw/datasets/sample-list.ts';
import type { Piece } from '../process/messages.ts';

export interface ListedPiece extends ListedSample {
  readonly piece?: Piece;
}

export interface PieceOptions extends SampleReadOptions {
  /** Folder for texts extracted from tables. */
  readonly cacheDirectory: string;
}

/**
 * Lists the samples. `field` names the source in messages. A table may lack the columns used in training. Throws
 * SourceNotFound or DataInvalid.
 */
export async function listPieces(location: string, field: string, { cacheDirectory, ...options }: PieceOptions) {
  // Imported lazily, so that other commands start faster.
  const { listSamplesAt } = await import('@thaw/datasets/list-samples.ts');
  const { listWithExtraction: listWriting } = await import('@thaw/datasets/extracted-samples.ts');
  const { labels, columns, endMark, hasPairs, modelClasses, ledger } = options;
  const source = JSON.stringify([location, labels, columns, endMark, hasPairs, modelClasses, ledger?.ignore.patterns]);
  const lengths = new DurationCache(cacheDirectory);
  const { samples, ...found } = await listWriting(cacheDirectory, source, (written) =>
    listSamplesAt(location, field, { ...options, mayLackNamed: true, lengths, written, cacheDirectory }),
  );
  const withPiece = (sample: ListedSample): ListedPiece => {
    const { offset, bytes = 0 } = sample;
    return offset === undefined ? sample : { ...sample, piece: { offset, bytes } };
  };
  return { ...found, samples: samples.map(withPiece) };
}
