// Maps mask pixel values to classes: colors from CVAT's labelmap.txt, indices from a class list, or binary masks. The
// encoding is inferred from several masks, because one is not enough.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { background } from '@thaw/common/labels/label.ts';
import { type ClassList, findClassList } from '../classes/class-list.ts';
import { normalizeClassName } from '../classes/reserved-classes.ts';
import type { AnnotationSource, ListedMask } from '../listed-image.ts';
import type { PngValues } from './png-values.ts';
import { vocColor, voidColor } from './voc-colors.ts';

export interface MaskLegend {
  readonly names: readonly string[];
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
  /** Converts the pixel values of a mask. Throws DataInvalid for an unknown value. */
  read(png: PngValues, file: string): Pick<ListedMask, 'values' | 'names'>;
}

/** Returns the class of a pixel value: null for unlabeled pixels, undefined for an unknown value. */
type ClassOfValue = (value: number, png: PngValues) => string | null | undefined;

const white = 255;

/** Infers the legend from `examples`, a sample of the masks. Throws DataInvalid. */
export async function findMaskLegend(source: AnnotationSource, examples: readonly PngValues[]): Promise<MaskLegend> {
  const colors = await colorList(source);
  if (colors) {
    source.ledger.useFile(colors.file);
    const expected = `a color listed in ${colors.file}`;
    return legendOf((value, png) => colors.meaning(value, png), { names: colors.names, expected });
  }
  const values = new Set(examples.flatMap((png) => [...new Set(png.values)].map((value) => grayOf(value, png))));
  const list = await findClassList(source);
  if (list) source.ledger.useFile(list.file);
  return list ? namedLegend(list, values) : plainLegend(values);
}

interface LegendOptions {
  readonly names?: readonly string[];
  readonly warnings?: readonly string[];
  /** Words that follow "expected" in an error. */
  readonly expected: string;
}

function legendOf(meaning: ClassOfValue, { names = [], warnings = [], expected }: LegendOptions): MaskLegend {
  return {
    names,
    warnings,
    read(png, file) {
      const indices = new Map<number, number>();
      const found: (string | null)[] = [];
      let [before, index] = [-1, 0];
      const values = new Uint8Array(png.values.length);
      for (let i = 0; i < values.length; i++) {
        const value = png.values[i] as number;
        if (value !== before) {
          index = indices.get(value) ?? found.length;
          before = value;
          if (index === found.length) {
            const name = found.length < 255 ? meaning(value, png) : undefined;
            if (name === undefined) throw unknownValue(value, { png, file, expected });
            indices.set(value, index);
            found.push(name === null ? null : normalizeClassName(name));
          }
        }
        values[i] = index;
      }
      return { values, names: found };
    },
  };
}

function unknownValue(
  value: number,
  { png, file, expected }: { readonly png: PngValues; readonly file: string; readonly expected: string },
): ThawError {
  const at = png.values.indexOf(value);
  const [x, y] = [at % png.width, Math.floor(at / png.width)];
  const [column, row] = [(x * png.whole.width) / png.width, (y * png.whole.height) / png.height].map(Math.floor);
  const what = png.kind === 'colour' ? `the color ${colorText(value)}` : `the value ${value}`;
  return new ThawError('DataInvalid', `${file}: found ${what} at ${column}, ${row}; expected ${expected}`);
}

function colorText(color: number): string {
  return [color >> 16, (color >> 8) & 255, color & 255].join(',');
}

/** Returns the gray level of a value; -1 for a color whose channels differ. */
function grayOf(value: number, { kind }: PngValues): number {
  if (kind !== 'colour') return value;
  return value >> 16 === (value & 255) && ((value >> 8) & 255) === (value & 255) ? value & 255 : -1;
}

const colorRemedy =
  'class indices, or colors defined in a labelmap.txt next to the masks, with lines such as ' +
  '"background:0,0,0::" and "road:128,64,128::"';

