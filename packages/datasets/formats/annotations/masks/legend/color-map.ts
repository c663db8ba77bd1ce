// Reads labelmap.txt, CVAT's map from mask colors to classes.

import path from 'node:path';
import { textOf } from '../../../records/read-text.ts';
import type { AnnotationSource } from '../../listed-image.ts';
import type { PngValues } from '../png-values.ts';
import { vocColor, voidColor } from '../voc-colors.ts';
import { white } from './binary-masks.ts';

/** Returns the class of a pixel value: null for unlabeled pixels, undefined for an unknown value. */
export type ClassOfValue = (value: number, png: Pick<PngValues, 'kind' | 'palette'>) => string | null | undefined;

interface ColorMap {
  readonly file: string;
  readonly names: readonly string[];
  readonly meaning: ClassOfValue;
}

/** Finds CVAT's color map file. */
export function colorMapFile({ files }: Pick<AnnotationSource, 'files'>): string | undefined {
  return files.find((one) => /(^|\/)labelmap\.txt$/.test(one));
}

/** Parses CVAT's color map, which has one `name:r,g,b::` line per class, in class index order. */
export async function readColorMap({ root, files, encoding }: AnnotationSource): Promise<ColorMap | null> {
  const name = colorMapFile({ files });
  if (name === undefined) return null;
  const file = path.join(root, name);
  const names: string[] = [];
  const byColor = new Map<number, string>();
  for (const line of (await textOf(file, { encoding }, 'a color map')).split('\n')) {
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
