// Lists the samples of a folder or a list, each with the part of its file that it is, where it stands in the list
// itself or lies in a tar.

import { KeptLengths } from '@thaw/common/data/kept-lengths.ts';
import type { SampleWishes } from '@thaw/datasets/formats/sample-format.ts';
import type { ListedSample } from '@thaw/datasets/sample-list.ts';
import type { Piece } from '@thaw/trainer/inference/messages.ts';

export interface ListedPiece extends ListedSample {
  readonly piece?: Piece;
}

export interface PieceOptions extends SampleWishes {
  /** Folder in which texts of lists are written. */
  readonly cacheDirectory: string;
}

/**
 * Lists the samples. `field`: names the place in messages. A list may lack the columns that the model was trained on.
 * Throws SourceNotFound or DataInvalid.
 */
export async function listPieces(location: string, field: string, { cacheDirectory, ...wishes }: PieceOptions) {
  // Reading a list needs much code that other commands should not wait for.
  const { listPlace } = await import('@thaw/datasets/list-samples.ts');
  const { listWriting } = await import('@thaw/datasets/written-samples.ts');
  const { labels, columns, endMark, hasPairs } = wishes;
  const source = JSON.stringify([location, labels, columns, endMark, hasPairs]);
  const lengths = new KeptLengths(cacheDirectory);
  const { samples, ...found } = await listWriting(cacheDirectory, source, (written) =>
    listPlace(location, field, { ...wishes, mayLackNamed: true, lengths, written, cacheDirectory }),
  );
  const withPiece = (sample: ListedSample): ListedPiece => {
    const { offset, bytes = 0 } = sample;
    return offset === undefined ? sample : { ...sample, piece: { offset, bytes } };
  };
  return { ...found, samples: samples.map(withPiece) };
}
