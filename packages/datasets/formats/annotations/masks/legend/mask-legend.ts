// Maps mask pixel values to classes: colors from labelmap.txt, indices from a class list, or the values themselves. The
// encoding is inferred from all masks, and a few outliers do not change it.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { background } from '@thaw/common/labels/label.ts';
import { type ClassList, findClassList } from '../../classes/class-list.ts';
import { normalizeClassName } from '../../classes/reserved-classes.ts';
import type { AnnotationSource, ListedMask } from '../../listed-image.ts';
import { mapRuns } from '../convert-mask.ts';
import type { PngValues } from '../png-values.ts';
import { classIndexMax, white } from './binary-masks.ts';
import { type ClassOfValue, readColorMap } from './color-map.ts';
import { levelOf, outliersMax } from './mask-summary.ts';

export interface MaskLegend {
  readonly names: readonly string[];
  readonly classOf: ClassOfValue;
  /** How the values are read, for the summary of the dataset. */
  readonly text: string;
  /** The valid values, as words that follow "expected" in an error. */
  readonly expected: string;
  /** Set if the legend defines colors. Any other legend has only gray levels or palette indices. */
  readonly hasColors?: true;
  /** Warnings for the user, one sentence each. */
  readonly warnings?: readonly string[];
}

/** The distinct levels of each mask; -1 stands for any color that is not gray. */
type MaskLevels = readonly (readonly number[])[];

/** Infers the legend. `published` is that of a well-known dataset, which labelmap.txt overrides. Throws DataInvalid. */
export async function findMaskLegend(
  source: AnnotationSource,
  masks: MaskLevels,
  published?: MaskLegend,
): Promise<MaskLegend> {
  const colors = await readColorMap(source);
  if (colors) {
    const { file, names, meaning: classOf } = colors;
    source.ledger.useFile(file);
    const text = `colors from ${path.basename(file)}`;
    return { names, classOf, text, expected: `a color listed in ${file}`, hasColors: true };
  }
  if (published) return published;
  const list = await findClassList(source);
  if (list) source.ledger.useFile(list.file);
  const legend = list ? namedLegend(list, masks) : plainLegend(masks);
  if (countWith(masks, white) === 0) return legend;
  const name = legend.classOf(white, { kind: 'grey', palette: [] });
  const reading = name === null ? 'marks unlabeled pixels' : name ? `is the class "${name}"` : 'is invalid';
  return { ...legend, text: `${legend.text}; 255 ${reading} (to change this, ${whiteRemedy(name === null)})` };
}

function whiteRemedy(isUnlabeled: boolean): string {
  return `list the values in a labelmap.txt, with the line "${isUnlabeled ? 'NAME' : '__ignore__'}:255,255,255::"`;
}

/** Builds the legend for a class list, which may or may not start with the background. */
function namedLegend({ file, names: given }: ClassList, masks: MaskLevels): MaskLegend {
  // If the class list starts at 1, then 0 is the background.
  const names = given[0] === undefined && countWith(masks, 0) > 0 ? [background, ...given.slice(1)] : given;
  const hasBackground = names.some((name) => name !== undefined && normalizeClassName(name) === background);
  const spread = spreadLegend({ file, names }, masks, hasBackground);
  if (spread) return spread;
  // A rare last class shifts the list too, but a single mask does not.
  const exceedsList = countWith(masks, names.length) > Math.min(1, outliersMax(masks.length));
  const isShifted = !hasBackground && (names.length === 1 || exceedsList);
  const all = isShifted ? [background, ...names] : names;
  // LabelMe lists the ignore class first, and writes its pixels as -1.
  const listed = all[0] !== undefined && normalizeClassName(all[0]) === null ? all.slice(1) : all;
  const whiteClass = names.length <= 2 && areBinary(masks, white) ? listed[1] : null;
  const [first] = listed;
  const isZeroNamed = !hasBackground && !isShifted && first !== undefined;
  return {
    names: listed.filter((name) => name !== undefined),
    classOf: byLevel((level) => (level === white && listed.length <= white ? whiteClass : listed[level])),
    text: `class indices from ${path.basename(file)}`,
    expected: `a class index below ${listed.length}, as listed in ${file}, or 255${whiteClass ? '' : ' for unlabeled'}`,
    warnings: isZeroNamed ? [`${file} has no background class, so mask value 0 means "${first}"`] : [],
  };
}

/** Assigns the names to gray levels such as 0, 128 and 255 in ascending order; undefined unless their numbers agree. */
function spreadLegend({ file, names }: ClassList, masks: MaskLevels, hasBackground: boolean): MaskLegend | undefined {
  const listed = names.filter((name) => name !== undefined);
  const fits = (levels: readonly number[]): boolean =>
    areSpread(levels) &&
    levels.every((level) => level === 0 || level > names.length) &&
    (levels.length === listed.length || (levels.length === listed.length + 1 && !hasBackground && levels[0] === 0));
  const levels = [commonLevels(masks), levelsIn(masks)].find(fits);
  if (!levels) return undefined;
  const all = levels.length > listed.length ? [background, ...listed] : listed;
  return {
    names: all,
    classOf: byLevel((level) => all[levels.indexOf(level)]),
    text: `the gray levels ${levels.join(', ')} in the order of ${path.basename(file)}`,
    expected: `one of the gray levels ${levels.join(', ')}, as in the other masks`,
  };
}

