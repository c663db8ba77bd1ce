// Counts label problems that do not prevent training. Each kind produces one warning, which names the first affected
// image.

import { plural } from '@thaw/common/text/number-text.ts';

/** The noun and the description of each kind of problem. The description follows a count such as "12 objects". */
const kinds = {
  cut: ['object', 'clipped to the image border'],
  outside: ['object', 'skipped: outside the image'],
  empty: ['object', 'skipped: zero area'],
  repeated: ['object', 'skipped: duplicate annotation'],
  ignored: ['object', 'ignored in training and evaluation: marked as crowd or difficult'],
  noMask: ['object', 'with a box but no polygon or mask: pixels in the box count as unlabeled'],
  noPoints: ['object', 'ignored in training and evaluation: no labeled keypoint'],
  otherClass: ['object', 'skipped: the class has no keypoints'],
  maskOutside: [
    'object',
    'with a mask that does not lie in its box: expected x before y, and RLE in column-major order',
  ],
  cornerBox: ['object', 'with a box that looks like two corners of its mask: expected x, y, width and height'],
  pointsOutside: [
    'object',
    'with most keypoints far from the box: expected x, y and visibility in the units of the box',
  ],
  subpixel: ['object', 'within the first pixel: the coordinates look normalized, but this format needs pixels'],
  maskSize: ['image', 'with a mask of a different size: the mask is resized'],
  scaled: ['image', 'listed with a different size: annotations are rescaled to the actual size'],
  otherSize: ['image', 'listed with a different size: annotations do not seem to use that size and are not rescaled'],
} as const;

export type MistakeKind = keyof typeof kinds;

export class LabelMistakes {
  readonly #counts = new Map<MistakeKind, { count: number; readonly first: string }>();

  /** Counts a problem. `where` is the image's id. */
  count(kind: MistakeKind, where: string): void {
    const found = this.#counts.get(kind) ?? { count: 0, first: where };
    found.count += 1;
    this.#counts.set(kind, found);
  }

  countOf(kind: MistakeKind): number {
    return this.#counts.get(kind)?.count ?? 0;
  }

  /** Warnings for the user, as sentences. */
  get warnings(): string[] {
    return [...this.#counts].map(([kind, { count, first }]) => {
      const [noun, what] = kinds[kind];
      return `${plural(count, noun)} ${what} (${count === 1 ? 'in' : 'first in'} ${first})`;
    });
  }
}
