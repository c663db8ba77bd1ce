// Finds which column of a list holds what: the one that the job names, the one with the documented name, or one with
// another usual name. Two candidates are an error; a column that is recognised but not used is named in a warning.

import path from 'node:path';
import { type EarlierRules, isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames, NamedColumn } from '@thaw/common/job/resolved-job.ts';
import type { SampleFiles } from '@thaw/common/modalities/modality.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import {
  columnKey,
  type ListColumns,
  type StretchColumns,
  timeKey,
  type UsualColumn,
  usualNames,
} from './column-names.ts';
import type { CsvRows, Row } from './list-rows.ts';
import { wholeRows } from './missing.ts';
import { otherTexts, type PairPlaces, usualPair } from './text-pairs.ts';
import { notSeconds, otherSets, setsPlace, unusedTimes } from './unused-columns.ts';

export interface ColumnWishes {
  readonly file: string;
  /** The job's field, which error messages name. */
  readonly field: string;
  readonly of: SampleFiles;
  /** Whether the list has labels; it does by default. */
  readonly hasLabels?: boolean | undefined;
  /** Name of the group column, from `spec.data.split.group`. */
  readonly group?: string | undefined;
  /** Names of further columns, from `spec.data.columns`. */
  readonly named?: ColumnNames | undefined;
  /** Whether a list may lack those further columns, because the names are those of another list. */
  readonly mayLackNamed?: boolean | undefined;
  /** Whether samples are two texts that are judged together; where it is absent, the list tells. */
  readonly hasPairs?: boolean | undefined;
  /** The rules by which a run was begun that is resumed. */
  readonly dataRules?: EarlierRules | undefined;
  /** Whether the rows are conversations, which have no column with a text. */
  readonly areConversations?: boolean | undefined;
}

const namesShownMax = 20;
/** Number of letters that no name of a column has. */
const nameLettersMax = 60;

/** Finds the columns of a list. Throws DataInvalid. */
export function findColumns({ header, rows }: CsvRows, wishes: ColumnWishes): ListColumns {
  const { file, field, group, dataRules } = wishes;
  const hasOwnNamesOnly = isReadBy(2, dataRules);
  const twice = header.find((name, place) => name !== '' && header.indexOf(name) !== place);
  if (twice !== undefined)
    throw new ThawError('DataInvalid', `${file}: found the column "${twice}" twice; names are unique`);
  const list = { header, rows };
  const required = (column: 'path' | 'label'): number =>
    namedPlace(column, header, wishes) ??
    columnOf(column, header) ??
    (hasOwnNamesOnly ? undefined : usualPlace(column, list, wishes)) ??
    refuse(column, header, wishes);
  const pair = pairPlaces(list, wishes);
  const sample = pair?.[0] ?? samplePlace(list, wishes);
  const places = {
    path: sample ?? required('path'),
    holdsSamples: sample !== undefined,
    textPair: pair?.[1],
    label: wishes.hasLabels === false ? undefined : required('label'),
  };
  const whole = { header, rows: wholeRows(rows, places) };
  // In lists with path and label, a column "ID" has always been one of the user's own.
  const isLoose = !header.includes('path') || !header.includes('label');
  const own = (column: string): number | undefined =>
    isLoose || header.includes(column) ? columnOf(column, header) : undefined;
  const groupPlace =
    group === undefined ? undefined : (columnOf(group, header) ?? (group === 'path' ? places.path : undefined));
  if (group !== undefined && groupPlace === undefined) refuse(group, header, wishes);
  const split = namedPlace('split', header, wishes) ?? own('split') ?? setsPlace(whole, columnOf('split', header));
  const likelyGroup = group === undefined && !hasOwnNamesOnly ? usualPlace('group', whole, wishes) : undefined;
  const stretch = wishes.of.hasStretches ? stretchPlaces(whole, wishes) : undefined;
  const isDivided = split !== undefined || field !== 'spec.data.source';
  const warnings = [
    ...(isDivided ? [] : otherSets(whole)),
    ...(stretch || !wishes.of.hasStretches ? [] : unusedTimes(whole)),
    ...(places.holdsSamples && places.label !== undefined
      ? textWarnings(whole, { ...places, others: [own('id'), split, groupPlace, likelyGroup] }, wishes)
      : []),
  ];
  return {
    ...places,
    id: own('id'),
    split,
    group: groupPlace,
    likelyGroup,
    stretch,
    warnings: hasOwnNamesOnly ? [] : warnings,
  };
}

