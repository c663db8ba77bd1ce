// Lists a folder of a bucket. A page has 1,000 keys and names the next one, so a large folder would take one round trip
// per page. Instead, its keys are divided into ranges that are listed concurrently.
// Stores sort keys differently: SeaweedFS lists `jump/` before `jump rope/`, and AWS after it. So no comparison ends a
// range. Each starts after an existing key, and continues until it lists the key after which another range starts.

import { TextList } from '@thaw/common/data/columns.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { listPage, type ObjectPage, type PageRequest } from './list-objects.ts';
import type { BucketRoot } from './remote-root.ts';

export interface ListingOptions extends Pick<PageRequest, 'field' | 'isFlat'> {
  /** The listing is abandoned once it has more objects. */
  readonly objectsMax?: number;
}

interface KeyRange {
  /** The first path that the range has listed. */
  first?: string | undefined;
  /** The range that this one has reached, and the path that should be its first. Absent for the last range. */
  next?: { readonly range: KeyRange; readonly first: string | undefined };
}

const concurrency = 16;
/** A range's last page overlaps the next range. So that little is requested twice, each page earns this many ranges. */
const rangesPerPage = 0.25;

/**
 * Passes every object to `onPage` once, in no particular order. `folder` is a path below the root that is empty or ends
 * with a slash. Returns false if the listing was abandoned. Throws SourceNotFound.
 */
export async function listFolder(
  root: BucketRoot,
  folder: string,
  { objectsMax = Number.POSITIVE_INFINITY, ...request }: ListingOptions,
  onPage: (page: ObjectPage) => void,
): Promise<boolean> {
  const listed = new PathSet();
  /** Maps a path to the range that starts after it. */
  const ranges = new Map<string, KeyRange>();
  const guesses: string[] = [];
  let [running, newRangesMax, hasFailed] = [1, concurrency, false];

  const divideAfter = (paths: readonly string[]): Promise<void>[] => {
    const wanted = Math.min(concurrency - running, Math.floor(newRangesMax));
    const bounds = boundsAfter(paths, guesses, { wanted, fixedLength: folder.length });
    guesses.push(...bounds);
    newRangesMax -= bounds.length;
    running += bounds.length;
    const started = bounds.map(listFrom);
    for (const one of started) one.catch(() => undefined);
    return started;
  };
  const listFrom = async (guess: string): Promise<void> => {
    const path = await pathAfter(root, folder, { ...request, after: guess });
    if (path === undefined || listed.has(path) || ranges.has(path)) running -= 1;
    else await listRange(path);
  };
  const listRange = async (after: string, mayDivide = true): Promise<void> => {
    const range: KeyRange = {};
    ranges.set(after, range);
    const others: Promise<void>[] = [];
    try {
      for (let token: string | undefined; !hasFailed && listed.size <= objectsMax; ) {
        const page = await listPage(root, folder, { ...request, after, token });
        const objects = page.objects.filter(({ path }) => listed.add(path));
        onPage({ objects, folders: page.folders });
        newRangesMax += objects.length > 0 ? rangesPerPage : 0;
        const paths = page.objects.map(({ path }) => path).filter((path) => path !== after);
        range.first ??= paths[0];
        const end = paths.findIndex((path) => ranges.has(path));
        if (end >= 0) range.next = { range: ranges.get(paths[end] as string) as KeyRange, first: paths[end + 1] };
        token = page.token;
        if (range.next || token === undefined) break;
        if (mayDivide && !(request.isFlat && page.folders.length > 0)) others.push(...divideAfter(paths));
      }
    } catch (thrown) {
      hasFailed = true;
      throw thrown;
    } finally {
      running -= 1;
    }
    await Promise.all(others);
  };

  await listRange('', root.bucket.canStartAfter);
  if (!leadsToEnd(ranges.get('') as KeyRange)) {
    // This server's `start-after` does not continue its listing, so only its tokens are reliable.
    ranges.clear();
    await listRange('', false);
  }
  return listed.size <= objectsMax;
}

/** Returns the path of an object near a guessed one; undefined if there is none, or the server rejects the request. */
async function pathAfter(root: BucketRoot, folder: string, request: PageRequest): Promise<string | undefined> {
  try {
    return (await listPage(root, folder, { ...request, isProbe: true })).objects[0]?.path;
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code === 'SourceNotFound') return undefined;
    throw thrown;
  }
}