/** Builds the legend without a class list: binary masks, or classes named after their pixel values. */
function plainLegend(masks: MaskLevels): MaskLegend {
  const top = [white, 1].find((level) => areBinary(masks, level));
  if (top !== undefined) {
    return {
      names: [],
      classOf: byLevel((level) => ({ 0: background, [top]: 'object' })[level]),
      text: `binary, with the values 0 and ${top}`,
      expected: `only 0 and ${top}, as in the other masks, or a classes.txt with class names`,
    };
  }
  const isWhiteUnlabeled = !isWhiteAClass(masks);
  const naming = 'mask classes are named after their pixel values';
  const unlabeled = isWhiteUnlabeled && countWith(masks, white) > 0 ? ', and 255 marks unlabeled pixels' : '';
  const nameOf = (level: number): string | null => (level === white && isWhiteUnlabeled ? null : String(level));
  return {
    names: [],
    classOf: byLevel((level) => (level === 0 ? background : nameOf(level))),
    text: 'one class per pixel value',
    expected: 'at most 255 distinct values in a mask',
    warnings: [`${naming}${unlabeled}; add a classes.txt next to the masks to name them`],
  };
}

/** Whether the masks have only the levels 0 and `top`, apart from outliers. */
function areBinary(masks: MaskLevels, top: number): boolean {
  const others = masks.filter((levels) => levels.some((level) => level !== 0 && level !== top));
  // Next to 0 and 1, a further index is a rare class.
  if (top === 1 && others.some((levels) => levels.some((level) => level > 0 && level <= classIndexMax))) return false;
  const agreeing = countWith(masks, top) - countWith(others, top);
  return agreeing > others.length && others.length <= outliersMax(masks.length);
}

/** White is an object if it occurs this many times more often on plain black than next to class indices. */
const aloneRatioMin = 10;

/** The value 255 marks unlabeled pixels next to class indices. Anywhere else, it is the brightest class. */
function isWhiteAClass(masks: MaskLevels): boolean {
  const withWhite = masks.filter((levels) => levels.includes(white));
  const withIndices = withWhite.filter((levels) => levels.some((level) => level > 0 && level !== white));
  const alone = countWith(withWhite, 0) - countWith(withIndices, 0);
  const isBinaryObject = alone > Math.max(outliersMax(masks.length), aloneRatioMin * withIndices.length);
  return isBinaryObject || areSpread(commonLevels(masks));
}

/** Minimum typical distance between gray levels that were chosen to be distinguishable by eye. */
const spreadGapMin = 8;

/** Whether ascending levels are spread over the gray scale, unlike class indices, which are small or consecutive. */
function areSpread(levels: readonly number[]): boolean {
  const grays = levels.filter((level) => level !== white);
  const gaps = levels.slice(1).map((level, i) => level - (levels[i] as number));
  const medianGap = gaps.sort((a, b) => a - b)[(gaps.length - 1) >> 1] ?? 0;
  return medianGap >= spreadGapMin && grays.some((level) => level > classIndexMax) && Math.max(...grays) < white;
}

/** Returns the levels that occur in more masks than outliers could account for, in ascending order. */
function commonLevels(masks: MaskLevels): number[] {
  return levelsIn(masks, outliersMax(masks.length) + 1);
}

/** Returns the levels that occur in at least `masksMin` masks, in ascending order. */
function levelsIn(masks: MaskLevels, masksMin = 1): number[] {
  const counts = new Map<number, number>();
  for (const levels of masks) for (const level of levels) counts.set(level, (counts.get(level) ?? 0) + 1);
  return [...counts]
    .flatMap(([level, count]) => (level >= 0 && count >= masksMin ? [level] : []))
    .sort((a, b) => a - b);
}

function countWith(masks: MaskLevels, level: number): number {
  return masks.filter((levels) => levels.includes(level)).length;
}

/** Adapts a function of gray levels or palette indices. Any other color is unknown. */
export function byLevel(classOf: (level: number) => string | null | undefined): ClassOfValue {
  return (value, png) => {
    const level = levelOf(value, png);
    return level < 0 ? undefined : classOf(level);
  };
}

/** Converts the pixel values of a mask to classes. Throws DataInvalid for an unknown value. */
export function applyLegend(legend: MaskLegend, png: PngValues, location: string): ListedMask {
  const indices = new Map<number, number>();
  const names: (string | null)[] = [];
  const values = mapRuns(png.values, (value, at) => {
    const known = indices.get(value);
    if (known !== undefined) return known;
    const name = names.length < 255 ? legend.classOf(value, png) : undefined;
    if (name === undefined) throw new ThawError('DataInvalid', `${location}: ${unknownValueText(legend, png, at)}`);
    indices.set(value, names.length);
    return names.push(name === null ? null : normalizeClassName(name)) - 1;
  });
  return { kind: 'mask', width: png.width, height: png.height, values, names, size: png.whole };
}

const colorRemedy =
  'class indices, or colors defined in a labelmap.txt next to the masks, with lines such as ' +
  '"background:0,0,0::" and "road:128,64,128::"';

function unknownValueText({ expected, hasColors }: MaskLegend, png: PngValues, at: number): string {
  const value = png.values[at] as number;
  const [x, y] = [at % png.width, Math.floor(at / png.width)];
  const [column, row] = [(x * png.whole.width) / png.width, (y * png.whole.height) / png.height].map(Math.floor);
  const color = [value >> 16, (value >> 8) & 255, value & 255].join(',');
  const found = png.kind === 'colour' ? `the color ${color}` : `the value ${value}`;
  return `found ${found} at ${column}, ${row}; expected ${levelOf(value, png) < 0 && !hasColors ? colorRemedy : expected}`;
}
