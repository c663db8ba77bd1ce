// Detects samples that change during a run when they were not hashed beforehand: every read must match this process's
// first read of the sample.

import { columnsOf, contentDigits } from '@thaw/common/data/manifest.ts';
import {
  contentOf,
  lookOfSample,
  requireContent,
  type SamplePlace,
  sampleFile,
} from '@thaw/common/data/sample-file.ts';
import type { SampleReader, SampleRoot } from './sample-reader.ts';

const contentBytes = contentDigits / 2;

/** Wraps a sample reader. Samples with content digests in the manifest are verified elsewhere. */
export function firstReads(samples: SampleReader, { manifest, root }: SampleRoot): SampleReader {
  const known = new Map<string, Buffer>();
  /** Throws if a sample has changed. `told` returns bytes that identify its content, derived the same way each time. */
  const requireSame = (place: SamplePlace, told: () => Uint8Array): void => {
    const { looks, ids } = columnsOf(manifest, place.set);
    if (!looks) return;
    const ofSet = known.get(place.set) ?? Buffer.alloc(ids.length * contentBytes);
    known.set(place.set, ofSet);
    const start = place.index * contentBytes;
    const before = ofSet.toString('hex', start, start + contentBytes);
    if (/[^0]/.test(before)) requireContent({ ...sampleFile(manifest, root, place), content: before }, told());
    else ofSet.write(contentOf(told()), start, 'hex');
  };
  return {
    expect: (places) => samples.expect(places),
    async read(place) {
      const bytes = await samples.read(place);
      requireSame(place, () => bytes);
      return bytes;
    },
    async fileOf(place) {
      const file = await samples.fileOf(place);
      if (file === null || !columnsOf(manifest, place.set).looks) return file;
      const look = await lookOfSample(sampleFile(manifest, root, place));
      requireSame(place, () => Buffer.from(look));
      return file;
    },
  };
}