/** Whether each range continues the previous one, up to the end of the listing. */
function leadsToEnd(start: KeyRange): boolean {
  const visited = new Set<KeyRange>();
  for (let { next } = start; next; next = next.range.next) {
    if (visited.has(next.range) || (next.first !== undefined && next.first !== next.range.first)) return false;
    visited.add(next.range);
  }
  return true;
}

/** Shorter pages come from servers that are not worth several connections, or do not know `start-after`. */
const pageKeysMin = 100;

/**
 * Guesses up to `wanted` paths that lie between a page and the next earlier guess. The paths of a page agree up to some
 * character. Varying an earlier character gives ranges of a page or more, if later keys use the same alphabet.
 */
function boundsAfter(
  paths: readonly string[],
  guesses: readonly string[],
  { wanted, fixedLength }: { readonly wanted: number; readonly fixedLength: number },
): string[] {
  const [first = '', newest = ''] = [paths[0], paths.at(-1)];
  const isSorted = paths.every((path, i) => compareNames(paths[i - 1] ?? '', path) < 0);
  if (wanted < 1 || paths.length < pageKeysMin || !isSorted) return [];
  let common = fixedLength;
  while (common < first.length && first[common] === newest[common]) common += 1;
  const seen = new Set(paths.flatMap((path) => [...path.slice(common, common + 2)]));
  const alphabet = [...seen].filter((character) => character <= '~').sort();
  const [last] = guesses.filter((guess) => compareNames(guess, newest) > 0).sort(compareNames);
  // Half of a surrogate pair cannot be encoded in a URL.
  const isInRest = (bound: string): boolean =>
    !/\p{Cs}/u.test(bound) && compareNames(bound, newest) > 0 && (last === undefined || compareNames(bound, last) < 0);
  let bounds: string[] = [];
  for (let at = Math.max(fixedLength, common - 1); at >= fixedLength && bounds.length < wanted; at--) {
    // A character outside the alphabet belongs to a fixed part of the names, such as `clip_`.
    if (at < common && !alphabet.includes(newest[at] ?? '')) break;
    bounds = [...bounds, ...alphabet.map((character) => newest.slice(0, at) + character).filter(isInRest)];
  }
  if (bounds.length === 0) bounds = alphabet.map((character) => newest.slice(0, common) + character).filter(isInRest);
  const count = Math.min(wanted, bounds.length);
  return Array.from({ length: count }, (_, i) => bounds[Math.floor(((i + 1) * bounds.length) / (count + 1))] as string);
}

/** A set of object paths. They are packed, because a bucket may have more than a Set can hold. */
class PathSet {
  readonly #paths = new TextList();
  /** A hash table with linear probing. Each slot is a pair: a path's hash, and its index plus one. */
  #slots = new Int32Array(2 ** 8);

  get size(): number {
    return this.#paths.length;
  }

  has(path: string): boolean {
    return this.#slots[this.#slotOf(hashOf(path), path) + 1] !== 0;
  }

  /** Returns whether the path is new. */
  add(path: string): boolean {
    const hash = hashOf(path);
    const slot = this.#slotOf(hash, path);
    if (this.#slots[slot + 1] !== 0) return false;
    this.#paths.push(path);
    this.#slots[slot] = hash;
    this.#slots[slot + 1] = this.size;
    if (3 * this.size > this.#slots.length) this.#grow();
    return true;
  }

  /** Returns the offset of the path's slot, or else of the free slot for it. */
  #slotOf(hash: number, path?: string): number {
    const mask = this.#slots.length - 2;
    for (let slot = hash & mask; ; slot = (slot + 2) & mask) {
      const number = this.#slots[slot + 1] as number;
      if (number === 0 || (this.#slots[slot] === hash && this.#paths.at(number - 1) === path)) return slot;
    }
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let slot = 0; slot < old.length; slot += 2) {
      if (old[slot + 1] !== 0) this.#slots.set(old.subarray(slot, slot + 2), this.#slotOf(old[slot] as number));
    }
  }
}

/** FNV-1a. */
function hashOf(path: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < path.length; i++) hash = Math.imul(hash ^ path.charCodeAt(i), 0x01000193);
  return hash ^ (hash >>> 16);
}
