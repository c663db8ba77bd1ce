// One object of a conversation record: the record itself, a turn, a content part or a tool call. It tracks the fields
// that are read, so that all others go to the ledger.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { fieldNamed } from '@thaw/tasks/modalities/texts/conversation-fields.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { isEmptyValue } from '../shared/cell-values.ts';

export interface RecordSource {
  readonly ledger: InputLedger;
  /** File and line. */
  readonly location: string;
  /** In CSV, a list is stored as text. In Parquet, an object has null for each field that only other rows have. */
  readonly fileType?: 'csv' | 'parquet' | undefined;
}

const mediaNames = 'image images image_url image_path video videos audio audios'.split(' ');
const shownCharactersMax = 40;

export class RecordPart {
  readonly fields: Fields;
  readonly source: RecordSource;
  readonly #parent: string | undefined;
  readonly #used: string[] = [];

  constructor(fields: Fields, source: RecordSource, parent?: string) {
    this.fields = parent === undefined ? fields : source.ledger.withoutIgnored(fields, source.location, parent);
    this.source = source;
    this.#parent = parent;
  }

  /** The keys that have not been read. */
  get unread(): string[] {
    return Object.keys(this.fields).filter((key) => !this.#used.includes(key));
  }

  /** Returns the key for the first of `names` that has a value, unless it has been read. */
  find(names: readonly string[]): string | undefined {
    const key = fieldNamed(this.fields, names);
    return key === undefined || this.#used.includes(key) || isEmptyValue(this.fields[key]) ? undefined : key;
  }

  /** Returns a field's value, and counts the field as used. */
  take(key: string | undefined): unknown {
    if (key === undefined) return undefined;
    this.#used.push(key);
    return this.fields[key];
  }

  /** Wraps an object that is nested under `key`. */
  child(key: string, fields: Fields): RecordPart {
    return new RecordPart(fields, this.source, this.nameOf(key));
  }

  /** Returns a field's name in messages and in `data.ignore`. */
  nameOf(key: string): string {
    return this.#parent === undefined ? key : `${this.#parent}.${key}`;
  }

  /** Reports a field as unused, with the reason. */
  report(key: string, remedy: string): void {
    const { ledger, location } = this.source;
    ledger.skip({ kind: 'field', name: this.nameOf(key), value: this.take(key), location, remedy });
  }

  /** Accounts for the unread fields. Throws DataInvalid for media, because the text is incomplete without them. */
  finish(metadata: readonly string[] = []): void {
    const media = this.find(mediaNames);
    if (media !== undefined) this.refuseField(media, 'text only, because chat models read no images, video or audio');
    const known = { used: this.#used, metadata, ...(this.#parent !== undefined && { parent: this.#parent }) };
    this.source.ledger.useFields(this.fields, known, this.source.location);
  }

  refuse(found: string, expected: string): never {
    throw new ThawError('DataInvalid', `${this.source.location}: found ${found}; expected ${expected}`);
  }

  refuseField(key: string, expected: string): never {
    const text = JSON.stringify(this.fields[key]) ?? 'nothing';
    const shown = text.length > shownCharactersMax ? `${text.slice(0, shownCharactersMax)}…` : text;
    return this.refuse(`${shown} in "${this.nameOf(key)}"`, expected);
  }
}

/** Returns a string unchanged, and a number, boolean, list or object as JSON. */
export function asText(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}
