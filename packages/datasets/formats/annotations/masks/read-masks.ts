// Reads the masks of a dataset with one legend, whether they are files or table cells.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { AnnotationSource, ListedMask } from '../listed-image.ts';
import { mergeMasks } from './convert-mask.ts';
import { decodeMask, type MaskFile } from './decode-mask.ts';
import { maskReader, rawReader } from './legend/binary-masks.ts';
import { colorMapFile } from './legend/color-map.ts';
import { applyLegend, findMaskLegend, type MaskLegend } from './legend/mask-legend.ts';
import { summarizeMasks } from './legend/mask-summary.ts';

export interface DatasetMasks {
  readonly legend: MaskLegend;
  /** Whether no pixel of a mask has a class. */
  isUnlabeled(mask: MaskFile): boolean;
  /** Reads the masks of one image and merges them. Throws DataInvalid. */
  read(masks: readonly MaskFile[]): Promise<ListedMask>;
}

export const whyEmpty = 'expected masks that contain more than background';

/** Infers the legend from all masks. `published` is the legend of a well-known dataset. Throws DataInvalid. */
export async function openMasks(
  masks: readonly MaskFile[],
  source: AnnotationSource,
  published?: MaskLegend,
): Promise<DatasetMasks> {
  const summaries = await summarizeMasks(masks, source);
  const all = [...summaries.values()];
  const isRaw = published !== undefined || colorMapFile(source) !== undefined;
  const reader = isRaw ? rawReader : maskReader(all);
  const legend = await findMaskLegend(source, all.map(reader.levels), published);
  const readOne = async (mask: MaskFile): Promise<ListedMask> => {
    const [bytes, summary] = [await mask.bytes(), summaries.get(mask)];
    const decode = (part?: 'colour' | 'alpha') => decodeMask(bytes, mask.location, part);
    return applyLegend(legend, await (summary ? reader.read(summary, decode) : decode()), mask.location);
  };
  return {
    legend,
    isUnlabeled(mask) {
      const summary = summaries.get(mask);
      const gray = { kind: 'grey', palette: [] } as const;
      return summary !== undefined && reader.levels(summary).every((level) => legend.classOf(level, gray) === null);
    },
    async read([first, ...others]) {
      let merged = await readOne(first as MaskFile);
      for (const mask of others) {
        const next = await readOne(mask);
        if (next.width !== merged.width || next.height !== merged.height) {
          const found = `found another size than in ${first?.location}, a mask of the same image`;
          throw new ThawError('DataInvalid', `${mask.location}: ${found}; expected masks that can be merged`);
        }
        merged = mergeMasks(merged, next);
      }
      return merged;
    },
  };
}
