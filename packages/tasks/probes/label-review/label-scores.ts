// The result of a label review, and the blob in which a trainer sends it. Samples are numbered through all splits.

import { type DataManifest, type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';

export interface LabelScores {
  /** The score of each sample's label, minus that of its rival; NaN for a sample that was not scored. */
  readonly margins: Float32Array;
  /** The class with the highest score, apart from the label. */
  readonly rivals: Int32Array;
}

export interface ReviewedSample {
  readonly set: SplitName;
  /** The sample's row in the split's columns. */
  readonly index: number;
}

export function reviewedSamples({ sets }: Pick<DataManifest, 'sets'>): ReviewedSample[] {
  return splitNames.flatMap((set) => Array.from({ length: sets[set].ids.length }, (_, index) => ({ set, index })));
}

export function encodeScores({ margins, rivals }: LabelScores): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.concat([viewBytes(margins), viewBytes(rivals)]));
}

export function decodeScores(bytes: Uint8Array, samples: number): LabelScores {
  invariant(bytes.length === 8 * samples, `found label scores of ${bytes.length} bytes for ${samples} samples`);
  const { buffer } = new Uint8Array(bytes);
  return { margins: new Float32Array(buffer, 0, samples), rivals: new Int32Array(buffer, 4 * samples, samples) };
}

/** Returns the samples by ascending margin. Those without a score come last. */
export function bySuspicion({ margins }: LabelScores): number[] {
  const all = [...margins.keys()];
  const scored = all.filter((sample) => !Number.isNaN(margins[sample]));
  scored.sort((a, b) => (margins[a] as number) - (margins[b] as number));
  return [...scored, ...all.filter((sample) => Number.isNaN(margins[sample]))];
}