/**
 * The columns of two texts that are judged together; undefined where samples are one text, or files. A job that names
 * one text alone means that one.
 */
function pairPlaces(list: CsvRows, wishes: ColumnWishes): PairPlaces | undefined {
  const { header, rows } = list;
  const { of, hasLabels, dataRules, hasPairs = hasLabels !== false && !isReadBy(3, dataRules) } = wishes;
  if (!hasPairs || of.standsInLists !== true) return undefined;
  const [first, second] = [namedPlace('text', header, wishes), namedPlace('textPair', header, wishes)];
  const usual = usualPair(header);
  if (second !== undefined)
    return [
      first ?? (usual?.[1] === second ? usual[0] : (samplePlace(list, wishes) ?? refuse('text', header, wishes))),
      second,
    ];
  if (wishes.hasPairs) return usual ?? refuse('text_pair', header, wishes);
  const hasOther = columnOf('text', header) !== undefined && columnOf('text', header) !== usual?.[0];
  const areFiles =
    namedPlace('path', header, wishes) !== undefined || header.some((_, place) => holdsFiles(rows, place, of));
  return first !== undefined || hasOther || areFiles ? undefined : usual;
}

interface TextPlaces extends Pick<ListColumns, 'path' | 'textPair' | 'label'> {
  readonly others: readonly (number | undefined)[];
}

/** Says which two texts are judged together, where the job does not, and which texts do not count. */
function textWarnings(
  list: CsvRows,
  { path: first, textPair, label, others }: TextPlaces,
  wishes: ColumnWishes,
): string[] {
  const { header } = list;
  const { field, named } = wishes;
  if (!field.startsWith('spec.')) return [];
  const name = `"${header[first]}"`;
  if (textPair !== undefined) {
    if (named?.textPair !== undefined) return [];
    return [
      `the columns ${name} and "${header[textPair]}" are judged together; data.columns: {text: ${name}} takes one text alone`,
    ];
  }
  const [other] = otherTexts(list, new Set([first, label, ...others]));
  if (other === undefined) return [];
  return [
    `the column "${other}" holds texts and does not count; data.columns: {text: ${name}, textPair: "${other}"} judges both together`,
  ];
}

/** Column with the samples themselves; undefined where files are listed. */
function samplePlace(list: CsvRows, wishes: ColumnWishes): number | undefined {
  const { header, rows } = list;
  const { of } = wishes;
  if (of.standsInLists !== true) return undefined;
  const said = namedPlace('text', header, wishes);
  if (said !== undefined || namedPlace('path', header, wishes) !== undefined) return said;
  const own = columnOf('text', header);
  if (own !== undefined) return own;
  if (header.some((_, place) => holdsFiles(rows, place, of))) return undefined;
  return usualPlace('text', list, wishes) ?? refuse('text', header, wishes);
}

function refuse(column: string, header: readonly string[], wishes: ColumnWishes): never {
  const { file, field, named, of, areConversations } = wishes;
  const [near] = nearest(column, header);
  const hint = near ? `; is "${near}" meant?` : '';
  const shown = header.slice(0, namesShownMax).map((name) => (/[,;]/.test(name) ? `"${name}"` : name));
  const more = header.length > namesShownMax ? ` and ${header.length - namesShownMax} more` : '';
  const isSample = (name: string): boolean =>
    name.length > nameLettersMax || of.extensions.has(path.extname(name).toLowerCase());
  const remark = areConversations
    ? ', as conversations have them, which task: chat learns'
    : header.some(isSample)
      ? ' in the first line, which looks like a sample and not like names'
      : '';
  const found = `found columns ${shown.join(', ')}${more}${remark}`;
  const isOfJob = field.startsWith('spec.') && (column === 'text' || column === 'path' || column === 'label') && !near;
  const remedy =
    isOfJob && named?.[column] === undefined ? `, or data.columns with its name here: {${column}: NAME}` : '';
  throw new ThawError('DataInvalid', `${file}: ${found}; expected a column "${column}"${hint}${remedy}`);
}

