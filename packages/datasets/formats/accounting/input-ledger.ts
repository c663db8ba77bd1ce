// Accounts for a dataset's input. Every file, archive member, column, field and row is used, known to be metadata,
// listed in `data.ignore`, or reported. A reader declares what it uses, and everything else is reported by default.

import path from 'node:path';
import type { DataReading, UnusedInput } from '@thaw/common/data/data-reading.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Glob, globPattern } from '@thaw/common/text/glob.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import type { IncompleteRow } from '../../sample-list.ts';
import { isEmptyValue } from '../shared/cell-values.ts';
import { isMetadataField } from './metadata.ts';

export interface LedgerOptions {
  /** The job's `data.ignore`. */
  readonly ignore?: readonly string[] | undefined;
  /** Whether invalid rows are skipped and counted against `data.maxBadSamples`. Otherwise the first one is an error. */
  readonly skipsRows?: boolean | undefined;
}

/** One or more occurrences of input that is not used. */
export interface SkippedInput extends Pick<UnusedInput, 'kind' | 'name'> {
  /** A file, or `file:line`. */
  readonly location: string;
  /** An example value. */
  readonly value?: unknown;
  /** Default: 1. */
  readonly count?: number;
  /** Whether the input cannot affect training, and so needs no warning. */
  readonly isMetadata?: boolean;
  /** How to use the input, as a clause: "for text pairs, set data.columns.textPair". */
  readonly remedy?: string | undefined;
}

/** The fields that a reader knows in one type of record. */
export interface KnownFields {
  /** The parent of a nested record: "messages" reports the field `name` as "messages.name". */
  readonly parent?: string;
  readonly used: readonly string[];
  /** The format's bookkeeping, in addition to the ids and timestamps that any format may have. */
  readonly metadata?: readonly string[];
}

export type LedgerEntry = SkippedInput & { count: number; status: UnusedInput['status'] };

/** Further names share one entry, because a file can have a new field name in every record. */
const entriesMax = 1000;
const [summarizedMax, nameCharactersMax] = [30, 100];
/** Number of values that must look like metadata. */
const inspectedValuesMax = 50;
const invalidRowsMax = 100_000;

export class InputLedger {
  readonly ignore: IgnoreList;
  /** Relative paths of the files that no reader declared, other than metadata. */
  readonly unclaimedFiles = new Set<string>();
  readonly #skipsRows: boolean;
  readonly #entries = new Map<string, LedgerEntry>();
  readonly #usedFiles = new Set<string>();
  readonly #invalidRows = new Map<string, IncompleteRow>();
  #sources: Omit<DataReading, 'unused'> = {};

  constructor({ ignore = [], skipsRows = false }: LedgerOptions = {}) {
    this.ignore = new IgnoreList(ignore);
    this.#skipsRows = skipsRows;
  }

