// Reads a list of samples row by row, with the columns that list-columns.ts has found. Paths start at the list's
// folder. A row that lacks something is refused with its line.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { CountList, TextList } from '@thaw/common/data/columns.ts';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { type Stretch, splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { joinQuestion } from '@thaw/common/modalities/texts/question-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import { type Listed, type ListedSample, SampleList } from '../../sample-list.ts';
import { setNamed } from '../folders/set-words.ts';
import { textClassTasks } from '../label-studio/write-tasks.ts';
import type { SampleFormat, SampleWishes } from '../sample-format.ts';
import { withLabelColumn } from '../tags/flag-columns.ts';
import { TagNumbers } from '../tags/tag-numbers.ts';
import { taggedRows } from '../tags/tagged-rows.ts';
import type { ListColumns, StretchColumns } from './column-names.ts';
import { readRows } from './csv-rows.ts';
import { FilesOnDisk } from './files-on-disk.ts';
import { structureText } from './json-rows.ts';
import { findColumns } from './list-columns.ts';
import type { CsvRows, Row } from './list-rows.ts';
import { isNothing, isUnlabelled, lackingColumn, requireNoGaps, wholeRows } from './missing.ts';
import { tellGroupsOfTexts, withOwnIds } from './shared-ids.ts';
import { withSources } from './source-columns.ts';
import { areStretches, stretchFrom } from './stretch-times.ts';
import { classLines, listWriter } from './write-list.ts';

const rowsAtOnce = 10_000;

export const sampleList: SampleFormat = {
  title: 'a list of samples',
  writers: [listWriter, classLines, textClassTasks],
  async find({ location, field, isFile }, wishes) {
    if (!isFile) return null;
    const read = () => readCsvList(location, field, wishes);
    return { read, files: async () => new Set([location, ...(await read()).samples.files]) };
  },
};

export interface CsvReading extends SampleWishes {
  /** A list that lies on no disk of this machine: its bytes, and the folder that its paths start from. */
  readonly remote?: { readonly bytes: Uint8Array; readonly root: string };
}

/** Reads a list. Throws SourceNotFound or DataInvalid. */
export async function readCsvList(file: string, field: string, reading: CsvReading): Promise<Listed> {
  const { of, group, mayMiss, remote, written: writing, dataRules, labels } = reading;
  const { list, known, tags, said } = await openList(file, field, reading);
  const { header, rows } = list;
  const isByEarlierRules = isReadBy(3, dataRules);
  const onDisk = new FilesOnDisk(isByEarlierRules ? undefined : of.extensions);
  const whole = { ...list, rows: wholeRows(rows, known) };
  const mayGroup = field === 'spec.data.source' && group === undefined && known.likelyGroup === undefined;
  const hasClasses = labels === undefined || labels === 'classes';
  const found = mayGroup && !isByEarlierRules ? withSources(known, whole, { of, hasClasses }) : known;
  const { columns, warnings: ofTimes } = await withoutOtherTimes(found, whole, async (location) => {
    const place = path.resolve(path.dirname(file), location);
    return remote ? null : ((await of.secondsOf?.(onDisk.find(place) ?? place)) ?? null);
  });
  if (remote && columns.holdsSamples) {
    const found = `${file} holds its ${of.noun}s itself`;
    throw new ThawError('NotSupported', `${field}: ${found}, which is read on this machine only; expected file:PATH`);
  }
  const root = remote?.root ?? path.dirname(file);
  const read = new SampleList(root);
  if (columns.likelyGroup !== undefined) read.groupColumn = header[columns.likelyGroup];
  const [lines, places] = [new CountList(), new TextList()];
  let unlabelled = 0;
  for (const row of rows) {
    if (isNothing(row, columns)) continue;
    if (isUnlabelled(row, columns)) {
      unlabelled += 1;
      continue;
    }
    const lacking = lackingColumn(row, columns);
    if (lacking !== undefined) {
      const id = row.values[columns.id ?? columns.path] || placeOf(row, file);
      read.lacking.push({ id, column: header[lacking] as string, line: row.line });
      continue;
    }
    const written = sampleOf(row, columns, { file, header, isRemote: remote !== undefined });
    const listed = tags ? tags.tagged(written) : written;
    const sample = columns.holdsSamples
      ? { ...listed, file, ...writing?.add(textOf(row, columns)) }
      : remote
        ? { ...listed, file: fileBelow(remote.root, listed.file, { file, row }) }
        : asOnDisk(listed, onDisk, { file, row });
    // A folder that cannot be listed may still have the file.
    const isFile = !remote && !columns.holdsSamples;
    if (mayMiss && isFile && onDisk.find(sample.file) === null && !existsSync(sample.file))
      read.missing.push(sample.id);
    else {
      read.push(sample);
      lines.push(row.line);
      if (columns.id !== undefined) places.push(row.place ?? '');
    }
    // This lets other work take its turn, such as handling a signal.
    if (lines.length % rowsAtOnce === 0) await turn();
  }
  if (tags) read.regionNames = tags.names;
  const idColumn = header[columns.id ?? -1];
  const samples = idColumn === undefined ? read : withOwnIds(read, { file, root, lines, places, column: idColumn });
  if (columns.holdsSamples && !isByEarlierRules) tellGroupsOfTexts(samples);
  if (!mayMiss) requireNoGaps(samples, file);
  requireUnique(samples, { file, lines, warnings: ofTimes });
  if (group !== undefined && columns.split !== undefined) requireWholeGroups(samples, { file, lines });
  samples.labelForm = list.labelForm;
  samples.lists.push({ file, lines, separator: list.separator });
  const warnings = [...said, ...ofTimes];
  if (unlabelled > 0) warnings.push(`${file}: ${plural(unlabelled, 'row')} without a label yet, left out`);
  const arePairs = columns.textPair === undefined ? undefined : true;
  if (samples.length + samples.missing.length + samples.lacking.length > 0) return { samples, warnings, arePairs };
  const held = unlabelled > 0 ? 'no row with a label' : 'no row below its header';
  throw new ThawError('DataInvalid', `${field}: ${file} holds ${held}`);
}

