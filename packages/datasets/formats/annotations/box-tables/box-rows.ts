// Parses one row of a table of boxes. A box is four columns, or a cell with numbers, objects or parallel lists.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { background } from '@thaw/common/labels/label.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { type Fields, isFields } from '@thaw/common/text/parsed-fields.ts';
import { noGrouping } from '../../../splits/likely-groups.ts';
import { isMetadataField } from '../../accounting/metadata.ts';
import { isSampleFile } from '../../data-path.ts';
import { embeddedFile } from '../../records/parquet-file.ts';
import { booleanIn, isEmptyValue, numberIn, structureIn } from '../../shared/cell-values.ts';
import { splitNamed } from '../../shared/split-names.ts';
import { normalizeClassName } from '../classes/reserved-classes.ts';
import type { AnnotationSource, ListedImage } from '../listed-image.ts';
import { type BoxColumns, boxColumns } from './box-columns.ts';

export interface BoxRow extends Pick<ListedImage, 'location' | 'set' | 'group'> {
  /** The image's path as listed, or `embeddedFile`. */
  readonly image: string;
  /** The column of the image. */
  readonly column: string;
  /** The image size according to the table. */
  readonly size: SampleSize | undefined;
  readonly boxes: TableBox[];
}

export interface TableBox extends Pick<BoxColumns, 'layouts'> {
  readonly name: string;
  readonly numbers: readonly number[];
  readonly isIgnored: boolean;
}

/** Whether a record has an image and boxes. */
export function hasBoxes(record: Fields, source: AnnotationSource, isNested = false): boolean {
  const { path: image, coordinates, nested } = boxColumns(Object.keys(record), source, isNested);
  if (!isNested && image === undefined && fileColumn(record, source) === undefined) return false;
  if (coordinates || nested === undefined) return coordinates !== undefined;
  const [first] = itemsIn(record[nested]);
  return isFields(first) ? hasBoxes(first, source, true) : fourNumbers(first) !== undefined;
}

/** The class of all boxes in a table without a class column. */
const defaultClass = 'object';
const metadata = ['area', 'depth', 'channels', 'pose', 'truncated', 'occluded', 'IsOccluded', 'IsTruncated'];

/** What a cell's boxes take from the record that contains the cell. */
interface Inherited {
  readonly location: string;
  readonly parent?: string;
  readonly label?: unknown;
  readonly ignored?: unknown;
}

export class BoxRowReader {
  labelColumn: string | undefined;
  splitColumn: string | undefined;
  readonly #source: AnnotationSource;
  readonly #columns = new Map<string, BoxColumns>();

  constructor(source: AnnotationSource) {
    this.#source = source;
  }

  /** Throws DataInvalid. */
  read(record: Fields, location: string): BoxRow {
    const columns = this.#columnsOf(record, { location });
    const text = (column: string | undefined): string =>
      column === undefined ? '' : String(record[column] ?? '').trim();
    const { group, columns: named } = this.#source;
    const [image, set] = [text(columns.path), splitNamed(text(columns.split))];
    if (image === '') refuse(location, 'no image', `a path in the column "${named?.path ?? columns.path ?? 'path'}"`);
    if ((columns.split ?? named?.split) !== undefined && !set)
      refuse(
        location,
        `the split "${text(columns.split)}"`,
        `train, validation or test in "${columns.split ?? named?.split}"`,
      );
    if (![undefined, noGrouping, 'path'].includes(group) && text(columns.group) === '')
      refuse(location, 'no group', `a value in the column "${group}"`);
    this.splitColumn ??= columns.split;
    const [width = 0, height = 0] = [columns.width, columns.height].map(text).map(numberIn);
    const size = width > 0 && height > 0 ? { width, height } : undefined;
    return {
      image,
      column: columns.path ?? '',
      location,
      set,
      size,
      group: text(columns.group) || undefined,
      boxes: this.#boxesIn(record, { location }),
    };
  }