  /** Returns an empty ledger with the same settings, for inspecting a file that may not be read. */
  scratch(): InputLedger {
    return new InputLedger({ ignore: this.ignore.patterns, skipsRows: this.#skipsRows });
  }

  /** Records where the input, labels or splits come from. The first description of each wins. */
  describe(sources: Omit<DataReading, 'unused'>): void {
    this.#sources = { ...sources, ...this.#sources };
  }

  /** Adds a clause to the description of the labels or splits. */
  extend(source: 'labels' | 'splits', clause: string): void {
    const known = this.#sources[source];
    if (!known?.includes(clause))
      this.#sources = { ...this.#sources, [source]: known ? `${known}, ${clause}` : clause };
  }

  /** Declares that a file is read, by its absolute path or URL. The samples' own files need no declaration. */
  useFile(file: string): void {
    this.#usedFiles.add(file);
  }

  get usedFiles(): ReadonlySet<string> {
    return this.#usedFiles;
  }

  isUsed(file: string): boolean {
    return this.#usedFiles.has(file);
  }

  /** Accounts for a record's non-empty fields. Call it once for each record. */
  useFields(record: object, { parent, used, metadata }: KnownFields, location: string): void {
    for (const key in record) {
      if (used.includes(key)) continue;
      const value: unknown = Reflect.get(record, key);
      if (isEmptyValue(value)) continue;
      const name = parent === undefined ? key : `${parent}.${key}`;
      const known = this.#entries.get(`field ${name}`);
      if (known && isSettled(known)) known.count += 1;
      else {
        const isMetadata = metadata?.includes(key) || isMetadataField(key, value);
        this.skip({ kind: 'field', name, value, location, isMetadata });
      }
    }
  }

  /** Whether a field's next value helps to decide if it is metadata. Later values are only counted. */
  isInspecting(name: string): boolean {
    const known = this.#entries.get(`field ${name}`);
    return !known || !isSettled(known);
  }

  /** Returns a record without the fields in `data.ignore`, which no reader may see. */
  withoutIgnored(record: Fields, location: string, parent?: string): Fields {
    if (this.ignore.isEmpty) return record;
    const remaining = Object.entries(record).filter(([key]) => {
      const name = parent === undefined ? key : `${parent}.${key}`;
      if (!this.ignore.hasName(name)) return true;
      this.skip({ kind: 'field', name, location });
      return false;
    });
    return Object.fromEntries(remaining);
  }

  /** Counts input that is not used. */
  skip(input: SkippedInput): void {
    const { kind, count = 1 } = input;
    const isIgnored = this.ignore.hasName(input.name);
    const status = isIgnored ? 'ignored' : input.isMetadata ? 'metadata' : 'reported';
    const hasRoom = this.#entries.size < entriesMax || this.#entries.has(`${kind} ${input.name}`);
    const name = hasRoom ? input.name : '*';
    const known = this.#entries.get(`${kind} ${name}`);
    // Metadata must not hide other input with the same name.
    if (known && (status !== 'reported' || known.status === status)) known.count += count;
    else this.#entries.set(`${kind} ${name}`, { ...input, name, status, count: count + (known?.count ?? 0) });
  }

  /** Skips an invalid row, or throws `error` if rows may not be skipped. A row counts once, however often it is read. */
  rejectRow({ file, line }: RowPosition, error: unknown): void {
    const isInvalid = error instanceof ThawError && error.code === 'DataInvalid';
    if (!isInvalid || !this.#skipsRows || this.#invalidRows.size >= invalidRowsMax) throw error;
    const id = `${path.basename(file)}:${line}`;
    this.#invalidRows.set(`${file}:${line}`, { id, line: Number.parseInt(`${line}`, 10), problem: error.message });
  }

  /** Returns the result of `parse`; undefined if it throws DataInvalid and the row is skipped. */
  parseRow<Parsed>(position: RowPosition, parse: () => Parsed): Parsed | undefined {
    try {
      return parse();
    } catch (thrown) {
      this.rejectRow(position, thrown);
      return undefined;
    }
  }

  /** Returns the rows that were rejected since the last call. */
  takeInvalidRows(): IncompleteRow[] {
    const rows = [...this.#invalidRows.values()];
    this.#invalidRows.clear();
    return rows;
  }

  get entries(): readonly LedgerEntry[] {
    return [...this.#entries.values()];
  }

  get reading(): DataReading {
    // The summary is part of the job state, which must stay small.
    const unused = (['reported', 'ignored', 'metadata'] as const).flatMap((status) =>
      this.entries
        .filter((one) => one.status === status)
        .slice(0, summarizedMax)
        .map(({ kind, name, count }) => ({ kind, name: name.slice(0, nameCharactersMax), count, status })),
    );
    return { ...this.#sources, unused };
  }
}

const isSettled = ({ status, count }: LedgerEntry): boolean => status !== 'metadata' || count >= inspectedValuesMax;

interface RowPosition {
  readonly file: string;
  /** The line, or "LINE.N" for the Nth JSON object on a line. */
  readonly line: number | string;
}

/** Matches names against `data.ignore`, and remembers the patterns that matched, so that a typo can be reported. */
class IgnoreList {
  readonly #patterns: readonly { readonly text: string; readonly glob: Glob; readonly literal: string }[];
  readonly #matched = new Set<string>();

  constructor(patterns: readonly string[]) {
    this.#patterns = patterns.map((text) => {
      const pattern = text.replace(/^\.\/|\/$/g, '');
      // A glob is only tried on names that contain its longest literal part, because there may be millions.
      const literal = pattern.split(/[*?]/).reduce((longest, part) => (part.length > longest.length ? part : longest));
      return { text, glob: globPattern(pattern), literal };
    });
  }

  get isEmpty(): boolean {
    return this.#patterns.length === 0;
  }

  get patterns(): string[] {
    return this.#patterns.map(({ text }) => text);
  }

  /** The patterns that have matched nothing. */
  get unmatched(): string[] {
    return this.patterns.filter((text) => !this.#matched.has(text));
  }

  /** Whether a column, field or annotation type is ignored. */
  hasName(name: string): boolean {
    return this.#find(name, (glob) => glob.test(name.replace(/^\.\/|\/$/g, ''))) !== undefined;
  }

  /** Returns the pattern that matches a relative path or one of its parent folders. */
  patternOf(file: string): string | undefined {
    return this.#find(file, (glob) =>
      file.split('/').some((_, depth, parts) => glob.test(parts.slice(0, depth + 1).join('/'))),
    );
  }

  #find(name: string, matches: (glob: Glob) => boolean): string | undefined {
    const found = this.#patterns.filter(({ glob, literal }) => name.includes(literal) && matches(glob));
    for (const { text } of found) this.#matched.add(text);
    return found[0]?.text;
  }
}
