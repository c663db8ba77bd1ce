// Counts characters of texts. Thaw tells places as Python counts them, where an emoji is one character and a line end
// of Windows two, and understands places by the other ways in which programs count.

/** How many characters a text has. */
export function charactersIn(text: string): number {
  return text.length - (text.match(/[\ud800-\udbff][\udc00-\udfff]/g)?.length ?? 0);
}

/**
 * Ways to count a text: how many characters a large sign, such as an emoji, and a line end of Windows are. The first
 * that fits is taken, so the usual ones come first.
 */
const ways = {
  /** Python, spaCy and Label Studio. */
  characters: { large: 1, lineEnd: 2 },
  /** JavaScript, and Doccano as it is set up: the units of UTF-16. */
  units: { large: 2, lineEnd: 2 },
  /**
   * Doccano where a project counts graphemes: whatever is seen as one letter is one, and so is a line end of Windows.
   */
  letters: null,
  /** Programs that read the text with \n as its only line end, in Python and in JavaScript. */
  plainCharacters: { large: 1, lineEnd: 1 },
  plainUnits: { large: 2, lineEnd: 1 },
} as const;

export type Counting = keyof typeof ways;
export const countings = Object.keys(ways) as readonly Counting[];

/** It is made when it is first needed, which would take each process 20 ms of its start. */
let segmenter: Intl.Segmenter | undefined;
function graphemesOf(text: string): Intl.Segments {
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  return segmenter.segment(text);
}

/** Signs of two units, which programs count as one character or as two. */
const wide = /\r\n|[\u{10000}-\u{10ffff}]/u;
/** Signs that are joined to a letter, and count as a part of it or as characters. */
const joined = /[\p{M}\p{Cf}\u1100-\u11ff]/u;

/** Whether programs may count the characters of a text in different ways. */
export function isCountedInWays(text: string): boolean {
  return wide.test(text) || joined.test(text);
}

/** Turns a place in a text into its index in JavaScript; undefined for one behind the end. */
export type PlaceReader = (place: number) => number | undefined;

/**
 * Reads places that a program has counted. The indices are those in the text with \n as its only line end where
 * `isPlain` is true, and else those in the text itself.
 */
export function placeReader(text: string, counting: Counting, isPlain = false): PlaceReader {
  const way = ways[counting];
  if (!(way ? wide.test(text) : isCountedInWays(text))) {
    return (place) => (place >= 0 && place <= text.length ? place : undefined);
  }
  const indices: number[] = [];
  let index = 0;
  const add = (sign: number, isLineEnd: boolean, width: number): void => {
    for (let i = 0; i < width; i++) indices.push(index);
    index += isPlain && isLineEnd ? 1 : sign;
  };
  if (!way) for (const { segment } of graphemesOf(text)) add(segment.length, segment === '\r\n', 1);
  for (let at = 0; way && at < text.length; ) {
    const isLineEnd = text.charCodeAt(at) === 13 && text.charCodeAt(at + 1) === 10;
    const isLarge = (text.codePointAt(at) ?? 0) > 0xffff;
    const units = isLineEnd || isLarge ? 2 : 1;
    add(units, isLineEnd, isLineEnd ? way.lineEnd : isLarge ? way.large : 1);
    at += units;
  }
  indices.push(index);
  return (place) => indices[place];
}
