// Makes one skeleton of what the files of a data set say of points, and fills in what they leave open.

import { isDeepStrictEqual } from 'node:util';
import { pointsMax, type Skeleton } from '@thaw/common/data/skeleton.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ListedSkeleton } from '../listed-picture.ts';
import { cocoPerson } from './coco-person.ts';

/** The sigma of a point of which nobody knows one: between those of COCO's face and of its limbs. */
const usualSigma = 0.05;
/** Characters of the longest name of a point. */
const nameCharactersMax = 100;

/** Throws DataInvalid where the lists differ, or one cannot be right. */
export function settleSkeleton([first, ...others]: readonly [ListedSkeleton, ...ListedSkeleton[]]): Skeleton {
  const skeleton = filledIn(first);
  for (const other of others) requireSamePoints(filledIn(other), skeleton, { place: other.place, of: first.place });
  return skeleton;
}

/** Throws DataInvalid unless two skeletons have the same points. `of`: where the expected one comes from. */
export function requireSamePoints(
  { names }: Skeleton,
  expected: Skeleton,
  { place, of }: { readonly place: string; readonly of: string },
): void {
  if (isDeepStrictEqual(names, expected.names)) return;
  const at = names.findIndex((name, i) => name !== expected.names[i]);
  const [found, wanted] =
    names.length === expected.names.length
      ? [`"${names[at]}" as point ${at + 1}`, `"${expected.names[at]}"`]
      : [`${names.length} points`, String(expected.names.length)];
  const remedy = names[at] === String(at + 1) ? '; kpt_names in data.yaml names them' : '';
  throw new ThawError(
    'DataInvalid',
    `${place}: found ${found}; expected ${wanted} as in ${of}: all objects have the same points${remedy}`,
  );
}

function filledIn(listed: ListedSkeleton): Skeleton {
  requireRight(listed);
  const isPerson = isCocoPerson(listed);
  const numbers = Array.from({ length: listed.count }, (_, point) => String(point + 1));
  const names = listed.names ?? (isPerson ? cocoPerson.names : numbers);
  return {
    names,
    mirrored: listed.mirrored ?? mirroredByName(names),
    sigmas: listed.sigmas ?? (isPerson ? cocoPerson.sigmas : names.map(() => usualSigma)),
    links: listed.links?.length ? listed.links : isPerson ? cocoPerson.links : [],
  };
}

/** Whether the points are COCO's of a body: by their names, or without any by their number and pairs. */
function isCocoPerson({ count, names, mirrored }: ListedSkeleton): boolean {
  if (names) return isDeepStrictEqual(names.map(keyOf), cocoPerson.names.map(keyOf));
  return count === cocoPerson.names.length && isDeepStrictEqual(mirrored, mirroredByName(cocoPerson.names));
}

function requireRight({ place, count, names, mirrored, sigmas, links = [] }: ListedSkeleton): void {
  const refuse = (found: string, expected: string): never => {
    throw new ThawError('DataInvalid', `${place}: found ${found}; expected ${expected}`);
  };
  if (!Number.isInteger(count) || count < 1 || count > pointsMax) refuse(`${count} points`, `1 to ${pointsMax}`);
  if (names && names.length !== count) refuse(`${names.length} names of points`, String(count));
  const long = names?.find(({ length }) => length > nameCharactersMax);
  if (long) refuse(`a name of ${long.length} characters`, `at most ${nameCharactersMax}`);
  if (mirrored && (mirrored.length !== count || mirrored.some((other, point) => mirrored[other] !== point)))
    refuse(`flip_idx [${mirrored.join(', ')}]`, `for each of ${count} points its partner or itself, counted from 0`);
  if (sigmas && (sigmas.length !== count || sigmas.some((sigma) => !(sigma > 0))))
    refuse(`the sigmas [${sigmas.join(', ')}]`, `${count} numbers above 0`);
  const stray = links.find((link) => link.some((point) => !Number.isInteger(point) || point < 0 || point >= count));
  if (stray) refuse('a line of the skeleton to a point that is not there', `lines between the ${count} points`);
}

const otherSide: ReadonlyMap<string, string> = new Map([
  ['left', 'right'],
  ['right', 'left'],
  ['l', 'r'],
  ['r', 'l'],
]);

/** Pairs points whose names differ in a word for the side: left_eye and right_eye, LShoulder and RShoulder. */
function mirroredByName(names: readonly string[]): number[] {
  const keys = names.map(keyOf);
  const partners = keys.map((key) => keys.indexOf(key.replace(/\S+/g, (word) => otherSide.get(word) ?? word)));
  return partners.map((other, point) => (partners[other] === point ? other : point));
}

/** The words of a name, in small letters. */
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
