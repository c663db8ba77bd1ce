// Format-independent contents of an embeddings file: metadata about the model, and one entry per embedding that
// identifies its sample. Files are written and read in chunks, so they may be larger than memory.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';

/** Version of the metadata, the entries and the file layout. */
export const embeddingsVersion = 1;

const metadataSchema = z.object({
  version: z.literal(embeddingsVersion),
  /** The model as given on the command line, with the `--set` values and its hub commit. */
  model: z.string(),
  set: z.array(z.string()),
  commit: z
    .string()
    .regex(/^[0-9a-f]{40}$/)
    .optional(),
  /** Digest of everything that affects the embeddings. */
  digest: z.string(),
  samples: z.enum(['picture', 'clip', 'text']),
  width: z.int().positive(),
  /** Base folder of the model and sample paths, relative to the folder of the embeddings file. */
  folder: z.string(),
});
export type EmbeddingMetadata = Readonly<z.infer<typeof metadataSchema>>;

export const entrySchema = z.object({
  id: z.string(),
  /** The text itself, if it came from a table. */
  text: z.string().nullish(),
  /** The sample's file, if the id is not its path. */
  file: z.string().nullish(),
  /** The sample's byte range in that file, such as a tar archive. */
  offset: z.int().nonnegative().nullish(),
  bytes: z.int().nonnegative().nullish(),
  /** The sample's time range in its video, in seconds. */
  start: z.number().nullish(),
  end: z.number().nullish(),
});
export type Entry = Readonly<z.infer<typeof entrySchema>>;
export type EntryField = keyof Entry;

/** A sample that has no embedding. */
export interface UnreadableEntry {
  readonly id: string;
  readonly error: string;
}

/** The contents of a file that is being written. A format may read them more than once. */
export interface EmbeddingSource {
  readonly about: EmbeddingMetadata;
  readonly count: number;
  /** The union of all entries' fields. */
  readonly fields: readonly EntryField[];
  readonly unreadable: readonly UnreadableEntry[];
  entryAt(row: number): Entry | Promise<Entry>;
  /** Yields the embeddings in order, a few at a time. */
  vectors(): Iterable<readonly Float32Array[]> | AsyncIterable<readonly Float32Array[]>;
}

/** Reads the entries of consecutive rows concurrently. */
export function entriesAt(source: EmbeddingSource, start: number, length: number): Promise<Entry[]> {
  return Promise.all(Array.from({ length }, (_, i) => source.entryAt(start + i)));
}

export interface EmbeddingSet {
  readonly about: EmbeddingMetadata;
  readonly count: number;
  /** Yields all entries in order, in chunks. Throws DataInvalid. */
  entries(): AsyncIterable<readonly Entry[]>;
  /**
   * Yields all embeddings in order, in [rows, width] chunks. A chunk is valid until the next one is read. Throws
   * DataInvalid.
   */
  vectors(): AsyncIterable<Float32Array>;
  /** Returns the embeddings of the given rows, which must be in ascending order. */
  vectorsAt(rows: readonly number[]): Promise<Float32Array[]>;
}

/** Validates metadata read from `file`. Throws VersionUnknown or DataInvalid. */
export function parseMetadata(value: unknown, file: string): EmbeddingMetadata {
  const { version } = z.object({ version: z.number() }).safeParse(value).data ?? { version: embeddingsVersion };
  if (version !== embeddingsVersion) {
    throw new ThawError(
      'VersionUnknown',
      `${file} has version ${version}; this version of Thaw supports version ${embeddingsVersion}`,
    );
  }
  const { data, error } = metadataSchema.safeParse(value);
  if (data) return data;
  throw invalidEmbeddingFile(file, `no valid "${error.issues[0]?.path.join('.') || 'version'}" in the metadata`);
}

export function invalidEmbeddingFile(file: string, found: string, cause?: unknown): ThawError {
  const expected = 'expected unmodified output of `thaw embed`: run it again';
  return new ThawError('DataInvalid', `${file}: found ${found}; ${expected}`, { cause });
}
