// Accounts for the columns of a table that a reader does not use.

import type { InputLedger } from '../accounting/input-ledger.ts';
import { isMetadataField } from '../accounting/metadata.ts';
import { isEmptyValue } from '../shared/cell-values.ts';
import { positionalName } from './missing-header.ts';
import { type CsvRows, type Row, withColumns } from './table-rows.ts';

export interface UsedColumns {
  readonly file: string;
  readonly ledger: InputLedger;
  /** Indices of the columns that are read. */
  readonly used: Iterable<number | undefined>;
  /** Whether a column is the format's bookkeeping, in addition to the ids and timestamps of any table. */
  readonly isMetadata?: (name: string) => boolean;
  /** Returns how to use a column, if its name or values suggest a role. */
  readonly remedyFor?: (name: string) => string | undefined;
}

/** Adds each unused column that has values to the ledger. */
export function accountForColumns({ header, rows }: CsvRows, options: UsedColumns): void {
  const { file, ledger } = options;
  const used = new Set(options.used);
  const unused = [...header.keys()].filter((index) => !used.has(index));
  if (unused.length === 0) return;
  const found = new Map<number, { readonly value: unknown; readonly location: string; count: number }>();
  for (const { values, structures, line } of rows) {
    for (const index of unused) {
      const value = structures?.get(index) ?? values[index];
      if (isEmptyValue(value)) continue;
      const known = found.get(index);
      if (known) known.count += 1;
      else found.set(index, { value, location: `${file}:${line}`, count: 1 });
    }
  }
  for (const [index, occurrences] of found) {
    const name = header[index] as string;
    const remedy = options.remedyFor?.(name);
    const isMetadata = !remedy && (options.isMetadata?.(name) || isMetadataField(name, occurrences.value));
    ledger.skip({ kind: 'column', name: name || positionalName(index), ...occurrences, isMetadata, remedy });
  }
}

/** Returns a table without the columns in `data.ignore`. */
export function withoutIgnoredColumns(table: CsvRows, options: Pick<UsedColumns, 'file' | 'ledger'>): CsvRows {
  const { header, rows } = table;
  const used = [...header.keys()].filter((i) => !options.ledger.ignore.hasName(header[i] || positionalName(i)));
  if (used.length === header.length) return table;
  accountForColumns(table, { ...options, used });
  const remaining = function* (): Generator<Row> {
    for (const row of rows) yield withColumns(row, used);
  };
  return { ...table, header: used.map((index) => header[index] as string), rows: { [Symbol.iterator]: remaining } };
}
