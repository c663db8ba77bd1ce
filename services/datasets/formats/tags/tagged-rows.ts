// Gives each row of a list all labels of its sample, as a JSON list of their names in the label's column. A row that
// names a sample again adds its labels to the first one.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { textKey } from '@thaw/common/text/text-key.ts';
import { unanswered } from '../tables/answered-tasks.ts';
import type { ListColumns } from '../tables/column-names.ts';
import { whyNoValue } from '../tables/gap-words.ts';
import { structureText } from '../tables/json-rows.ts';
import type { CsvRows, Row } from '../tables/list-rows.ts';
import { findSeparator, readTags, tagsInList } from './read-tags.ts';

interface TaggedRows {
  readonly rows: Iterable<Row>;
  /** What was found, one sentence each. */
  readonly said: readonly string[];
}

interface ListSource {
  readonly file: string;
  /** What stands between labels, where the job says it. */
  readonly separator?: string | undefined;
}

/** Throws DataInvalid, also while rows are iterated. */
export function taggedRows({ header, rows }: CsvRows, columns: ListColumns, { file, ...said }: ListSource): TaggedRows {
  const place = columns.label as number;
  const cells = { rows, place, column: `${file}, column "${header[place]}"` };
  const separator = said.separator ?? findSeparator(cells);
  const read = function* (): Generator<Row> {
    for (const row of rows) yield withTags(row, columns, { file, separator });
  };
  return joinedRows({ [Symbol.iterator]: read }, columns, file);
}

/** The row with the labels of its cell. An empty row stays empty, so that it is no sample. */
function withTags(
  row: Row,
  { label, path }: ListColumns,
  { file, separator }: { readonly file: string; readonly separator: string | null },
): Row {
  const place = label as number;
  const { values, structures, line } = row;
  const [cell = '', structure] = [values[place], structures?.get(place)];
  if (structure === unanswered || (cell === '' && !structure && (values[path] ?? '') === '')) return row;
  const tags = structure ? tagsInList(structure) : readTags(cell, separator);
  const refuse = (found: string, expected: string): never => {
    throw new ThawError('DataInvalid', `${file}:${line}: found ${found}; expected ${expected}`);
  };
  if (!tags) return refuse(structureText(structure as object), 'a list of labels, such as ["run", "jump"]');
  const wrong = tags.find((tag) => whyNoValue(tag) !== null);
  if (wrong !== undefined) refuse(`the label "${wrong}", ${whyNoValue(wrong)}`, 'labels, or an empty cell for none');
  const others = new Map([...(structures ?? [])].filter(([column]) => column !== place));
  return { ...row, values: values.with(place, JSON.stringify(tags)), ...(structures && { structures: others }) };
}

interface First {
  readonly number: number;
  readonly line: number;
  readonly set: string;
  readonly tags: Set<string>;
}

function joinedRows(rows: Iterable<Row>, columns: ListColumns, file: string): TaggedRows {
  const tagsOf = ({ values }: Row): readonly string[] =>
    JSON.parse(values[columns.label as number] || '[]') as string[];
  const [seen, again] = [new Set<number>(), new Set<number>()];
  let [most, unlabelled, haveSpaces] = [0, 0, false];
  for (const row of rows) {
    const [name, tags] = [nameOf(row, columns), tagsOf(row)];
    if (name !== null) (seen.has(textKey(name)) ? again : seen).add(textKey(name));
    most = Math.max(most, tags.length);
    haveSpaces ||= tags.some((tag) => tag.includes(' '));
    // Empty rows and tasks that nobody has answered have no list at all, and are not learned.
    if (row.values[columns.label as number] === '[]') unlabelled += 1;
  }
  const said =
    unlabelled > 0 ? [`${plural(unlabelled, 'row')} without a label, learned as samples that have none`] : [];
  if (again.size === 0) return { rows, said: most > 1 ? said : [...said, oneEach(haveSpaces)] };
  const firsts = new Map<string, First>();
  let [number, repeated] = [0, 0];
  for (const row of rows) {
    const name = nameOf(row, columns);
    number += 1;
    if (name === null || !again.has(textKey(name))) continue;
    const set = row.values[columns.split ?? -1] ?? '';
    const first = firsts.get(name) ?? { number, line: row.line, set, tags: new Set() };
    firsts.set(name, first);
    if (first.number !== number) repeated += 1;
    for (const tag of tagsOf(row)) first.tags.add(tag);
    if (first.set === set) continue;
    const found = `found "${set}" for a sample that is in "${first.set}" in line ${first.line}`;
    throw new ThawError('DataInvalid', `${file}:${row.line}: ${found}; expected one set`);
  }
  const joined = function* (): Generator<Row> {
    let own = 0;
    for (const row of rows) {
      own += 1;
      const first = firsts.get(nameOf(row, columns) ?? '');
      if (!first) yield row;
      else if (first.number === own)
        yield { ...row, values: row.values.with(columns.label as number, JSON.stringify([...first.tags])) };
    }
  };
  const ofRows =
    repeated === 1
      ? '1 row that names a sample again adds its labels to it'
      : `${repeated} rows that name a sample again add their labels to it`;
  return { rows: { [Symbol.iterator]: joined }, said: [...said, ofRows] };
}

/** What tells whether two rows are of one sample; null where rows cannot be: texts have to have an id. */
function nameOf({ values }: Row, { path, id, stretch, holdsSamples }: ListColumns): string | null {
  if (!values[path] || (holdsSamples && id === undefined)) return null;
  const places = holdsSamples ? [path, id] : [path, stretch?.start, stretch?.end];
  return JSON.stringify(places.map((place) => values[place ?? -1]));
}

function oneEach(haveSpaces: boolean): string {
  const remedy = haveSpaces ? '; where spaces divide them, data.columns: {separator: " "} says so' : '';
  return `no sample has more than one label${remedy}`;
}
