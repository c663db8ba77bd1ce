// Detects samples that change during a run when they were not hashed beforehand: every read must match this process's
// first read of the sample.

import { columnsOf, contentDigits } from '@thaw/common/data/manifest.ts';
import {
  contentOf,
  requireContent,
  type SamplePosition,
  sampleFile,
  sampleStamp,
} from '@thaw/common/data/sample-file.ts';
import type { SampleReader, SampleRoot } from './sample-reader.ts';

const contentBytes = contentDigits / 2;

/** Wraps a sample reader. Samples with content digests in the manifest are verified elsewhere. */
export function detectChanges(samples: SampleReader, { manifest, root }: SampleRoot): SampleReader {
  const digestsBySplit = new Map<string, Buffer>();
  /** Throws if a sample has changed. `fingerprint` returns bytes that identify its content, derived the same way each time. */
  const requireSame = (location: SamplePosition, fingerprint: () => Uint8Array): void => {
    const { stamps, ids } = columnsOf(manifest, location.set);
    if (!stamps) return;
    const splitDigests = digestsBySplit.get(location.set) ?? Buffer.alloc(ids.length * contentBytes);
    digestsBySplit.set(location.set, splitDigests);
    const start = location.index * contentBytes;
    const before = splitDigests.toString('hex', start, start + contentBytes);
    if (/[^0]/.test(before))
      requireContent({ ...sampleFile(manifest, root, location), content: before }, fingerprint());
    else splitDigests.write(contentOf(fingerprint()), start, 'hex');
  };
  return {
    expect: (locations) => samples.expect(locations),
    async read(location) {
      const bytes = await samples.read(location);
      requireSame(location, () => bytes);
      return bytes;
    },
    async fileOf(location) {
      const file = await samples.fileOf(location);
      if (file === null || !columnsOf(manifest, location.set).stamps) return file;
      const stamp = await sampleStamp(sampleFile(manifest, root, location));
      requireSame(location, () => Buffer.from(stamp));
      return file;
    },
  };
}
