// Resolves the keypoint definitions in a dataset's files to one skeleton, and fills in defaults.

import { isDeepStrictEqual } from 'node:util';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { keypointsMax, type Skeleton } from '@thaw/common/labels/skeleton.ts';
import type { ListedSkeleton } from '../listed-image.ts';
import { cocoPerson } from './coco-person.ts';

/** Default OKS sigma, between COCO's values for the face and for the limbs. */
const defaultSigma = 0.05;
/** Maximum length of a keypoint name. */
const nameCharactersMax = 100;

/** Throws DataInvalid if the definitions differ or one is invalid. */
export function resolveSkeleton([first, ...others]: readonly [ListedSkeleton, ...ListedSkeleton[]]): Skeleton {
  const skeleton = withDefaults(first);
  for (const other of others)
    requireSameKeypoints(withDefaults(other), skeleton, { location: other.location, of: first.location });
  return skeleton;
}

/** Throws DataInvalid unless two skeletons have the same keypoints. `of` is the source of the expected skeleton. */
export function requireSameKeypoints(
  { names }: Skeleton,
  expected: Skeleton,
  { location, of }: { readonly location: string; readonly of: string },
): void {
  if (isDeepStrictEqual(names, expected.names)) return;
  const at = names.findIndex((name, i) => name !== expected.names[i]);
  const [found, expectedText] =
    names.length === expected.names.length
      ? [`"${names[at]}" as keypoint ${at + 1}`, `"${expected.names[at]}"`]
      : [`${names.length} keypoints`, String(expected.names.length)];
  const remedy = names[at] === String(at + 1) ? '; name them with kpt_names in data.yaml' : '';
  throw new ThawError(
    'DataInvalid',
    `${location}: found ${found}; expected ${expectedText} as in ${of}: all objects need the same keypoints${remedy}`,
  );
}

function withDefaults(listed: ListedSkeleton): Skeleton {
  requireValid(listed);
  const isPerson = isCocoPerson(listed);
  const numbers = Array.from({ length: listed.count }, (_, point) => String(point + 1));
  const names = listed.names ?? (isPerson ? cocoPerson.names : numbers);
  return {
    names,
    mirrored: listed.mirrored ?? mirroredByName(names),
    sigmas: listed.sigmas ?? (isPerson ? cocoPerson.sigmas : names.map(() => defaultSigma)),
    links: listed.links?.length ? listed.links : isPerson ? cocoPerson.links : [],
  };
}

/** Detects the COCO body keypoints by their names or, if unnamed, by their count and flip pairs. */
function isCocoPerson({ count, names, mirrored }: ListedSkeleton): boolean {
  if (names) return isDeepStrictEqual(names.map(keyOf), cocoPerson.names.map(keyOf));
  return count === cocoPerson.names.length && isDeepStrictEqual(mirrored, mirroredByName(cocoPerson.names));
}

function requireValid({ location, count, names, mirrored, sigmas }: ListedSkeleton): void {
  const refuse = (found: string, expected: string): never => {
    throw new ThawError('DataInvalid', `${location}: found ${found}; expected ${expected}`);
  };
  if (!Number.isInteger(count) || count < 1 || count > keypointsMax)
    refuse(`${count} keypoints`, `1 to ${keypointsMax}`);
  if (names && names.length !== count) refuse(`${names.length} keypoint names`, String(count));
  const long = names?.find(({ length }) => length > nameCharactersMax);
  if (long) refuse(`a name of ${long.length} characters`, `at most ${nameCharactersMax}`);
  if (mirrored && (mirrored.length !== count || mirrored.some((other, point) => mirrored[other] !== point)))
    refuse(
      `flip_idx [${mirrored.join(', ')}]`,
      `the 0-based index of each keypoint's flip partner or itself (${count} values)`,
    );
  if (sigmas && (sigmas.length !== count || sigmas.some((sigma) => !(sigma > 0))))
    refuse(`the sigmas [${sigmas.join(', ')}]`, `${count} numbers above 0`);
}

const otherSide: ReadonlyMap<string, string> = new Map([
  ['left', 'right'],
  ['right', 'left'],
  ['l', 'r'],
  ['r', 'l'],
]);

/** Pairs keypoints whose names differ only in the side: left_eye and right_eye, LShoulder and RShoulder. */
function mirroredByName(names: readonly string[]): number[] {
  const keys = names.map(keyOf);
  const partners = keys.map((key) => keys.indexOf(key.replace(/\S+/g, (word) => otherSide.get(word) ?? word)));
  return partners.map((other, point) => (partners[other] === point ? other : point));
}

/** Normalizes a name to lowercase words. */
function keyOf(name: string): string {
  return (
    name
      .replace(/(?<=\p{Ll})(?=\p{Lu})|(?<=\p{Lu})(?=\p{Lu}\p{Ll})/gu, ' ')
      .toLowerCase()
      .replace(/^(left|right)|(left|right)$/g, ' $& ')
      .match(/\p{L}+|\p{N}+/gu)
      ?.join(' ') ?? name
  );
}
