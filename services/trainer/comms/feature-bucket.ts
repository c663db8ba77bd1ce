// A feature store in a bucket. Rows are transferred through URLs that the coordinator presigns, since trainers have no
// credentials. Listings and indexes come from the coordinator itself.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PackLevel, PackRange } from '@thaw/common/features/pack.ts';
import { nullIfPackIsGone, type PackStore } from '@thaw/common/features/pack-store.ts';
import type { ServedPacks } from '@thaw/common/wire/client/feature-client.ts';
import { type BucketClient, urlReuseMilliseconds } from '@thaw/training/link/bucket-client.ts';

/** The number of a level's packs that are presigned in advance. The copies of 250,000 clips have half as many. */
const presignedPacksMax = 8192;

interface SignedUrl {
  readonly url: Promise<string>;
  readonly until: number;
}

export function featureBucket(coordinator: ServedPacks, bucket: BucketClient): PackStore {
  const urls = new Map<string, SignedUrl>();
  const readUrl = (level: string, name: string, isRetry: boolean): Promise<string> => {
    const known = urls.get(name);
    if (known && !isRetry && performance.now() < known.until) return known.url;
    const url = coordinator.locate({ level, name, isWritten: false });
    url.catch(() => urls.delete(name));
    urls.set(name, { url, until: performance.now() + urlReuseMilliseconds });
    return url;
  };
  const listings = new Map<string, readonly string[]>();
  const renewals = new Map<string, number>();
  const presigning = new Set<string>();
  /** Renews a level's URLs at half their lifetime, so that reading continues while the coordinator is down. */
  const presignAhead = async (level: string): Promise<void> => {
    const due = performance.now() + urlReuseMilliseconds / 2;
    renewals.set(level, due);
    for (const name of listings.get(level) ?? []) {
      if ((urls.get(name)?.until ?? 0) > due + urlReuseMilliseconds / 4) continue;
      const url = await coordinator.locate({ level, name, isWritten: false });
      urls.set(name, { url: Promise.resolve(url), until: performance.now() + urlReuseMilliseconds });
    }
  };
  const readRange = ({ key }: PackLevel, { name, offset, bytes }: PackRange): Promise<Uint8Array | null> =>
    bucket.read((isRetry) => readUrl(key, name, isRetry), { from: offset, to: offset + bytes }).catch(nullIfPackIsGone);
  return {
    async list(level) {
      const names = await coordinator.list(level);
      listings.set(level.key, names.slice(0, presignedPacksMax));
      if (!presigning.has(level.key)) renewals.delete(level.key);
      return names;
    },
    reserve: coordinator.reserve,
    read(level, ranges) {
      const areIndexes = ranges.every(({ offset }) => offset === 0);
      if (areIndexes) return coordinator.read(level, ranges);
      if (!presigning.has(level.key) && performance.now() >= (renewals.get(level.key) ?? 0)) {
        presigning.add(level.key);
        // After an error, a read requests any URL that is missing.
        const end = () => presigning.delete(level.key);
        presignAhead(level.key).then(end, end);
      }
      return Promise.all(ranges.map((range) => readRange(level, range)));
    },
    async write({ key }, { name, bytes }) {
      try {
        await bucket.write(() => coordinator.locate({ level: key, name, isWritten: true }), bytes);
        listings.set(key, [...(listings.get(key) ?? []), name].slice(0, presignedPacksMax));
        return null;
      } catch (thrown) {
        const { code, message } = toThawError(thrown);
        if (code === 'StorageFailed') return message;
        throw thrown;
      }
    },
  };
}
