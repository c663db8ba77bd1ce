// The coordinator's side of a feature store in a bucket. It lists the packs, presigns their URLs, and reads each pack's
// index once for all trainers. Rows do not pass through the coordinator.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { indexRange, isPackName, type PackLevel } from '@thaw/common/features/pack.ts';
import { featureFolder, nullIfPackIsGone, type PackStore } from '@thaw/common/features/pack-store.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import { listPage } from '@thaw/fetching/list-objects.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { writeObject } from '@thaw/fetching/write-object.ts';

/** `read` returns only indexes. */
export interface PackBucket extends Omit<PackStore, 'write'> {
  locate(levelKey: string, name: string, isWritten: boolean): Promise<string>;
}

const field = 'spec.trainers.cache.shared';
const urlLifetimeSeconds = 3600;

export function packBucket(root: BucketRoot, isReadOnly = false): PackBucket {
  const folderOf = (levelKey: string): string => `${featureFolder}/${levelKey}/`;
  /** The indexes by pack name, which is unique over all levels. They take 16 bytes per row. */
  const indexes = new Map<string, Promise<Uint8Array | null>>();
  const readIndex = async (level: PackLevel, name: string): Promise<Uint8Array | null> => {
    const part = indexRange(level, name);
    try {
      return (await readRemote(root.fileAt(folderOf(level.key) + name), field, { part, bytesMax: part.bytes })).bytes;
    } catch (thrown) {
      indexes.delete(name);
      return nullIfPackIsGone(thrown);
    }
  };
  return {
    async list({ key }) {
      const names: string[] = [];
      await listFolder(root, folderOf(key), { field, isFlat: true }, ({ objects }) => {
        names.push(...objects.map(({ path }) => path.slice(folderOf(key).length)).filter(isPackName));
      });
      return names.sort();
    },
    read(level, ranges) {
      for (const { name } of ranges) if (!indexes.has(name)) indexes.set(name, readIndex(level, name));
      return Promise.all(ranges.map(({ name }) => indexes.get(name) ?? null));
    },
    reserve: async (_inUse, bytes) => (isReadOnly ? 0 : bytes),
    async locate(levelKey, name, isWritten) {
      const { url } = root.fileAt(folderOf(levelKey) + name);
      return (await root.bucket.server[isWritten ? 'writable' : 'readable'](url, urlLifetimeSeconds)).href;
    },
  };
}

/**
 * Writes and reads one object, so that a missing permission shows before hours of extraction. Returns a warning if the job
 * may only read the features of other jobs. Throws StorageFailed, SourceNotFound or BucketUnavailable.
 */
export async function checkPackBucket(root: BucketRoot): Promise<string | undefined> {
  const read = (path: string) => readRemote(root.fileAt(path), field, { part: { offset: 0, bytes: 1 }, bytesMax: 1 });
  const written = `${featureFolder}/access-check`;
  try {
    await writeObject(root, written, Buffer.from('Thaw writes this object to test its access.\n'), field);
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    if (code !== 'StorageFailed') throw thrown;
    const { objects } = await listPage(root, `${featureFolder}/`, { field, isFlat: false });
    const pack = objects.find(({ path }) => path.endsWith('.pack'));
    if (!pack) throw thrown;
    await read(pack.path);
    return `${message}. This job reads the features that the bucket has, and computes the others in every epoch`;
  }
  await read(written);
  return undefined;
}
