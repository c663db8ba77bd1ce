// Counts mistakes in labels that do not prevent training. Each kind becomes one sentence with the first place where it
// occurs.

import { plural } from '@thaw/common/text/number-text.ts';

/** Kinds of mistakes, each with what it concerns and the words that follow "12 objects" or "1 object". */
const kinds = {
  cut: ['object', 'cut off at the edge of the picture'],
  outside: ['object', 'outside of the picture and left out'],
  empty: ['object', 'without an area and left out'],
  repeated: ['object', 'listed twice in the same place and taken once'],
  ignored: ['object', 'marked as a crowd or as difficult, and neither learned nor judged'],
  noOutline: ['object', 'with a box and no outline, so that the places of the box count as unlabelled'],
  noPoints: ['object', 'without a labelled point, and neither learned nor judged'],
  otherClass: ['object', 'of a class that has no points, and left out'],
  scaled: ['picture', 'listed with another size than it has, so that labels are scaled to it'],
  otherSize: ['picture', 'listed with another size than it has, which labels do not seem to be meant in'],
} as const;

export type MistakeKind = keyof typeof kinds;

export class LabelMistakes {
  readonly #counts = new Map<MistakeKind, { count: number; readonly first: string }>();

  /** Counts a mistake. `where`: the picture. */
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
