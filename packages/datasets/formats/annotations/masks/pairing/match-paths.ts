// Finds the image of each mask by what their paths share. A word that recurs only among the masks, or only among the
// images, states a role and is left out: gtFine/ulm_01_gtFine_labelIds.png matches leftImg8bit/ulm_01_leftImg8bit.png.
// Names are compared first, and folders decide among images of the same name.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { withoutExtension } from '../../../shared/path-parts.ts';
import { commonSplitOfPath } from '../../pair-files.ts';
import { folderWords, hasLetter, isImageWord, isRoleWord, nameTokens, recurringWords, runsOf } from './path-words.ts';

export interface PathMatches {
  /** The image of each mask that has one. It has several only if they differ in nothing but the extension. */
  readonly imagesOf: ReadonlyMap<string, readonly string[]>;
  /** The masks that match several images equally well. */
  readonly ambiguous: ReadonlySet<string>;
}

interface ParsedPath {
  readonly file: string;
  /** The parts of the file name. */
  readonly tokens: readonly string[];
  /** The words of the folders that the other side also has. */
  readonly shared: readonly string[];
}

/** One way to compare names. */
interface NameRule {
  imageKey(image: ParsedPath): string;
  /** The keys to look up, in order of preference. */
  maskKeys(mask: ParsedPath): readonly string[];
  /** Set if the rule is too weak to add a mask to an image that already has one. */
  readonly isWeak?: true;
}

export function matchPaths(imageFiles: readonly string[], maskFiles: readonly string[]): PathMatches {
  const [images, masks] = [parsePaths(imageFiles, maskFiles), parsePaths(maskFiles, imageFiles)];
  const imagesOf = new Map<string, readonly string[]>();
  const ambiguous = new Set<string>();
  let rest = masks;
  for (const { imageKey, maskKeys, isWeak } of nameRules(images, masks)) {
    if (rest.length === 0) break;
    const byName = groupBy(images, imageKey);
    const byPath = groupBy(images, (image) => `${image.shared}/${imageKey(image)}`);
    const taken = new Set(isWeak ? [...imagesOf.values()].flat() : []);
    const candidatesOf = (mask: ParsedPath, key: string): readonly ParsedPath[] => {
      // Without a name, only the folders identify an image.
      if (key === '' && mask.shared.length === 0) return [];
      const exact = byPath.get(`${mask.shared}/${key}`);
      return exact ?? (key === '' ? [] : closestFolders(mask, byName.get(key) ?? []));
    };
    rest = rest.filter((mask) => {
      for (const key of maskKeys(mask)) {
        const found = preferImageFolders(candidatesOf(mask, key).filter((image) => !areInOtherSplits(image, mask)));
        if (found.length === 0 || found.some((file) => taken.has(file))) continue;
        if (found.every((file) => withoutExtension(file) === withoutExtension(found[0] ?? ''))) {
          imagesOf.set(mask.file, found);
          ambiguous.delete(mask.file);
          return false;
        }
        if (key !== '') ambiguous.add(mask.file);
      }
      return !ambiguous.has(mask.file);
    });
  }
  return { imagesOf, ambiguous };
}

function parsePaths(files: readonly string[], others: readonly string[]): ParsedPath[] {
  const otherFolders = new Map(others.map((file) => [path.posix.dirname(file), file]));
  const otherWords = new Set([...otherFolders.values()].flatMap(folderWords));
  return [...groupBy(files, path.posix.dirname).values()].flatMap((inFolder) => {
    const shared = folderWords(inFolder[0] as string).filter((word) => otherWords.has(word));
    return inFolder.map((file) => ({ file, tokens: nameTokens(file), shared }));
  });
}

