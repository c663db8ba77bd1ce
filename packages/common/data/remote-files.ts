// Access to the individual files of a dataset in a bucket or on a web server.

export interface RemoteSample {
  readonly path: string;
  /** Digest of the file's ETag when it was listed. */
  readonly stamp?: string | undefined;
  /** Byte offset of the sample, if it is a byte range of the file; `bytes` is its length. */
  readonly offset?: number | undefined;
  readonly bytes?: number | undefined;
}

export interface RemoteFiles {
  /**
   * Reads a sample into memory. Throws SourceNotFound, BucketUnavailable, or DataInvalid if the file has changed since it
   * was listed. A preview fails instead of reading a large file or waiting for the end of an outage.
   */
  read(sample: RemoteSample, options?: { readonly isPreview: boolean }): Promise<Buffer>;
  /** Streams a sample after its first `skipped` bytes, without retries. Only permanent errors are ThawErrors. */
  stream(sample: RemoteSample, skipped: number): AsyncIterable<Uint8Array>;
  /** A URL from which the file can be read for an hour without credentials. */
  addressOf(path: string): Promise<string>;
  /** Whether the manifest identifies files by their ETags, rather than only by their listed names. */
  readonly hasEtags: boolean;
}
