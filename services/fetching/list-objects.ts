// Lists a bucket (ListObjectsV2) page by page, so that no more than a thousand objects of a large bucket are in memory.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { XmlElement } from '@thaw/common/text/xml.ts';
import { findElement, findElements, findText, parseXml } from '@thaw/common/text/xml.ts';
import { readRemote } from './read-remote.ts';
import type { BucketRoot } from './remote-root.ts';
import { percentEncoded } from './source-url.ts';

export interface ListedObject {
  /** Key of the object, below the root. */
  readonly path: string;
  readonly bytes: number;
  readonly etag: string;
}

export interface ObjectPage {
  readonly objects: readonly ListedObject[];
  /** Folders below the root, each ending with a slash; empty unless `isFlat` is set. */
  readonly folders: readonly string[];
}

/** Maximum response size, enough for a page of 1000 long keys. */
const pageBytesMax = 8 * 1024 * 1024;

/**
 * Lists the objects in `folder`, a path below the root that is empty or ends with a slash. With `isFlat`, subfolders
 * are returned by name; otherwise the listing is recursive. Throws SourceNotFound.
 */
export async function* listObjects(
  root: BucketRoot,
  folder: string,
  { field, isFlat }: { readonly field: string; readonly isFlat: boolean },
): AsyncGenerator<ObjectPage> {
  const rootPrefix = root.prefix;
  for (let next: string | null = ''; next !== null; ) {
    const query = { 'list-type': '2', 'encoding-type': 'url', prefix: rootPrefix + folder };
    const parameters = {
      ...query,
      ...(isFlat && { delimiter: '/' }),
      ...(next !== '' && { 'continuation-token': next }),
    };
    const url = new URL(root.bucket.url);
    // Encoded exactly as the signature has it.
    url.search = Object.entries(parameters)
      .map(([name, value]) => `${name}=${percentEncoded(value)}`)
      .join('&');
    const file = { server: root.bucket.server, url, shown: `${root.shown}/${folder}` };
    const xml = (await readRemote(file, field, { bytesMax: pageBytesMax })).bytes.toString();
    const page = findElement(parseXml(xml), 'ListBucketResult');
    if (!page) {
      const found = "the server's response is not an S3 object listing";
      throw new ThawError('SourceNotFound', `${field}: ${file.shown} cannot be listed: ${found}`);
    }
    const relativeKey = (key: string): string => decodeURIComponent(key.replaceAll('+', ' ')).slice(rootPrefix.length);
    const objects = findElements(page, 'Contents').map((object) => ({
      path: relativeKey(textOf(object, 'Key')),
      bytes: Number(textOf(object, 'Size')),
      etag: textOf(object, 'ETag'),
    }));
    const folders = findElements(page, 'CommonPrefixes').map((prefix) => relativeKey(textOf(prefix, 'Prefix')));
    root.onListed?.(objects.length);
    // S3 consoles make an empty object for each folder.
    yield { objects: objects.filter(({ path }) => path !== '' && !path.endsWith('/')), folders };
    next = textOf(page, 'IsTruncated') === 'true' ? textOf(page, 'NextContinuationToken') : null;
  }
}

function textOf(parent: XmlElement, tag: string): string {
  return findText(parent, tag) ?? '';
}