/** The column that the job names. Throws where the list must have it and does not. */
function namedPlace(column: NamedColumn, header: readonly string[], wishes: ColumnWishes): number | undefined {
  const name = wishes.named?.[column];
  if (name === undefined) return undefined;
  return columnOf(name, header) ?? (wishes.mayLackNamed ? undefined : refuse(name, header, wishes));
}

/** The column with exactly this name, or the only one with the name in another letter case. */
function columnOf(column: string, header: readonly string[]): number | undefined {
  const exact = header.indexOf(column);
  if (exact >= 0) return exact;
  const key = nameKey(column).toLowerCase();
  const places = [...header.keys()].filter((place) => nameKey(header[place] as string).toLowerCase() === key);
  return places.length === 1 ? places[0] : undefined;
}

/** A column with another usual name. Throws where two may be meant. */
function usualPlace(
  column: UsualColumn,
  { header, rows }: CsvRows,
  { file, field, of }: Pick<ColumnWishes, 'file' | 'field' | 'of'>,
  isFit: (place: number) => boolean = () => true,
): number | undefined {
  const keys = header.map(column === 'start' || column === 'end' ? timeKey : columnKey);
  for (const names of usualNames(column)) {
    const all = [...keys.keys()].filter((place) => names.includes(keys[place] as string) && isFit(place));
    // If there are both "video" and "file", one of them may hold names without an extension.
    const files = column === 'path' && all.length > 1 ? all.filter((place) => holdsFiles(rows, place, of)) : [];
    const [place, other] = files.length === 1 ? files : all;
    if (other === undefined && place === undefined) continue;
    if (other === undefined) return place;
    const isOfJob = field.startsWith('spec.');
    const jobField = column === 'group' ? 'spec.data.split.group' : `spec.data.columns.${column}`;
    const remedy = isOfJob ? `expected ${jobField} to name the right one` : `expected one column called "${column}"`;
    const found = `found the columns "${header[place as number]}" and "${header[other]}", either of which may be the ${column}`;
    throw new ThawError('DataInvalid', `${file}: ${found}; ${remedy}`);
  }
  return undefined;
}

function holdsFiles(rows: Iterable<Row>, place: number, { extensions }: SampleFiles): boolean {
  for (const { values } of rows) return extensions.has(path.extname(values[place] ?? '').toLowerCase());
  return false;
}

/** The columns with the times of stretches. In a list without them, each file is one sample. */
function stretchPlaces(list: CsvRows, wishes: ColumnWishes): StretchColumns | undefined {
  const { header } = list;
  const { file, dataRules } = wishes;
  const sure = (['start', 'end'] as const).map(
    (column) => namedPlace(column, header, wishes) ?? columnOf(column, header),
  );
  const isCertain = sure.some((place) => place !== undefined);
  const isOfSeconds = (place: number): boolean => isCertain || notSeconds(list, place) === undefined;
  const usual = (column: 'start' | 'end'): number | undefined =>
    isReadBy(2, dataRules) ? undefined : usualPlace(column, list, wishes, isOfSeconds);
  const [start, end] = [sure[0] ?? usual('start'), sure[1] ?? usual('end')];
  if (start !== undefined && end !== undefined) return { start, end, isCertain };
  if (isCertain) {
    const [found, lacking] = start === undefined ? [end, 'start'] : [start, 'end'];
    const name = header[found as number];
    throw new ThawError(
      'DataInvalid',
      `${file}: found a column "${name}" without "${lacking}"; expected both, or none`,
    );
  }
  return undefined;
}
