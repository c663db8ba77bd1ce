// Maps mask pixel values to classes: colors from CVAT's labelmap.txt, indices from a class list, or binary masks. The
// encoding is inferred from several masks, because one is not enough.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type ClassList, findClassList } from '../classes/class-list.ts';
import { background, meantName } from '../classes/class-words.ts';
import type { ListedMask, RegionSource } from '../listed-picture.ts';
import type { PngValues } from './png-values.ts';
import { vocColour, voidColour } from './voc-colours.ts';

export interface MaskLegend {
  readonly names: readonly string[];
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
  /** Converts the pixel values of a mask. Throws DataInvalid for an unknown value. */
  read(png: PngValues, file: string): Pick<ListedMask, 'values' | 'names'>;
}

/** Returns the class of a pixel value: null for unlabeled pixels, undefined for an unknown value. */
type Meaning = (value: number, png: PngValues) => string | null | undefined;

const white = 255;

/** Infers the legend from `examples`, a sample of the masks. Throws DataInvalid. */
export async function findMaskLegend(source: RegionSource, examples: readonly PngValues[]): Promise<MaskLegend> {
  const colours = await colourList(source);
  if (colours) {
    const expected = `a color listed in ${colours.file}`;
    return legendOf((value, png) => colours.meaning(value, png), { names: colours.names, expected });
  }
  const values = new Set(examples.flatMap((png) => [...new Set(png.values)].map((value) => greyOf(value, png))));
  const list = await findClassList(source);
  return list ? namedLegend(list, values) : plainLegend(values);
}

interface Told {
  readonly names?: readonly string[];
  readonly warnings?: readonly string[];
  /** Words that follow "expected" in an error. */
  readonly expected: string;
}

function legendOf(meaning: Meaning, { names = [], warnings = [], expected }: Told): MaskLegend {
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
            found.push(name === null ? null : meantName(name));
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
  const what = png.kind === 'colour' ? `the color ${colourText(value)}` : `the value ${value}`;
  return new ThawError('DataInvalid', `${file}: found ${what} at ${column}, ${row}; expected ${expected}`);
}

function colourText(colour: number): string {
  return [colour >> 16, (colour >> 8) & 255, colour & 255].join(',');
}

/** Returns the gray level of a value; -1 for a color whose channels differ. */
function greyOf(value: number, { kind }: PngValues): number {
  if (kind !== 'colour') return value;
  return value >> 16 === (value & 255) && ((value >> 8) & 255) === (value & 255) ? value & 255 : -1;
}

const colourRemedy =
  'class indices, or colors defined in a labelmap.txt next to the masks, with lines such as ' +
  '"background:0,0,0::" and "road:128,64,128::"';

/** Builds the legend for class indices from a class list, which may or may not start with the background. */
function namedLegend({ file, names: given }: ClassList, found: ReadonlySet<number>): MaskLegend {
  // If the class list starts at 1, then 0 is the background.
  const names = given[0] === undefined && found.has(0) ? [background, ...given.slice(1)] : given;
  const levels = [...found].filter((value) => value !== white);
  const hasBackground = names.some((name) => name !== undefined && meantName(name) === background);
  const isBinary = found.has(white) && levels.every((value) => value === 0) && names.length <= 2;
  const isShifted = !hasBackground && (names.length === 1 || levels.includes(names.length));
  const all = isShifted ? [background, ...names] : names;
  // LabelMe lists the ignore class first, and writes its pixels as -1.
  const listed = all[0] !== undefined && meantName(all[0]) === null ? all.slice(1) : all;
  const meaning: Meaning = (value, png) => {
    const level = greyOf(value, png);
    if (level === white && listed.length <= white) return isBinary ? listed[1] : null;
    return listed[level];
  };
  const [first] = listed;
  const warnings =
    hasBackground || isShifted || first === undefined
      ? []
      : [`${file} has no background class, so mask value 0 means "${first}"`];
  const expected = found.has(-1)
    ? colourRemedy
    : `a class index below ${listed.length}, as listed in ${file}, or 255 for unlabeled`;
  return legendOf(meaning, { names: listed.filter((name) => name !== undefined), warnings, expected });
}

function plainLegend(found: ReadonlySet<number>): MaskLegend {
  const levels = [...found].filter((value) => value >= 0).sort((a, b) => a - b);
  const top = levels.at(-1) ?? 0;
  if (levels.length <= 2 && (top === white || top === 1)) {
    const expected = found.has(-1)
      ? colourRemedy
      : `only 0 and ${top}, as in the other masks, or a classes.txt with class names`;
    return legendOf((value, png) => ({ 0: background, [top]: 'object' })[greyOf(value, png)], { expected });
  }
  const meaning: Meaning = (value, png) => {
    const level = greyOf(value, png);
    if (level < 0) return undefined;
    return level === 0 ? background : level === white ? null : String(level);
  };
  const warnings = [
    'mask classes are named after their pixel values; add a classes.txt next to the masks to name them',
  ];
  return legendOf(meaning, { warnings, expected: colourRemedy });
}

interface ColourList {
  readonly file: string;
  readonly names: readonly string[];
  readonly meaning: Meaning;
}

/** Finds CVAT's color map file. */
export function colourFile({ files }: Pick<RegionSource, 'files'>): string | undefined {
  return files.find((one) => /(^|\/)labelmap\.txt$/.test(one));
}

/** Parses CVAT's color map, which has one `name:r,g,b::` line per class, in class index order. */
async function colourList({ root, files }: RegionSource): Promise<ColourList | null> {
  const name = colourFile({ files });
  if (name === undefined) return null;
  const file = path.join(root, name);
  const names: string[] = [];
  const byColour = new Map<number, string>();
  for (const line of (await readFile(file, 'utf8')).split(/\r?\n/)) {
    const [, label, red, green, blue] = /^(?!#)(.+?):(?:(\d+),(\d+),(\d+))?:/.exec(line) ?? [];
    if (label === undefined) continue;
    const colour =
      red === undefined ? vocColour(names.length) : (Number(red) << 16) | (Number(green) << 8) | Number(blue);
    names.push(label);
    byColour.set(colour, label);
  }
  const meaning: Meaning = (value, { kind, palette }) => {
    const colour = kind === 'colour' ? value : kind === 'index' ? palette[value] : value * 0x010101;
    const label = colour === undefined ? undefined : byColour.get(colour);
    if (label !== undefined) return label;
    if (kind === 'grey') return value === white ? null : names[value];
    return colour === voidColour ? null : undefined;
  };
  return { file, names, meaning };
}
