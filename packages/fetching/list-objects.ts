// Requests one page of a bucket's listing.

import type { ListedKey } from './bucket.ts';
import { type BucketRoot, keyOfPath, pathOfKey } from './remote-root.ts';

export interface ListedObject extends Omit<ListedKey, 'key'> {
  /** Key of the object, below the root. */
  readonly path: string;
}

export interface ObjectPage {
  readonly objects: readonly ListedObject[];
  /** Folders below the root, each ending with a slash. A recursive listing has only those that a console has created. */
  readonly folders: readonly string[];
}

export interface PageRequest {
  /** The job field to name in errors. */
  readonly field: string;
  /** Whether subfolders are returned by name, instead of their objects. */
  readonly isFlat: boolean;
  /** The page starts after this path, or continues an earlier one. */
  readonly after?: string | undefined;
  readonly token?: string | undefined;
  /** Set to request only a few keys, without waiting for the end of an outage. */
  readonly isProbe?: boolean;
}

/** The first few keys may be placeholders of folders. */
const probedKeys = 8;

/**
 * `folder` is a path below the root that is empty or ends with a slash. The result has a `token` unless it is the last
 * page. Throws SourceNotFound.
 */
export async function listPage(
  root: BucketRoot,
  folder: string,
  { field, isFlat, after, token, isProbe = false }: PageRequest,
): Promise<ObjectPage & Pick<PageRequest, 'token'>> {
  const keyOf = (path: string): string => root.prefix + keyOfPath(path);
  const pathOf = (key: string): string => pathOfKey(key.slice(root.prefix.length));
  const subject = { what: field, shown: `${root.shown}/${folder}` };
  const range = {
    prefix: keyOf(folder),
    after: after && keyOf(after),
    token,
    keysMax: isProbe ? probedKeys : undefined,
  };
  const page = await root.bucket.list({ ...subject, ...range, isFlat });
  const all = page.objects.map(({ key, ...object }) => ({ path: pathOf(key), ...object }));
  return {
    // Consoles make an empty object for each folder.
    objects: all.filter(({ path }) => path !== '' && !path.endsWith('/')),
    folders: [...page.prefixes.map(pathOf), ...all.flatMap(({ path }) => (path.endsWith('/') ? [path] : []))],
    token: page.token,
  };
}
