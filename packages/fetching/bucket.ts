// The port in front of the object stores. Objects are read with HTTP requests to their URLs, so that all stores share the
// handling of ranges, stalls and outages. A listing has each object's size and version.

import type { Refusal } from '@thaw/common/network/refusal.ts';
import type { FileServer } from './file-server.ts';

export interface Bucket {
  readonly name: string;
  /** URL of the bucket, ending with a slash. Object keys are appended to it. */
  readonly url: URL;
  readonly server: BucketServer;
  /** Whether a listing can start after any key, so that several ranges can be listed at once. */
  readonly canStartAfter: boolean;
  /** Throws SourceNotFound or BucketUnavailable. */
  list(request: KeyRequest): Promise<KeyPage>;
  /** The object appears whole or not at all. Throws StorageFailed or BucketUnavailable. */
  write(target: BucketObject, parts: AsyncIterable<Uint8Array>, options: WriteOptions): Promise<void>;
  /** Deletes an object, if it exists, without waiting for the end of an outage. Throws StorageFailed. */
  delete(target: BucketObject): Promise<void>;
}

export interface BucketServer extends FileServer {
  /** A URL to which the object can be PUT for `seconds` without credentials. */
  writable(url: URL, seconds: number): Promise<URL>;
  refusal(response: Response): Promise<Refusal>;
}

export interface Subject {
  /** The start of error messages, such as the job's field. */
  readonly what: string;
  /** The address in error messages. */
  readonly shown: string;
}

export interface BucketObject extends Subject {
  readonly key: string;
  readonly url: URL;
}

export interface KeyRequest extends Subject {
  readonly prefix: string;
  /** Whether subfolders are returned by name, instead of their objects. */
  readonly isFlat: boolean;
  /** The page starts at or after this key, or continues an earlier one. */
  readonly after?: string | undefined;
  readonly token?: string | undefined;
  /** Set for a probe, which does not wait for the end of an outage. */
  readonly keysMax?: number | undefined;
}

export interface KeyPage {
  readonly objects: readonly ListedKey[];
  readonly prefixes: readonly string[];
  /** Absent on the last page. */
  readonly token?: string | undefined;
}

export interface ListedKey {
  readonly key: string;
  readonly bytes: number;
  /** One of the tags that etagsOf() finds in a download of this version. It is the quoted MD5, if the store lists that. */
  readonly etag: string;
  /** Set if the storage class is one that must be restored before reading. A restored object keeps its class. */
  readonly isInArchive?: true;
}

export interface WriteOptions {
  /**
   * Whether to send Content-MD5, which an S3 bucket with Object Lock requires. The test of a feature bucket omits it, because
   * trainers stream their uploads without it.
   */
  readonly hasChecksum?: boolean;
  /** Whether to add the metadata that hasOutputMark() finds. An object that a user uploads in its place lacks it. */
  readonly isMarked?: boolean;
}

/** All parts but the last have this size, and the last is shorter. With S3's limit of 10,000 parts, an object can have 160 GB. */
export const uploadPartBytes = 16 * 2 ** 20;

/** Azure allows no hyphens. */
export const outputMark = 'thawoutput';

export function hasOutputMark(headers: Headers): boolean {
  return ['amz', 'goog', 'ms'].some((provider) => headers.has(`x-${provider}-meta-${outputMark}`));
}

/** A request gets a minute, and more time for its body, as if it were sent at 50 kB/s. */
export function requestSeconds(bodyBytes = 0): number {
  return 60 + Math.floor(bodyBytes / 50_000);
}