/** Returns the rules from the strictest to the weakest. They are built on demand, because the first often suffices. */
function* nameRules(images: readonly ParsedPath[], masks: readonly ParsedPath[]): Generator<NameRule> {
  const stem = ({ file }: ParsedPath): string => path.posix.parse(file).name;
  yield { imageKey: stem, maskKeys: (mask) => [stem(mask)] };
  const whole = ({ tokens }: ParsedPath): string => tokens.join(' ');
  yield { imageKey: whole, maskKeys: (mask) => [whole(mask)] };
  // Roles may be whole tokens, as in 01_leftImg8bit, or be attached to a number, as in mask01.
  for (const wordsOf of [({ tokens }: ParsedPath) => tokens, (one: ParsedPath) => runsOf(whole(one))]) {
    const [imageWords, maskWords] = [images.map(wordsOf), masks.map(wordsOf)];
    const [isImageRole, isMaskRole] = [roleTest(imageWords, maskWords), roleTest(maskWords, imageWords)];
    const maskKeys = (mask: ParsedPath): string[] => {
      const words = wordsOf(mask);
      // A number after the role counts the masks of one image, as in scan_mask_2.
      const prefixes = words.flatMap((word, i) => (i > 0 && isMaskRole(word) ? [words.slice(0, i)] : []));
      return [...prefixes, words].map((kept) => kept.filter((word) => !isMaskRole(word)).join(' '));
    };
    const withoutRoles = (image: ParsedPath) => wordsOf(image).filter((word) => !isImageRole(word));
    yield { imageKey: (image) => wordsOf(image).join(' '), maskKeys };
    yield { imageKey: (image) => withoutRoles(image).join(' '), maskKeys };
  }
  // The mask's name extends the image's name in any way, and numbers may be padded differently.
  const unpadded = ({ tokens }: ParsedPath): string[] => tokens.map((token) => token.replace(/^0+(?=\d)/, ''));
  const prefixesOf = (tokens: readonly string[]) => tokens.map((_, i) => tokens.slice(0, tokens.length - i).join(' '));
  yield {
    imageKey: (image) => unpadded(image).join(' '),
    maskKeys: (mask) => prefixesOf(unpadded(mask)),
    isWeak: true,
  };
  // Each image has a folder of its own, with masks of any name.
  yield { imageKey: () => '', maskKeys: () => [''], isWeak: true };
}

/** Returns a test for the words that state the role of one side's files. */
function roleTest(
  names: readonly (readonly string[])[],
  other: readonly (readonly string[])[],
): (word: string) => boolean {
  const [recurring, shared] = [recurringWords(names), new Set(other.flat())];
  return (word) => hasLetter(word) && !shared.has(word) && (recurring.has(word) || isRoleWord(word));
}

/** More images of one name are not compared one by one. They match only if their folders share all words. */
const comparedImagesMax = 1000;

/** Returns the images whose folders share the most words with the mask's. */
function closestFolders(mask: ParsedPath, images: readonly ParsedPath[]): readonly ParsedPath[] {
  if (images.length > comparedImagesMax) return [];
  const scores = images.map(({ shared }) => shared.filter((word) => mask.shared.includes(word)).length);
  const best = Math.max(...scores);
  return images.filter((_, i) => scores[i] === best);
}

function areInOtherSplits(image: ParsedPath, mask: ParsedPath): boolean {
  if (String(image.shared) === String(mask.shared) && image.shared.length > 0) return false;
  const [one, other] = [commonSplitOfPath(image.file), commonSplitOfPath(mask.file)];
  return one !== undefined && other !== undefined && one !== other;
}

/** Chooses among files of one name, such as images/1.png and depth/1.png. */
function preferImageFolders(images: readonly ParsedPath[]): string[] {
  const rankOf = ({ file, shared }: ParsedPath): number => {
    const unshared = folderWords(file).filter((word) => !shared.includes(word));
    return unshared.every(isImageWord) ? 2 : Number(unshared.some(isImageWord));
  };
  const ranks = images.length > 1 ? images.map(rankOf) : [0];
  const best = ranks.reduce((one, other) => Math.max(one, other));
  return images.filter((_, i) => ranks[i] === best).map(({ file }) => file);
}