/** Builds the legend for class indices from a class list, which may or may not start with the background. */
function namedLegend({ file, names: given }: ClassList, found: ReadonlySet<number>): MaskLegend {
  // If the class list starts at 1, then 0 is the background.
  const names = given[0] === undefined && found.has(0) ? [background, ...given.slice(1)] : given;
  const levels = [...found].filter((value) => value !== white);
  const hasBackground = names.some((name) => name !== undefined && normalizeClassName(name) === background);
  const isBinary = found.has(white) && levels.every((value) => value === 0) && names.length <= 2;
  const isShifted = !hasBackground && (names.length === 1 || levels.includes(names.length));
  const all = isShifted ? [background, ...names] : names;
  // LabelMe lists the ignore class first, and writes its pixels as -1.
  const listed = all[0] !== undefined && normalizeClassName(all[0]) === null ? all.slice(1) : all;
  const meaning: ClassOfValue = (value, png) => {
    const level = grayOf(value, png);
    if (level === white && listed.length <= white) return isBinary ? listed[1] : null;
    return listed[level];
  };
  const [first] = listed;
  const warnings =
    hasBackground || isShifted || first === undefined
      ? []
      : [`${file} has no background class, so mask value 0 means "${first}"`];
  const expected = found.has(-1)
    ? colorRemedy
    : `a class index below ${listed.length}, as listed in ${file}, or 255 for unlabeled`;
  return legendOf(meaning, { names: listed.filter((name) => name !== undefined), warnings, expected });
}

/** Builds the legend without a class list: binary masks, or classes named after their pixel values. */
function plainLegend(found: ReadonlySet<number>): MaskLegend {
  const levels = [...found].filter((value) => value >= 0).sort((a, b) => a - b);
  const top = levels.at(-1) ?? 0;
  if (levels.length <= 2 && (top === white || top === 1)) {
    const expected = found.has(-1)
      ? colorRemedy
      : `only 0 and ${top}, as in the other masks, or a classes.txt with class names`;
    return legendOf((value, png) => ({ 0: background, [top]: 'object' })[grayOf(value, png)], { expected });
  }
  const meaning: ClassOfValue = (value, png) => {
    const level = grayOf(value, png);
    if (level < 0) return undefined;
    return level === 0 ? background : level === white ? null : String(level);
  };
  const warnings = [
    'mask classes are named after their pixel values; add a classes.txt next to the masks to name them',
  ];
  return legendOf(meaning, { warnings, expected: colorRemedy });
}

interface ColorList {
  readonly file: string;
  readonly names: readonly string[];
  readonly meaning: ClassOfValue;
}

/** Finds CVAT's color map file. */
export function colorFile({ files }: Pick<AnnotationSource, 'files'>): string | undefined {
  return files.find((one) => /(^|\/)labelmap\.txt$/.test(one));
}

/** Parses CVAT's color map, which has one `name:r,g,b::` line per class, in class index order. */
async function colorList({ root, files }: AnnotationSource): Promise<ColorList | null> {
  const name = colorFile({ files });
  if (name === undefined) return null;
  const file = path.join(root, name);
  const names: string[] = [];
  const byColor = new Map<number, string>();
  for (const line of (await readFile(file, 'utf8')).split(/\r?\n/)) {
    const [, label, red, green, blue] = /^(?!#)(.+?):(?:(\d+),(\d+),(\d+))?:/.exec(line) ?? [];
    if (label === undefined) continue;
    const color =
      red === undefined ? vocColor(names.length) : (Number(red) << 16) | (Number(green) << 8) | Number(blue);
    names.push(label);
    byColor.set(color, label);
  }
  const meaning: ClassOfValue = (value, { kind, palette }) => {
    const color = kind === 'colour' ? value : kind === 'index' ? palette[value] : value * 0x010101;
    const label = color === undefined ? undefined : byColor.get(color);
    if (label !== undefined) return label;
    if (kind === 'grey') return value === white ? null : names[value];
    return color === voidColor ? null : undefined;
  };
  return { file, names, meaning };
}