/** Reads the rows and finds their columns. Where samples may have several labels, each row has all of its sample. */
async function openList(file: string, field: string, reading: CsvReading) {
  const { of, group, encoding, remote, columns: named, mayLackNamed, dataRules, labels, hasPairs } = reading;
  const given = await readRows({ file, field, of, encoding, bytes: remote?.bytes, dataRules });
  const { areConversations, warnings = [] } = given;
  const wishes = { mayLackNamed, dataRules, hasPairs, areConversations, hasLabels: labels !== 'none' };
  const find = (list: CsvRows, columns = named) =>
    findColumns(list, { file, field, of, group, named: columns, ...wishes });
  if (labels !== 'tags') return { list: given, known: find(given), tags: null, said: warnings };
  const { columns, said = [], ...list } = withLabelColumn(given, { file, columns: named, group, mayLackNamed });
  const known = find(list, columns);
  const { rows, said: ofRows } = taggedRows(list, known, { file, separator: named?.separator });
  return { list: { ...list, rows }, known, tags: new TagNumbers(), said: [...warnings, ...said, ...ofRows] };
}

/** What a row is known by where it has no name of its own. */
function placeOf({ place, line }: Row, file: string): string {
  return `${path.basename(file)}:${place ?? line}`;
}

/** The text of a row, or two that are judged together. */
function textOf({ values }: Row, { path: first, textPair }: ListColumns): string {
  const text = values[first] ?? '';
  return textPair === undefined ? text : joinQuestion(text, values[textPair] ?? '');
}

/**
 * Ignores columns of times if they are times in a longer video that the files were cut out of, and no stretches of the
 * files.
 */
async function withoutOtherTimes(
  columns: ListColumns,
  { header, rows }: CsvRows,
  secondsOf: (location: string) => Promise<number | null>,
): Promise<{ readonly columns: ListColumns; readonly warnings: readonly string[] }> {
  const { stretch, warnings } = columns;
  if (!stretch || stretch.isCertain) return { columns, warnings };
  const are = await areStretches(rows, { ...columns, stretch }, secondsOf);
  const [start, end] = [header[stretch.start], header[stretch.end]];
  const remedy = `data.columns: {start: "${start}", end: "${end}"} makes them stretches`;
  if (are === true) return { columns, warnings };
  const why =
    are === false ? 'the files are shorter than that, and seem to be cut already' : 'no file tells its length';
  const said = `samples are whole files, in spite of the times in "${start}" and "${end}", because ${why}; ${remedy}`;
  return { columns: { ...columns, stretch: undefined }, warnings: [...warnings, said] };
}

interface Csv {
  readonly file: string;
  readonly header: readonly string[];
  /** True when paths are left as they are written, because the list is remote. */
  readonly isRemote: boolean;
}

/** Makes a sample of a row that lacks nothing. Throws DataInvalid where it has several values in one place. */
function sampleOf(row: Row, columns: ListColumns, { file, header, isRemote }: Csv): ListedSample {
  const { values, line, structures } = row;
  const value = (place: number): string => {
    const structure = structures?.get(place);
    if (!structure) return values[place] ?? '';
    const found = `column "${header[place]}" holds ${structureText(structure)}`;
    const holdsText = columns.holdsSamples && place === columns.path;
    const several = place === columns.label && Array.isArray(structure);
    const ofLabels = several ? '; imageTagging, videoTagging and textTagging learn several labels' : '';
    const expected = holdsText ? 'expected one text; task: chat learns conversations' : `expected one value${ofLabels}`;
    throw new ThawError('DataInvalid', `${file}:${line}: ${found}; ${expected}`);
  };
  const optional = (place: number | undefined): string | undefined => (place === undefined ? undefined : value(place));
  // An empty text is a bad sample, as an empty file is; its place in the list is its name.
  const isText = columns.holdsSamples && !structures?.has(columns.path);
  const location = isText ? placeOf(row, file) : value(columns.path);
  // Nothing but a text may be judged together with another one.
  optional(columns.textPair);
  const [label = '', split] = [optional(columns.label), optional(columns.split)];
  const set = split === undefined ? undefined : setNamed(split);
  if (split !== undefined && !set) {
    throw new ThawError('DataInvalid', `${file}:${line}: split: found "${split}"; expected ${splitNames.join(', ')}`);
  }
  const stretch = columns.stretch && stretchIn(values, columns.stretch, { place: `${file}:${line}`, header });
  // Stretches of one video show similar things, so they belong into one set.
  const ownGroup = optional(columns.group) ?? (stretch && location);
  const likelyGroup = columns.likelyGroup === undefined ? '' : (values[columns.likelyGroup] ?? '');
  return {
    id: optional(columns.id) ?? (stretch ? `${location} ${stretch.start}-${stretch.end ?? ''}` : location),
    file: isRemote ? location : path.resolve(path.dirname(file), location),
    label,
    ...(ownGroup !== undefined && { group: ownGroup }),
    ...(likelyGroup !== '' && { likelyGroup }),
    ...(set && { set }),
    ...(stretch && { stretch }),
  };
}

