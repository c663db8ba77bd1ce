// Reads the class names in the front matter of a Hugging Face dataset card. Files that the `datasets` library did not
// write contain only class indices.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { previewText } from '@thaw/common/text/decode-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { parseDocument } from 'yaml';
import { nullIfMissing, readFile } from '../../storage/mounts.ts';
import { structureIn } from '../shared/cell-values.ts';
import { yamlText } from './read-text.ts';

/** The names of a field's classes by index, or those of its nested fields. */
export type ClassNames = readonly string[] | ReadonlyMap<string, ClassNames>;

export interface DatasetCard {
  readonly file: string;
  /** The class names of each column that has any. */
  readonly columns: ReadonlyMap<string, ClassNames>;
}

/** Number of folders that are searched for the card, as for data/CONFIG/SPLIT/0.parquet. */
const foldersMax = 4;

/** Returns the card that describes a data file or folder; null if the nearest README.md names no classes for it. */
export async function findDatasetCard(location: string): Promise<DatasetCard | null> {
  for (let [folder, level] = [location, 0]; level <= foldersMax; [folder, level] = [path.dirname(folder), level + 1]) {
    const file = path.join(folder, 'README.md');
    const bytes = await readFile(file).catch(nullIfMissing);
    if (bytes === null) continue;
    const columnsOf = (text: string) => columnsIn(frontMatter(text), path.relative(folder, location));
    if (columnsOf(previewText(bytes)).size === 0) return null;
    return { file, columns: columnsOf(yamlText(bytes, file)) };
  }
  return null;
}

/** Replaces class indices by their names. Any other value, such as -1, stays as it is. */
export function withClassNames(value: unknown, names: ClassNames | undefined): unknown {
  if (names === undefined) return value;
  const parsed = structureIn(value);
  if (Array.isArray(parsed)) return parsed.map((one) => withClassNames(one, names));
  if (!('get' in names)) return (/^\d+(\.0)?$/.test(String(value)) && names[Number(value)]) || value;
  if (!isFields(parsed)) return value;
  return Object.fromEntries(Object.entries(parsed).map(([key, one]) => [key, withClassNames(one, names.get(key))]));
}

/** A card with invalid YAML counts as having none. The failsafe schema keeps names such as `no` and `1.0` as text. */
function frontMatter(text: string): Fields {
  const [, yaml = ''] = /^\s*---\r?\n(.*?)\r?\n---/s.exec(text) ?? [];
  try {
    const document = parseDocument(yaml, { schema: 'failsafe' });
    return document.errors.length === 0 ? Object(document.toJS()) : {};
  } catch {
    return {};
  }
}

/** Returns the columns of the configurations that a path belongs to, without those on which they disagree. */
function columnsIn({ dataset_info: info, configs }: Fields, below: string): Map<string, ClassNames> {
  const all = [info].flat().filter(isFields);
  const parts = below.split(path.sep);
  const pathsOf = (name: unknown): string =>
    JSON.stringify([configs].flat().filter((one) => isFields(one) && one.config_name === name));
  const matching = all.filter(
    ({ config_name: name }) => parts.includes(String(name)) || pathsOf(name).includes(`"${parts[0]}/`),
  );
  const described = (matching.length > 0 ? matching : all).map(({ features }) => features);
  const columns = new Map<string, ClassNames>();
  for (const [name, features] of groupBy(described.flat().filter(isFields), (one) => String(one.name))) {
    const names = new Set(features.map((one) => JSON.stringify(one))).size === 1 && namesIn(features[0]);
    if (names) columns.set(name, names);
  }
  return columns;
}

/** Returns the class names in a feature's type, which may be nested in lists and structures. */
function namesIn(type: unknown): ClassNames | undefined {
  if (Array.isArray(type)) {
    const fields = new Map<string, ClassNames>();
    for (const field of type.filter(isFields)) {
      const names = namesIn(field);
      if (names) fields.set(String(field.name), names);
    }
    return fields.size > 0 ? fields : undefined;
  }
  if (!isFields(type)) return undefined;
  if (!isFields(type.class_label)) return namesIn(type.dtype ?? type.sequence ?? type.list ?? type.struct);
  const listed = Object.entries(Object(type.class_label.names));
  const names = listed.flatMap(([index, name], i) => (Number(index) === i && typeof name === 'string' ? [name] : []));
  // Numeric names add nothing, and a table's values could then be either indices or names.
  return names.length === listed.length && names.some((name) => !/^\d+$/.test(name)) ? names : undefined;
}
