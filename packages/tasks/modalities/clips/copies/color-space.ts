// A copy keeps its video's color space, and is converted to RGB in the same way. ffmpeg's conversions round differently,
// so a common color space would make training frames up to two levels darker than those of inference. Pure.

import type { YuvLayout } from './copy-recipe.ts';

export interface ColorSpace {
  /** ffmpeg's names. */
  readonly matrix: string;
  readonly range: 'tv' | 'pc';
  /** ffmpeg converts frames without chroma subsampling with a higher precision. */
  readonly hasFullChroma: boolean;
}

const bt601 = 'bt470bg';

/** Parses a stream's description, such as `Video: h264, yuv420p(tv, bt709, progressive), 1280x720`. */
export function colorSpaceOf(stream: string): ColorSpace {
  const [, format = 'yuv420p', details = ''] = /, (\w+)(?:\(([^)]*)\))?, \d+x\d+/.exec(stream) ?? [];
  if (/rgb|bgr|gbr|pal8|gray|^ya|mono|bayer/.test(format)) return { matrix: bt601, range: 'pc', hasFullChroma: true };
  const [, matrix = bt601] = /(?:^|, )(bt709|bt2020nc|smpte240m|fcc)\b/.exec(details) ?? [];
  const range = format.startsWith('yuvj') || /\bpc\b/.test(details) ? 'pc' : 'tv';
  return { matrix, range, hasFullChroma: format.includes('444') };
}

/** Returns filters that restore the source video's color metadata and chroma format. */
export function colorFilters({ matrix, range, hasFullChroma }: ColorSpace, { chromaLocation }: YuvLayout): string[] {
  const upsampling = [
    `scale=flags=bicubic+accurate_rnd+bitexact:out_range=${range}:out_color_matrix=${matrix}`,
    'format=yuv444p',
  ];
  return [
    `setparams=colorspace=${matrix}:range=${range}:chroma_location=${chromaLocation}`,
    ...(hasFullChroma ? upsampling : []),
  ];
}
