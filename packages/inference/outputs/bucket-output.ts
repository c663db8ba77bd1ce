// An output file in a bucket. Its partial results are objects too, so another machine can continue the command.

import { sampleBytesMax } from '@thaw/common/data/sample-file.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import { listPage } from '@thaw/fetching/list-objects.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { type BucketRoot, bucketRoot } from '@thaw/fetching/remote-root.ts';
import { deleteObject, isMarkedObject, writeObject } from '@thaw/fetching/write-object.ts';
import { pMapIterable } from 'p-map';
import type { InferenceContext } from '../inference-context.ts';
import {
  finishedFolderName,
  type JournalFolder,
  type OutputFile,
  type OutputRequest,
  partialSuffix,
} from './output-file.ts';

const concurrentDeletions = 16;
const probeName = 'access-test';

/** Tests the permissions that the command needs at its end. Throws StorageFailed, or the errors of a bucket. */
export async function bucketOutput(
  { world, onUnfinished }: InferenceContext,
  { target, option }: OutputRequest,
): Promise<OutputFile> {
  const [, parent, ownName] = /^(\w+:\/\/.+)\/(?!\.\.?$)([^/]+)$/s.exec(target) ?? [];
  if (parent === undefined || ownName === undefined)
    throw new ThawError(
      'StorageFailed',
      `${option}: found the folder ${target}; expected an address that ends with a file name`,
    );
  const root = bucketRoot(parent, option, world.s3);
  const prefix = `${ownName}${partialSuffix}/`;
  const saved = bucketFolder(root, ownName + partialSuffix, option);
  const partial: JournalFolder = { ...saved, remove: (names) => saved.remove([...names, probeName]) };
  const finished = bucketFolder(root, finishedFolderName(ownName), option);
  await listPage(root, prefix, { field: option, isFlat: true });
  await partial.write(probeName, 'Thaw writes this object to test its access.\n');
  onUnfinished(() => partial.remove([]));
  await partial.read(probeName).catch((thrown: unknown) => {
    // The pod that this one replaces may have just deleted the object.
    if (toThawError(thrown).data.status !== 404) throw thrown;
  });
  return {
    name: ownName,
    folder: null,
    partial,
    finished: { ...finished, list: () => finished.list().catch(emptyIfRefused) },
    remove: (name) => deleteObject(root, name, option),
    async write(...files) {
      for (const { name, chunks } of files)
        await writeObject(root, name, chunks, option, { hasChecksum: true, isMarked: true });
    },
  };
}

/** Whether an existing object, which must not be empty, is an output that nobody has replaced since. */
export function isUneditedObject({ world }: InferenceContext, address: string, option: string): Promise<boolean> {
  const slash = address.lastIndexOf('/');
  return isMarkedObject(bucketRoot(address.slice(0, slash), option, world.s3), address.slice(slash + 1), option);
}

/** A policy may grant access only to the keys that start with the output's name. */
function emptyIfRefused(thrown: unknown): [] {
  if (toThawError(thrown).code === 'SourceNotFound') return [];
  throw thrown;
}

function bucketFolder(root: BucketRoot, folder: string, option: string): JournalFolder {
  const prefix = `${folder}/`;
  return {
    shown: `${root.shown}/${folder}`,
    async list() {
      const names: string[] = [];
      await listFolder(root, prefix, { field: option, isFlat: true }, ({ objects }) => {
        for (const object of objects) names.push(object.path.slice(prefix.length));
      });
      return names;
    },
    read: async (name) => (await readRemote(root.fileAt(prefix + name), option, { bytesMax: sampleBytesMax })).bytes,
    write: (name, text) => writeObject(root, prefix + name, [text], option, { hasChecksum: true }),
    async remove(names) {
      const remove = (name: string) => deleteObject(root, prefix + name, option);
      for await (const _ of pMapIterable(names, remove, { concurrency: concurrentDeletions }));
    },
  };
}