function stretchIn(
  values: readonly string[],
  columns: StretchColumns,
  { place, header }: { readonly place: string; readonly header: readonly string[] },
): Stretch {
  const [start = '', end = ''] = [values[columns.start], values[columns.end]];
  const stretch = stretchFrom(start, end);
  if (stretch) return stretch;
  const [first, last] = [`"${header[columns.start]}"`, `"${header[columns.end]}"`];
  const expected = `expected seconds from the start of the file in ${first} and ${last}, such as 12.5, the smaller first`;
  throw new ThawError('DataInvalid', `${place}: found a stretch from "${start}" to "${end}"; ${expected}`);
}

interface Place {
  readonly file: string;
  readonly row: Row;
}

/**
 * The address of a file in a remote list, which must be below the list's folder: its author may not make this machine
 * open others.
 */
function fileBelow(root: string, location: string, { file, row }: Place): string {
  const normal = path.posix.normalize(location);
  if (!/^(\/|\.\.(\/|$)|[a-z][a-z0-9+.-]*:)/i.test(normal)) return `${root}/${normal}`;
  const expected = "expected a path below the list's folder, such as pictures/1.png";
  throw new ThawError('DataInvalid', `${file}:${row.line}: found ${location}; ${expected}`);
}

/**
 * The sample with the name that its file has on this disk. A list from Windows has backslashes; the sample then gets
 * the same id as in a list from elsewhere.
 */
function asOnDisk(sample: ListedSample, onDisk: FilesOnDisk, { file, row }: Place): ListedSample {
  const found = onDisk.find(sample.file);
  if (found !== null) return found === sample.file ? sample : { ...sample, file: found };
  const location = path.relative(path.dirname(file), sample.file);
  if (/^[a-z]:[\\/]/i.test(location)) {
    const expected = "expected a path that starts at the list's folder, such as pictures/1.png";
    throw new ThawError('DataInvalid', `${file}:${row.line}: found ${location}, a path of Windows; ${expected}`);
  }
  if (!location.includes('\\')) return sample;
  const posix = location.replaceAll('\\', '/');
  const moved = path.resolve(path.dirname(file), posix);
  return {
    ...sample,
    ...(sample.id === location && { id: posix }),
    file: onDisk.find(moved) ?? moved,
  };
}

interface Lines {
  readonly file: string;
  /** Line of each sample in the list. */
  readonly lines: CountList;
}

interface Told extends Lines {
  /**
   * Warnings about columns, for example times that cannot be read as stretches, which would explain why a file is
   * listed twice.
   */
  readonly warnings: readonly string[];
}

/** Refuses repeated samples, because a file that is listed twice could be in two sets. */
function requireUnique(samples: SampleList, { file, lines, warnings }: Told): void {
  // A file may have several stretches, or samples written in it, which differ by their ids.
  const areInFiles = samples.stretches !== undefined || samples.files.at(0) === file || samples.offsets.length > 0;
  const files = areInFiles ? [] : [['file', samples.files] as const];
  for (const [what, values] of [['id', samples.ids] as const, ...files]) {
    if (!mayRepeat(values)) continue;
    const seen = new Map<string, number>();
    let place = 0;
    for (const value of values) {
      const line = lines.at(place) as number;
      const first = seen.get(value);
      if (first !== undefined)
        throw new ThawError(
          'DataInvalid',
          [`${file}:${line}: the ${what} "${value}" is also on line ${first}`, ...warnings].join('; '),
        );
      seen.set(value, line);
      place += 1;
    }
  }
}

function requireWholeGroups(samples: SampleList, { file, lines }: Lines): void {
  const sets = new Map<string, string>();
  let place = 0;
  for (const { group = '', set = '' } of samples) {
    const other = sets.get(nameKey(group)) ?? set;
    if (other !== set) {
      const found = `group "${group}" is in ${set} here and in ${other} above`;
      throw new ThawError('DataInvalid', `${file}:${lines.at(place)}: ${found}; expected one set`);
    }
    sets.set(nameKey(group), set);
    place += 1;
  }
}
