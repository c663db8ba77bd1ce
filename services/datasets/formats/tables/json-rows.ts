// Converts the objects of a JSON or JSONL file to rows. The first object defines the columns.

import { type EarlierRules, isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { isConversation } from '@thaw/common/modalities/texts/conversation.ts';
import { objectsOf } from '../records/json-objects.ts';
import { taskColumns } from './label-studio-tasks.ts';
import type { CsvRows, Row } from './table-rows.ts';

interface JsonList {
  readonly file: string;
  /** The data rules that a resumed run started with. */
  readonly dataRules?: EarlierRules | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

export function objectRows(text: string, { file, dataRules }: JsonList): CsvRows {
  const isByEarlierRules = isReadBy(3, dataRules);
  const rowOf = isByEarlierRules ? plainRow : rowWithLists;
  let [first, header]: [Fields, readonly string[]] = [{}, []];
  let labelForm = 'doccano';
  const rows = function* (): Generator<Row> {
    for (const listed of objectsOf(text, file)) {
      const fields = isByEarlierRules ? listed.object : taskColumns(listed.object);
      if (header.length === 0) {
        [first, header] = [fields, Object.keys(fields)];
        if (fields !== listed.object) labelForm = 'labelstudio';
      }
      const row = rowOf(fields, header, listed.line);
      yield listed.place === undefined ? row : { ...row, place: listed.place };
    }
  };
  rows().next();
  const areConversations = isConversation(first);
  return { header, rows: { [Symbol.iterator]: rows }, labelForm, ...(areConversations && { areConversations }) };
}

/** Builds a row under legacy data rules, where an array counts as an empty value. */
function plainRow(fields: Fields, header: readonly string[], line: number): Row {
  return { values: header.map((name) => textOf(fields[name])), line };
}

/** Builds a row and unwraps single-element arrays, which annotation tools write for a class. */
function rowWithLists(fields: Fields, header: readonly string[], line: number): Row {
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
