// Requests one page of a bucket's listing (ListObjectsV2).

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { findElement, findElements, findText, parseXml, type XmlElement } from '@thaw/common/text/xml.ts';
import { readRemote } from './read-remote.ts';
import { type BucketRoot, keyOfPath, pathOfKey } from './remote-root.ts';
import { percentEncoded } from './source-url.ts';

export interface ListedObject {
  /** Key of the object, below the root. */
  readonly path: string;
  readonly bytes: number;
  readonly etag: string;
  /** Set if the storage class is one that must be restored before reading. A restored object keeps its class. */
  readonly isInArchive?: true;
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

/** Maximum response size, enough for a page of 1000 long keys. */
const pageBytesMax = 8 * 1024 * 1024;
/** The first few keys may be placeholders of folders. */
const probedKeys = 8;
const archiveClasses = new Set(['GLACIER', 'DEEP_ARCHIVE']);

/**
 * `folder` is a path below the root that is empty or ends with a slash. The result has a `token` unless it is the last
 * page. Throws SourceNotFound.
 */
export async function listPage(
  root: BucketRoot,
  folder: string,
  { field, isFlat, after, token, isProbe = false }: PageRequest,
): Promise<ObjectPage & Pick<PageRequest, 'token'>> {
  const parameters = {
    'list-type': '2',
    'encoding-type': 'url',
    prefix: root.prefix + keyOfPath(folder),
    ...(isFlat && { delimiter: '/' }),
    ...(isProbe && { 'max-keys': String(probedKeys) }),
    ...(token ? { 'continuation-token': token } : after && { 'start-after': root.prefix + keyOfPath(after) }),
  };
  const url = new URL(root.bucket.url);
  // Encoded exactly as the signature has it.
  url.search = Object.entries(parameters)
    .map(([name, value]) => `${name}=${percentEncoded(value)}`)
    .join('&');
  const file = { server: root.bucket.server, url, shown: `${root.shown}/${folder}` };
  const refuse = (found: string): never => {
    throw new ThawError('SourceNotFound', `${field}: ${file.shown} cannot be listed: ${found}`);
  };
  const xml = (await readRemote(file, field, { bytesMax: pageBytesMax, isOptional: isProbe })).bytes.toString();
  const page =
    findElement(parseXml(xml), 'ListBucketResult') ?? refuse("the server's response is not an S3 object listing");
  // Some servers ignore `encoding-type`, and then omit it from the response.
  const isEncoded = childOf(page, 'EncodingType')?.text === 'url';
  const pathIn = (parent: XmlElement, tag: string): string => {
    const key = isEncoded ? textOf(parent, tag) : untrimmedText(parent, tag);
    const decoded = isEncoded ? (urlDecoded(key) ?? refuse(`the key "${key}" is not URL-encoded`)) : key;
    return pathOfKey(decoded.slice(root.prefix.length));
  };
  const all = findElements(page, 'Contents').map((object) => ({
    path: pathIn(object, 'Key'),
    bytes: Number(textOf(object, 'Size')),
    etag: textOf(object, 'ETag'),
    ...(archiveClasses.has(textOf(object, 'StorageClass')) && { isInArchive: true as const }),
  }));
  const prefixes = findElements(page, 'CommonPrefixes').map((prefix) => pathIn(prefix, 'Prefix'));
  const isTruncated = childOf(page, 'IsTruncated')?.text === 'true';
  const next = childOf(page, 'NextContinuationToken')?.text;
  return {
    // S3 consoles make an empty object for each folder.
    objects: all.filter(({ path }) => path !== '' && !path.endsWith('/')),
    folders: [...prefixes, ...all.flatMap(({ path }) => (path.endsWith('/') ? [path] : []))],
    token: isTruncated ? next || refuse('a truncated page has no continuation token') : undefined,
  };
}

function childOf({ children }: XmlElement, wanted: string): XmlElement | undefined {
  return children.find(({ tag }) => tag === wanted);
}

function textOf(parent: XmlElement, tag: string): string {
  return findText(parent, tag) ?? '';
}

/** A key may start or end with spaces. */
function untrimmedText(parent: XmlElement, tag: string): string {
  const { text = '', innerXml = '' } = childOf(parent, tag) ?? {};
  return innerXml.replace(innerXml.trim(), () => text);
}

function urlDecoded(key: string): string | null {
  try {
    return decodeURIComponent(key.replaceAll('+', ' '));
  } catch {
    return null;
  }
}