  #boxesIn(record: Fields, inherited: Inherited): TableBox[] {
    const { location, parent } = inherited;
    const { layouts, coordinates, ...columns } = this.#columnsOf(record, inherited);
    const { ledger } = this.#source;
    const used = [...Object.values(columns).filter((one) => one !== undefined), ...(coordinates ?? [])];
    ledger.useFields(record, { used, metadata, ...(parent && { parent }) }, location);
    const fullName = (name: string): string => (parent ? `${parent}.${name}` : name);
    if (columns.label !== undefined) this.labelColumn ??= fullName(columns.label);
    const cell = (role: 'label' | 'ignored') =>
      columns[role] === undefined ? inherited[role] : structureIn(record[columns[role]]);
    const [labels, flags] = [cell('label'), cell('ignored')];
    if (!coordinates && columns.nested === undefined && parent)
      refuse(location, `no box in "${parent}"`, 'a field "bbox"');
    const items = itemsIn(coordinates?.map((name) => record[name]) ?? (columns.nested && record[columns.nested]));
    if (Array.isArray(labels) && labels.length !== items.length)
      refuse(
        location,
        `${plural(labels.length, 'label')} for ${plural(items.length, 'box', 'boxes')}`,
        'one label per box',
      );
    if (items.length === 0 && !isEmptyValue(labels) && normalizeClassName(String(labels)) !== background)
      ledger.skip({
        kind: 'annotation',
        name: 'image-level',
        value: labels,
        location,
        remedy: 'a row without a box marks a background image',
      });
    return items.flatMap((item, i) => {
      const [label, ignored] = [labels, flags].map((all): unknown => (Array.isArray(all) ? all[i] : all));
      if (isFields(item)) {
        const name = fullName(columns.nested ?? '');
        return this.#boxesIn(ledger.withoutIgnored(item, location, name), { location, parent: name, label, ignored });
      }
      const numbers = fourNumbers(item) ?? refuse(location, `the box ${JSON.stringify(item)}`, 'four numbers');
      const column = this.labelColumn ?? this.#source.columns?.label;
      if (column !== undefined && (isEmptyValue(label) || typeof label === 'object'))
        refuse(location, 'a box without a class', `a class name in "${column}"`);
      return [{ name: String(label ?? defaultClass).trim(), numbers, layouts, isIgnored: booleanIn(ignored) === true }];
    });
  }

  /** Identifies columns by their names, and otherwise by the values of the first record with a box. */
  #columnsOf(record: Fields, { parent, location, label }: Inherited): BoxColumns {
    const header = Object.keys(record);
    const key = `${parent} ${header}`;
    const known = this.#columns.get(key);
    if (known) return known;
    const source = this.#source;
    let columns = boxColumns(header, source, parent !== undefined);
    const hasPath = parent || source.columns?.path || isImageCell(record[columns.path ?? ''], source);
    if (!hasPath) {
      const named = { ...source.columns, path: fileColumn(record, source) };
      columns = boxColumns(header, { ...source, columns: named });
    }
    const [first] = itemsIn(columns.coordinates?.map((name) => record[name]) ?? record[columns.nested ?? '']);
    if (first === undefined) return columns;
    if ((columns.label ?? label ?? source.columns?.label) === undefined && !isFields(first))
      columns = { ...columns, label: textColumnIn(record, Object.values(columns).flat(), location) };
    this.#columns.set(key, columns);
    return columns;
  }
}

function fileColumn(record: Fields, source: AnnotationSource): string | undefined {
  return Object.keys(record).find((name) => isImageCell(record[name], source));
}

function isImageCell(value: unknown, { of }: AnnotationSource): boolean {
  return typeof value === 'string' && (value === embeddedFile || isSampleFile(of, value));
}

/** Returns the only unused column that contains names. Throws DataInvalid if there are several. */
function textColumnIn(record: Fields, used: readonly unknown[], location: string): string | undefined {
  const [one, other] = Object.keys(record).filter((name) => {
    const [value] = [structureIn(record[name])].flat();
    const isName = typeof value === 'string' && value !== '' && (numberIn(value) ?? booleanIn(value)) === undefined;
    return isName && !used.includes(name) && !metadata.includes(name) && !isMetadataField(name, value);
  });
  if (other === undefined) return one;
  return refuse(
    location,
    `the columns "${one}" and "${other}", either of which may be the class`,
    'its name in data.columns: {label: NAME}',
  );
}

/** Returns the boxes or objects in a cell. Plain text separates boxes with semicolons. */
function itemsIn(cell: unknown): unknown[] {
  const value = structureIn(cell);
  const isAbsent = (one: unknown) =>
    isEmptyValue(one) || (typeof one === 'string' && /^(nan?|none|no_box)$/i.test(one));
  if ([value].flat().every(isAbsent)) return [];
  if (typeof value === 'string') return value.split(';').map((box) => box.trim().split(/[\s,]+/));
  return Array.isArray(value) && value.every((one) => typeof one === 'object') ? value : [value];
}

function fourNumbers(item: unknown): number[] | undefined {
  const numbers = Array.isArray(item) ? item.map(numberIn) : [];
  return numbers.length === 4 && numbers.every((one) => one !== undefined) ? numbers : undefined;
}

function refuse(location: string, found: string, expected: string): never {
  throw new ThawError('DataInvalid', `${location}: found ${found}; expected ${expected}`);
}
