// Detects samples that change during a run when they were not hashed beforehand: every read must match this process's
// first read of the sample.

import { columnsOf, contentDigits } from '@thaw/common/data/manifest.ts';
import {
  contentOf,
  requireDigest,
  type SamplePosition,
  sampleFile,
  sampleStamp,
} from '@thaw/common/data/sample-file.ts';
import type { SampleReader, SampleRoot } from './sample-reader.ts';

const contentBytes = contentDigits / 2;

/** Wraps a sample reader. Samples with content digests in the manifest are verified elsewhere. */
export function detectChanges(samples: SampleReader, { manifest, root }: SampleRoot): SampleReader {
  const requireSame = firstReads({ manifest, root });
  const isStamped = ({ set }: SamplePosition): boolean => columnsOf(manifest, set).stamps !== undefined;
  return {
    async read(location) {
      const bytes = await samples.read(location);
      if (isStamped(location)) requireSame(location, contentOf(bytes));
      return bytes;
    },
    async fileOf(location) {
      const file = await samples.fileOf(location);
      if (!isStamped(location)) return file;
      const stamp = await sampleStamp(sampleFile(manifest, root, location));
      requireSame(location, contentOf(Buffer.from(stamp)));
      return file;
    },
  };
}

/** Returns a function that throws DataInvalid unless a sample's digest equals the first one that it received. */
export function firstReads({ manifest, root }: SampleRoot): (location: SamplePosition, digest: string) => void {
  const digestsBySplit = new Map<string, Buffer>();
  return (location, digest) => {
    const { ids } = columnsOf(manifest, location.set);
    const splitDigests = digestsBySplit.get(location.set) ?? Buffer.alloc(ids.length * contentBytes);
    digestsBySplit.set(location.set, splitDigests);
    const start = location.index * contentBytes;
    const before = splitDigests.toString('hex', start, start + contentBytes);
    if (/[^0]/.test(before)) requireDigest({ ...sampleFile(manifest, root, location), content: before }, digest);
    else splitDigests.write(digest, start, 'hex');
  };
}
