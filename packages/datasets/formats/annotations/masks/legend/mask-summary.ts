// Summarizes the pixel values of every mask, so that the legend is inferred from the whole dataset. Summaries are cached
// by file content.

import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { KeyedFile } from '@thaw/common/data/keyed-file.ts';
import { pMapIterable } from 'p-map';
import { z } from 'zod';
import { nullIfInvalid } from '../../../accounting/invalid-rows.ts';
import type { AnnotationSource } from '../../listed-image.ts';
import { decodeMask, type MaskFile } from '../decode-mask.ts';
import type { PngValues } from '../png-values.ts';

/** Cache subfolder with one file of summaries per dataset. */
export const maskSummaryFolder = 'masks';
/** Increment when the content of a summary changes. */
const cacheVersion = 1;
/** Number of masks that are decoded at a time. A large one takes tens of megabytes. */
export const masksAtOnce = 4;
/** A mask with more distinct values is invalid under any legend, so the others need not be recorded. */
const valuesMax = 1024;

const summarySchema = z.object({
  kind: z.enum(['index', 'grey', 'colour']),
  /** The value of white. */
  white: z.number(),
  /** The distinct pixel values. */
  values: z.array(z.number()),
  /** The nonzero values that fill a 3 x 3 square somewhere, which the pixels of an antialiased edge never do. */
  solid: z.array(z.number()),
  /** The range of the alpha channel, if the mask has one and is otherwise black. */
  alpha: z.object({ min: z.number(), max: z.number() }).optional(),
});

export type MaskSummary = z.infer<typeof summarySchema>;

/** Returns the summary of each mask that can be decoded. The error of any other is reported when its sample is read. */
export async function summarizeMasks(
  masks: readonly MaskFile[],
  { root, cacheDirectory }: Pick<AnnotationSource, 'root' | 'cacheDirectory'>,
): Promise<Map<MaskFile, MaskSummary>> {
  const name = digestOf(`${cacheVersion} ${root}`).slice(-32);
  const cache = cacheDirectory
    ? new KeyedFile(path.join(cacheDirectory, maskSummaryFolder, name))
    : new Map<string, unknown>();
  const summarize = async (mask: MaskFile): Promise<MaskSummary> => {
    const bytes = await mask.bytes();
    const key = digestOf(bytes).slice(-32);
    const { data: known } = summarySchema.safeParse(cache.get(key));
    if (known) return known;
    const summary = await summaryOf((part) => decodeMask(bytes, mask.location, part));
    cache.set(key, summary);
    return summary;
  };
  const summaries = new Map<MaskFile, MaskSummary>();
  const work = async (mask: MaskFile) => [mask, await summarize(mask).catch(nullIfInvalid)] as const;
  for await (const [mask, summary] of pMapIterable(masks, work, { concurrency: masksAtOnce }))
    if (summary) summaries.set(mask, summary);
  return summaries;
}

export type DecodePart = (part?: 'colour' | 'alpha') => Promise<PngValues>;

export async function summaryOf(decode: DecodePart): Promise<MaskSummary> {
  const png = await decode();
  const values = distinctValues(png);
  const summary = { kind: png.kind, white: png.white, values, solid: solidValues(png) };
  if (!png.hasAlpha || values.some((value) => value !== 0)) return summary;
  const levels = distinctValues(await decode('alpha'));
  return { ...summary, alpha: { min: Math.min(...levels), max: Math.max(...levels) } };
}

export function distinctValues({ values }: PngValues): number[] {
  const found = new Set<number>();
  let previous = -1;
  for (let i = 0; i < values.length; i++) {
    if (values[i] === previous) continue;
    previous = values[i] as number;
    if (found.add(previous).size === valuesMax) break;
  }
  return [...found];
}

function solidValues({ values, width, height }: PngValues): number[] {
  const found = new Set<number>();
  const isRun = (at: number, value: number): boolean =>
    values[at - 1] === value && values[at] === value && values[at + 1] === value;
  let known = 0;
  for (let y = 1; y < height - 1 && found.size < valuesMax; y++) {
    for (let at = y * width + 1, end = (y + 1) * width - 1; at < end; at++) {
      const value = values[at] as number;
      if (value === known || value === 0) continue;
      if (!isRun(at, value) || !isRun(at - width, value) || !isRun(at + width, value)) continue;
      found.add(value);
      known = value;
    }
  }
  return [...found];
}

/** Number of masks from which a single one can be recognized as an outlier. */
const outlierEvidenceMin = 10;

/** Returns how many of `count` masks may contradict an encoding without changing how the others are read. */
export function outliersMax(count: number): number {
  return count < outlierEvidenceMin ? 0 : Math.max(1, Math.floor(count / 100));
}

/** Returns the gray level or palette index of a value; -1 for a color whose channels differ. */
export function levelOf(value: number, { kind }: Pick<PngValues, 'kind'>): number {
  if (kind !== 'colour') return value;
  return value % 0x010101 === 0 ? value / 0x010101 : -1;
}
