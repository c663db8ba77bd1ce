// What a file of vectors holds, whatever its format: a record of the network that made them, and for each vector an entry
// that names its sample. Both are written and read in parts, so that a set may be larger than memory.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { z } from 'zod';

/** Version of the record, of the entries and of the files' layout. */
export const vectorsVersion = 1;

const aboutSchema = z.object({
  version: z.literal(vectorsVersion),
  /** The network as it was typed, with the values of `--set` and its commit on the hub. */
  model: z.string(),
  set: z.array(z.string()),
  commit: z
    .string()
    .regex(/^[0-9a-f]{40}$/)
    .optional(),
  /** The digest of everything that decides what a vector means. */
  digest: z.string(),
  samples: z.enum(['picture', 'clip', 'text']),
  width: z.int().positive(),
  /** The folder in which the paths of the network and of samples start, seen from the folder of the vectors. */
  folder: z.string(),
});
export type About = Readonly<z.infer<typeof aboutSchema>>;

export const entrySchema = z.object({
  id: z.string(),
  /** The text itself, where it stood in a list. */
  text: z.string().nullish(),
  /** The sample's file, where the id is not its path. */
  file: z.string().nullish(),
  /** The part of that file that the sample is, as in a tar. */
  offset: z.int().nonnegative().nullish(),
  bytes: z.int().nonnegative().nullish(),
});
export type Entry = Readonly<z.infer<typeof entrySchema>>;
export type EntryField = keyof Entry;

export interface VectorWriter {
  /** Adds samples. `vectors`: one for each entry. */
  add(entries: readonly Entry[], vectors: readonly Float32Array[]): void;
  /** Gives the files their names; until then they have temporary ones. */
  finish(): Promise<void>;
  /** Removes what was written, unless it is finished. */
  discard(): void;
}

export interface VectorSet {
  readonly about: About;
  readonly count: number;
  /** All entries in their order, some at a time. Throws DataInvalid. */
  entries(): AsyncIterable<readonly Entry[]>;
  /** All vectors in their order, some at a time as [rows, width]. A part is valid until the next. Throws DataInvalid. */
  vectors(): AsyncIterable<Float32Array>;
  /** The vectors of some rows, which are given in rising order. */
  vectorsAt(rows: readonly number[]): Promise<Float32Array[]>;
}

/** Checks a record that was read of `file`. Throws VersionUnknown or DataInvalid. */
export function parseAbout(value: unknown, file: string): About {
  const { version } = z.object({ version: z.number() }).safeParse(value).data ?? { version: vectorsVersion };
  if (version !== vectorsVersion) {
    throw new ThawError('VersionUnknown', `${file} has version ${version}; this Thaw knows version ${vectorsVersion}`);
  }
  const { data, error } = aboutSchema.safeParse(value);
  if (data) return data;
  throw notAsWritten(file, `no valid "${error.issues[0]?.path.join('.') || 'version'}" in the record of its network`);
}

export function notAsWritten(file: string, found: string, cause?: unknown): ThawError {
  const expected = 'expected the file as `thaw embed` writes it: run that again';
  return new ThawError('DataInvalid', `${file}: found ${found}; ${expected}`, { cause });
}
