// Character offsets in text. Thaw reports offsets in Unicode code points, as Python does (an emoji is one, CRLF two),
// and can read offsets that other tools counted differently.

/** Number of code points in a string. */
export function charactersIn(text: string): number {
  return text.length - (text.match(/[\ud800-\udbff][\udc00-\udfff]/g)?.length ?? 0);
}

/**
 * Offset conventions: the width of a non-BMP character (such as an emoji) and of CRLF. The first convention that fits
 * is used, so the common ones come first.
 */
const conventions = {
  /** Python, spaCy and Label Studio. */
  characters: { large: 1, lineEnd: 2 },
  /** JavaScript, and Doccano by default: UTF-16 code units. */
  units: { large: 2, lineEnd: 2 },
  /** Doccano in grapheme mode: each grapheme cluster counts as one, including CRLF. */
  letters: null,
  /** Python and JavaScript programs that normalize line endings to \n first. */
  plainCharacters: { large: 1, lineEnd: 1 },
  plainUnits: { large: 2, lineEnd: 1 },
} as const;

export type OffsetConvention = keyof typeof conventions;
export const offsetConventions = Object.keys(conventions) as readonly OffsetConvention[];

/** Created lazily, because it would add 20 ms to every process's startup. */
let segmenter: Intl.Segmenter | undefined;
function graphemesOf(text: string): Intl.Segments {
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  return segmenter.segment(text);
}

/** Sequences of two code units, which tools count as one character or as two. */
const wide = /\r\n|[\u{10000}-\u{10ffff}]/u;
/** Combining characters, which tools count separately or as part of a grapheme cluster. */
const joined = /[\p{M}\p{Cf}\u1100-\u11ff]/u;

/** Whether offsets in this text depend on the convention. */
export function hasAmbiguousOffsets(text: string): boolean {
  return wide.test(text) || joined.test(text);
}

/** Converts an offset to a JavaScript string index; undefined if it is past the end. */
export type OffsetConverter = (offset: number) => number | undefined;

/** Converts offsets of the given convention. If `isPlain`, the indices refer to the text with CRLF normalized to \n. */
export function offsetConverter(text: string, counting: OffsetConvention, isPlain = false): OffsetConverter {
  const convention = conventions[counting];
  if (!(convention ? wide.test(text) : hasAmbiguousOffsets(text))) {
    return (offset) => (offset >= 0 && offset <= text.length ? offset : undefined);
  }
  const indices: number[] = [];
  let index = 0;
  const add = (codeUnits: number, isLineEnd: boolean, width: number): void => {
    for (let i = 0; i < width; i++) indices.push(index);
    index += isPlain && isLineEnd ? 1 : codeUnits;
  };
  if (!convention) for (const { segment } of graphemesOf(text)) add(segment.length, segment === '\r\n', 1);
  for (let at = 0; convention && at < text.length; ) {
    const isLineEnd = text.charCodeAt(at) === 13 && text.charCodeAt(at + 1) === 10;
    const isLarge = (text.codePointAt(at) ?? 0) > 0xffff;
    const units = isLineEnd || isLarge ? 2 : 1;
    add(units, isLineEnd, isLineEnd ? convention.lineEnd : isLarge ? convention.large : 1);
    at += units;
  }
  indices.push(index);
  return (offset) => indices[offset];
}
