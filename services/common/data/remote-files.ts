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
  /** Reads a sample. Throws SourceNotFound, or DataInvalid if the file has changed since it was listed. */
  read(sample: RemoteSample): Promise<Buffer>;
  /** A URL from which the file can be read for an hour without credentials. */
  addressOf(path: string): Promise<string>;
  /** Whether the manifest identifies files by their ETags, rather than only by their listed names. */
  readonly hasEtags: boolean;
}
