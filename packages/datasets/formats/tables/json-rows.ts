// Converts the objects of a JSON, JSONL or Parquet file to rows. The first objects define the columns, and other fields
// go to the ledger.

import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { isConversation } from '@thaw/tasks/modalities/texts/conversation.ts';
import { InputLedger } from '../accounting/input-ledger.ts';
import { objectsOf } from '../records/json-objects.ts';
import type { ParquetFile } from '../records/parquet-file.ts';
import { areExceptions } from '../shared/typical.ts';
import { accountForChoices, taskColumns } from './label-studio-tasks.ts';
import { type CsvRows, firstRows, type Row } from './table-rows.ts';

interface JsonList {
  readonly file: string;
  readonly ledger?: InputLedger | undefined;
}

/** Number of objects that define the columns. */
const definingObjects = 20;

export function objectRows(text: string, { file, ledger = new InputLedger() }: JsonList): CsvRows {
  const head = firstRows(objectsOf(text, file, { ledger }), definingObjects);
  const [first = {}, ...others] = head.map(({ object }) => taskColumns(object));
  const header = columnsOf(first, others);
  const known = { used: header };
  let accounted = 0;
  const rows = function* (): Generator<Row> {
    let count = 0;
    for (const listed of objectsOf(text, file, { ledger })) {
      const fields = taskColumns(listed.object);
      // Rows are iterated several times.
      if (++count > accounted) {
        accounted = count;
        const location = `${file}:${listed.line}`;
        if (fields === listed.object) ledger.useFields(fields, known, location);
        else accountForChoices(listed.object, known, { ledger, location });
      }
      const row = rowOf(fields, header, listed.line);
      yield listed.position === undefined ? row : { ...row, position: listed.position };
    }
  };
  const [format, labelForm] = first === head[0]?.object ? ['JSON records', 'doccano'] : ['Label Studio', 'labelstudio'];
  const areConversations = isConversation(first);
  return {
    format,
    header,
    rows: { [Symbol.iterator]: rows },
    labelForm,
    ...(areConversations && { areConversations }),
  };
}

/**
 * Returns the fields of the first object, and those that it lacks although most others have them. An id is optional.
 * A field that would change how all rows are read does not count if only the first object has it.
 */
function columnsOf(first: Fields, others: readonly Fields[]): string[] {
  const isCommon = (key: string): boolean => 2 * others.filter((one) => key in one).length > others.length + 1;
  const common = others.flatMap(Object.keys).filter((key) => key !== 'id' && isCommon(key));
  const isOdd = (key: string): boolean =>
    /^(id|split|start|end)$/.test(key) && areExceptions(1, others.length + 1) && !others.some((one) => key in one);
  return [...new Set([...Object.keys(first).filter((key) => !isOdd(key)), ...common])];
}

export function parquetRows({ columns: header, records, ...binary }: ParquetFile): CsvRows {
  const rows = records.map((fields, row) => rowOf(fields, header, row + 1));
  return { format: 'Parquet', header, rows, binary, areConversations: isConversation(records[0] ?? {}) };
}

/** Builds a row and unwraps single-element arrays, which annotation tools write for a class. */
function rowOf(fields: Fields, header: readonly string[], line: number): Row {
  let structures: Map<number, object> | undefined;
  const values = header.map((name, index) => {
    const written = fields[name];
    const value: unknown = Array.isArray(written) && written.length === 1 ? written[0] : written;
    if (typeof value === 'object' && value !== null) {
      structures ??= new Map();
      structures.set(index, value);
    }
    return textOf(value);
  });
  return structures ? { values, line, structures } : { values, line };
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return value;
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : '';
}

const namedMax = 3;

/** Describes a JSON array or object, as a phrase to follow "contains". */
export function structureText(value: object): string {
  if (!Array.isArray(value)) return `an object with ${Object.keys(value).slice(0, namedMax).join(', ')}`;
  if (value.length === 0) return 'an empty list';
  const areValues = value.every((one) => textOf(one) !== '');
  const named = value.slice(0, namedMax).map((one) => `"${one}"`);
  return `a list of ${value.length} ${areValues ? `values (${named.join(', ')}${value.length > namedMax ? ', …' : ''})` : 'objects'}`;
}
