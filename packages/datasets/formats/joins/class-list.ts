// Finds the file that names the class codes of a table, such as classInd.txt or Charades_v1_classes.txt. A file counts
// only if it has a different name for every code.

import path from 'node:path';
import { previewText, requireText } from '@thaw/common/text/decode-text.ts';
import { isFields } from '@thaw/common/text/parsed-fields.ts';
import type { SampleList } from '../../sample-list.ts';
import { readFile, storageOf } from '../../storage/mounts.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { datasetFile, type Encoding } from '../records/read-text.ts';
import { structureIn } from '../shared/cell-values.ts';
import { wordsOf } from '../shared/split-names.ts';
import { separatedRows } from '../tables/separated-rows.ts';
import type { DatasetFiles } from './dataset-files.ts';
import { rejectShiftedClasses } from './shifted-classes.ts';

/** Class names by code. */
type ClassNames = ReadonlyMap<string, string>;

const listName = /(class|label|categor|vocab|action|names)[^/]*\.(txt|csv|tsv|json)$/i;
const [listsMax, listBytesMax] = [50, 2 ** 20];

export interface ClassListSource extends Encoding {
  readonly dataset: DatasetFiles;
  readonly ledger: InputLedger;
  /** Name of the label column, which selects among several lists: verb_class selects verb_classes.csv. */
  readonly column: string;
  /** The classes of an existing model, which must include some of the names. */
  readonly modelClasses: readonly string[] | undefined;
}

interface FittingList {
  readonly file: string;
  readonly list: ClassNames;
  /** The name of each label. */
  readonly names: readonly string[];
  readonly score: number;
}

/** Replaces class codes by their names, if exactly one list fits best. Throws DataInvalid. */
export async function nameClasses(samples: SampleList, source: ClassListSource): Promise<void> {
  const { dataset, ledger, column, modelClasses } = source;
  const labels = [...samples.labels, ...samples.annotationClasses].filter((label) => label !== '');
  if (modelClasses && labels.every((label) => modelClasses.includes(label))) return;
  const { root, files } = dataset.listed;
  const candidates = [...files].filter(
    (file) => listName.test(file) && !ledger.isUsed(path.join(root, file)) && !ledger.ignore.patternOf(file),
  );
  const fitting: FittingList[] = [];
  for (const file of candidates.slice(0, listsMax)) {
    const list = await readClassNames(path.join(root, file), labels, source);
    const names = namesFor(labels, list);
    const score = wordsOf(column).filter((word) => path.basename(file).toLowerCase().includes(word)).length;
    if (names?.some((name) => modelClasses?.includes(name) ?? true)) fitting.push({ file, list, names, score });
  }
  const [best, ...others] = fitting.sort((a, b) => b.score - a.score);
  if (!best || others.some(({ names, score }) => score === best.score && String(names) !== String(best.names))) return;
  const byLabel = new Map(labels.map((label, i) => [label, best.names[i] as string]));
  const nameOf = (label: string): string => byLabel.get(label) ?? label;
  samples.rename(nameOf);
  samples.annotationClasses = samples.annotationClasses.map(nameOf);
  if (labels.some((label) => best.list.has(label) && nameOf(label) !== label))
    rejectShiftedClasses(samples, { file: path.join(root, best.file), names: best.list.values(), root });
  ledger.useFile(path.join(root, best.file));
  ledger.extend('labels', `with the class names in ${best.file}`);
}

/** Returns the name of each label, which is a code or already a name; null if the list does not fit. */
function namesFor(labels: readonly string[], list: ClassNames): string[] | null {
  const known = new Set(list.values());
  if (labels.length === 0 || known.size < list.size) return null;
  const names = labels.map((label) => list.get(label) ?? [label, withoutBrackets(label)].find((one) => known.has(one)));
  return names.every((name) => name !== undefined) ? names : null;
}

/** Something-Something writes its classes with and without the brackets around placeholders. */
export function withoutBrackets(label: string): string {
  return label.replace(/[[\]]/g, '');
}

/** A file that does not fit the labels may be anything, so only a fitting one has to be valid text. */
async function readClassNames(file: string, labels: readonly string[], source: Encoding): Promise<ClassNames> {
  if ((await storageOf(file).stat(file)).bytes > listBytesMax) return new Map();
  const bytes = await readFile(file);
  const preview = classNamesIn(previewText(bytes, source.encoding), file, labels);
  if (!labels.every((label) => preview.has(label)) && !namesFor(labels, preview)) return new Map();
  return classNamesIn(requireText(bytes, datasetFile(file, source, 'class names')), file, labels);
}

function classNamesIn(text: string, file: string, labels: readonly string[]): ClassNames {
  const pairs = /\.json$/i.test(file) ? jsonPairs(structureIn(text)) : linePairs(text.replace(/\r\n?/g, '\n'));
  // A code has a digit, and may come before or after its name.
  const isCode = (cell = ''): boolean => /^[a-z]?\d+$/i.test(cell);
  const side = [0, 1].find((index) => pairs.slice(1).every((pair) => isCode(pair[index]) && pair[1 - index]));
  if (side === undefined)
    return byPosition(
      pairs.map((pair) => pair.join(' ')),
      labels,
    );
  const named = pairs.filter((pair) => isCode(pair[side]) && !pair[1 - side]?.split(' ').every(isCode));
  return new Map(named.map((pair) => [pair[side] as string, pair[1 - side] as string]));
}

/** Numbers a plain list from 0 or 1, if the labels show where the numbers start. */
function byPosition(names: readonly string[], labels: readonly string[]): ClassNames {
  const first = labels.includes('0') ? 0 : labels.includes(String(names.length)) ? 1 : undefined;
  return new Map(names.map((name, index) => [first === undefined ? name : String(first + index), name]));
}

function jsonPairs(value: unknown): (readonly string[])[] {
  const textOf = (one: unknown): string => [one].flat().join(' ');
  if (Array.isArray(value)) return value.some(isFields) ? [] : value.map((name) => [textOf(name)]);
  return isFields(value) ? Object.entries(value).map(([key, one]) => [key, textOf(one)]) : [];
}

function linePairs(text: string): (readonly string[])[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const separator = ['\t', ',', ';'].find((one) => lines.every((line) => line.includes(one)));
  if (separator) return Array.from(separatedRows(text, separator), ({ values }) => values.slice(0, 2));
  const spaced = lines.map((line) => /^([a-z]?\d+):? +(.+)$/i.exec(line.trim()) ?? /^(.+) (\d+)$/.exec(line.trim()));
  return lines.map((line, i) => (spaced.includes(null) ? [line.trim()] : (spaced[i]?.slice(1) ?? [])));
}
