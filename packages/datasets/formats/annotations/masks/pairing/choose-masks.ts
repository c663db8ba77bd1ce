// Decides what to do with several masks of one image. Masks of the same type, such as scan_mask.png and scan_mask_1.png,
// are parts that belong together. Different types, such as class indices and their colored rendering, are alternatives.

import { groupBy } from '@thaw/common/data/group-by.ts';
import type { FoundMasks } from './find-masks.ts';
import { folderWords, hasLetter, nameTokens, recurringWords, runsOf } from './path-words.ts';

export interface ChosenMasks {
  /** The masks to merge for each image that has any. */
  readonly masksOf: ReadonlyMap<string, readonly string[]>;
  /** Masks of another type than the one that is read. */
  readonly alternatives: readonly string[];
  /** Masks whose image is missing. */
  readonly lost: readonly string[];
}

interface Match {
  readonly mask: string;
  readonly image: string;
  readonly appearance: number;
  readonly isNamed: boolean;
}

export function chooseMasks({ series, imagesOf, ambiguous }: FoundMasks): ChosenMasks {
  const matches = series.flatMap(({ files, appearance, isNamed }) =>
    files.flatMap((mask) => imagesOf.get(mask)?.map((image) => ({ mask, image, appearance, isNamed })) ?? []),
  );
  matches.sort((one, other) => (one.mask < other.mask ? -1 : 1));
  const masksOf = new Map<string, string[]>();
  const alternatives = new Set<string>();
  for (const type of typesByPreference(matches)) {
    const byImage = groupBy(type, ({ image }) => image);
    const repeated = [...byImage.keys()].filter((image) => masksOf.has(image)).length;
    // A type that covers other images completes the dataset, as when each split names its masks differently.
    const isAlternative = 2 * repeated > Math.min(byImage.size, masksOf.size);
    for (const [image, imageMatches] of byImage) {
      const masks = imageMatches.map(({ mask }) => mask);
      if (isAlternative || masksOf.has(image)) for (const mask of masks) alternatives.add(mask);
      else masksOf.set(image, masks);
    }
  }
  const unmatched = (file: string): boolean => !imagesOf.has(file) && !ambiguous.has(file);
  const lost: string[] = [];
  for (const { files } of series) {
    const isAlternative = 2 * files.filter((file) => alternatives.has(file)).length > files.length;
    for (const file of files.filter(unmatched)) isAlternative ? alternatives.add(file) : lost.push(file);
  }
  return { masksOf, alternatives: [...alternatives], lost: lost.sort() };
}

/** Words in the paths of masks that do not contain class labels. */
const otherContent = /\b(inst(ances?)?|panoptic|colou?r(ed|s)?|rgb|vi[sz]\w*|overlays?|edges?|pred(ictions?)?)\b/;

/** Groups masks by the words that their paths add to those of their images. */
function typesByPreference(matches: readonly Match[]): Match[][] {
  const ownWords = (wordsOf: (file: string) => string[], { mask, image }: Match): string[] => {
    const shared = wordsOf(image);
    return wordsOf(mask).filter((word) => !shared.includes(word));
  };
  const nameWords = (file: string): string[] => nameTokens(file).map((token) => token.replace(/\d+$/, ''));
  const inNames = new Map(matches.map((match) => [match, ownWords(nameWords, match).filter(hasLetter)]));
  const recurring = recurringWords([...inNames.values()]);
  // A word that does not recur is the id of one mask, unless it names a content.
  const isTypeWord = (word: string): boolean => recurring.has(word) || otherContent.test(runsOf(word).join(' '));
  const types = groupBy(matches, (match) =>
    [...ownWords(folderWords, match), ...(inNames.get(match) ?? []).filter(isTypeWord)].join(' '),
  );
  const ranked = [...types].map(([words, type]) => {
    const share = (has: (match: Match) => number) =>
      Math.round(type.reduce((sum, one) => sum + has(one), 0) / type.length);
    const isLabel = Number(!otherContent.test(words));
    return {
      type,
      rank: [isLabel, share(({ isNamed }) => Number(isNamed)), share(({ appearance }) => appearance), type.length],
    };
  });
  const compare = (one: readonly number[], other: readonly number[]): number =>
    other.map((value, i) => value - (one[i] as number)).find((difference) => difference !== 0) ?? 0;
  return ranked.sort((one, other) => compare(one.rank, other.rank)).map(({ type }) => type);
}
