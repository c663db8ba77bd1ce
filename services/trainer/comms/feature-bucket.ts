// A feature store in a bucket. Rows are transferred through URLs that the coordinator presigns, since trainers have no
// credentials. Listings and indexes come from the coordinator itself.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PackLevel, PackRange } from '@thaw/common/features/pack.ts';
import { nullIfPackIsGone, type PackStore } from '@thaw/common/features/pack-store.ts';
import type { ServedPacks } from '@thaw/common/wire/client/feature-client.ts';
import type { BucketClient } from './bucket-client.ts';

/** How long a presigned URL is reused; it is valid for an hour. */
const urlReuseMilliseconds = 50 * 60_000;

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
  const readRange = ({ key }: PackLevel, { name, offset, bytes }: PackRange): Promise<Uint8Array | null> =>
    bucket.read((isRetry) => readUrl(key, name, isRetry), { from: offset, to: offset + bytes }).catch(nullIfPackIsGone);
  return {
    list: coordinator.list,
    reserve: coordinator.reserve,
    read(level, ranges) {
      const areIndexes = ranges.every(({ offset }) => offset === 0);
      return areIndexes ? coordinator.read(level, ranges) : Promise.all(ranges.map((range) => readRange(level, range)));
    },
    async write({ key }, { name, bytes }) {
      try {
        await bucket.write(() => coordinator.locate({ level: key, name, isWritten: true }), bytes);
        return null;
      } catch (thrown) {
        const { code, message } = toThawError(thrown);
        if (code === 'StorageFailed') return message;
        throw thrown;
      }
    },
  };
}
