// Lists in which each label has a column of its own, with 1 and 0, yes and no, or a cross where it applies: makes one
// column "label" of them.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import { columnKey, timeKey, usualNames } from '../tables/column-names.ts';
import type { CsvRows, Row } from '../tables/list-rows.ts';

export interface FlagWishes {
  readonly file: string;
  readonly columns?: ColumnNames | undefined;
  /** Whether the list may lack the columns that the job names, because these are those of another list. */
  readonly mayLackNamed?: boolean | undefined;
  /** Name of the group column. */
  readonly group?: string | undefined;
}

export interface LabelledList extends CsvRows {
  /** What was found, one sentence each; absent where the list has its labels in one column, or the job says so. */
  readonly said?: readonly string[];
  /** Names of the list's columns, where the job leaves the label's open and the list has it in the plural. */
  readonly columns?: ColumnNames;
}

// Spreadsheets write true and false in the language of the machine.
const yes = new Set('1 1.0 true yes y x ✓ ✔ wahr ja vrai oui vero verdadero sí verdadeiro waar'.split(' '));
const no = new Set(['', ...'0 0.0 false no n - falsch nein faux non falso não onwaar'.split(' ')]);
/** Part of a column's filled cells that may hold something else, which is then taken for a mistake. */
const oddMax = 0.1;

/** The list with a column "label"; as it is where no columns are labels. Throws DataInvalid. */
export function withLabelColumn(list: CsvRows, wishes: FlagWishes): LabelledList {
  const { header, rows } = list;
  const { file, mayLackNamed, columns: { labels, ...columns } = {} } = wishes;
  const named = mayLackNamed && !labels?.every((name) => header.includes(name)) ? undefined : labels;
  const places = named ? namedPlaces(header, named, file) : flagPlaces(list, { ...wishes, columns });
  if (places.length === 0) return withPlural(list, columns);
  const kept = [...header.keys()].filter((place) => !places.includes(place) && header[place] !== 'label');
  const names = places.map((place) => header[place] as string);
  const joined = (row: Row): Row => {
    const told = places.filter((place) => isTrue(row, { place, header, file }));
    const isBlank = row.values.every((value) => value === '');
    const label = isBlank ? '' : JSON.stringify(told.map((place) => header[place]));
    const values = [...kept.map((place) => row.values[place] ?? ''), label];
    const structures = new Map([...(row.structures ?? [])].map(([place, value]) => [kept.indexOf(place), value]));
    return { ...row, values, structures };
  };
  const all = { *[Symbol.iterator]() { for (const row of rows) yield joined(row); } }; // biome-ignore format: one thing
  const others = kept.map((place) => header[place] as string);
  const said = `the labels are the columns ${listed(names)}; data.columns: {labels: [NAME, …]} takes others`;
  return { ...list, header: [...others, 'label'], rows: all, ...(!named && { said: [said] }) };
}

export function hasUsualLabel(header: readonly string[]): boolean {
  const usual = usualNames('label').flat();
  return header.some((name) => usual.includes(columnKey(name)));
}

/** The list with the name of its label's column, where that is a usual one in the plural, such as "tags". */
function withPlural(list: CsvRows, columns: ColumnNames): LabelledList {
  if (columns.label !== undefined || hasUsualLabel(list.header)) return list;
  const usual = usualNames('label').flat();
  const keys = list.header.map(columnKey);
  const plurals = list.header.filter((_, place) => {
    const key = keys[place] as string;
    return usual.some((one) => key === `${one}s` || key === one.replace(/y$/, 'ies'));
  });
  return plurals.length === 1 ? { ...list, columns: { ...columns, label: plurals[0] } } : list;
}

function namedPlaces(header: readonly string[], named: readonly string[], file: string): number[] {
  return named.map((name) => {
    const place = header.indexOf(name);
    if (place >= 0) return place;
    throw new ThawError(
      'DataInvalid',
      `${file}: found columns ${listed(header)}; expected "${name}" of data.columns.labels`,
    );
  });
}

interface Cell {
  readonly place: number;
  readonly header: readonly string[];
  readonly file: string;
}

function isTrue({ values, line }: Row, { place, header, file }: Cell): boolean {
  const value = (values[place] ?? '').trim().toLowerCase();
  if (yes.has(value)) return true;
  if (no.has(value)) return false;
  const expected = `expected 1 where the label applies and 0 or nothing elsewhere, or data.columns: {labels: [NAME, …]} with the columns that are labels`;
  throw new ThawError(
    'DataInvalid',
    `${file}:${line}: found "${values[place]}" in the column "${header[place]}"; ${expected}`,
  );
}

/** Columns that hold flags, where no other column holds the labels. */
function flagPlaces({ header, rows }: CsvRows, { columns = {}, group }: FlagWishes): number[] {
  if (columns.label !== undefined || header.some((name) => /^labels?$/i.test(name.trim()))) return [];
  const used = new Set([...Object.values(columns), group, 'id']);
  const others = (['path', 'text', 'split', 'group'] as const).flatMap((column) => usualNames(column).flat());
  const times = [...usualNames('start'), ...usualNames('end')].flat();
  const isFree = (name: string): boolean =>
    name !== '' && !used.has(name) && !others.includes(columnKey(name)) && !times.includes(timeKey(name));
  const cells = header.map(() => ({ crosses: 0, filled: 0, odd: 0 }));
  for (const { values } of rows) {
    for (const [place, count] of cells.entries()) {
      const value = (values[place] ?? '').trim().toLowerCase();
      if (value === '') continue;
      count.filled += 1;
      if (yes.has(value)) count.crosses += 1;
      // Some lists mark with -1 what nobody is sure of.
      else if (!no.has(value) && !/^-1(\.0)?$/.test(value)) count.odd += 1;
    }
  }
  const areFlags = cells.map(({ crosses, filled, odd }) => crosses > 0 && odd <= oddMax * filled);
  const labels = usualNames('label').flat();
  const hasOwn = header.some((name, place) => labels.includes(columnKey(name)) && !areFlags[place]);
  const found = [...header.keys()].filter((place) => areFlags[place] && isFree(header[place] as string));
  return hasOwn || found.length < 2 ? [] : found;
}

const namedMax = 5;

function listed(names: readonly string[]): string {
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  return `${names.slice(0, namedMax).join(', ')}${more}`;
}
