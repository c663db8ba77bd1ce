// Lists a folder of a bucket. A page has 1,000 keys and names the next one, so a large folder would take one round trip
// per page. Instead, its keys are divided into ranges that are listed concurrently.

import { compareNames } from '@thaw/common/text/compare-names.ts';
import { listPage, type ObjectPage, type PageRequest } from './list-objects.ts';
import type { BucketRoot } from './remote-root.ts';

export interface ListingOptions extends Pick<PageRequest, 'field' | 'isFlat'> {
  /** The listing is abandoned once it has more objects. */
  readonly objectsMax?: number;
}

/** The paths after `after`, up to and including `last`. Empty for no bound. */
interface KeyRange {
  readonly after: string;
  readonly last: string;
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
  let [running, listed, newRangesMax, hasFailed] = [0, 0, concurrency, false];
  const listRange = async ({ after, last }: KeyRange): Promise<void> => {
    const others: Promise<void>[] = [];
    running += 1;
    try {
      for (let token: string | undefined, isOver = false; !isOver && !hasFailed && listed <= objectsMax; ) {
        const page = await listPage(root, folder, { ...request, after, token });
        const isBeyond = (path: string): boolean => last !== '' && compareNames(path, last) > 0;
        const isOwn = (path: string): boolean => compareNames(path, after) > 0 && !isBeyond(path);
        const objects = page.objects.filter(({ path }) => isOwn(path));
        onPage({ objects, folders: page.folders });
        listed += objects.length;
        newRangesMax += objects.length > 0 ? rangesPerPage : 0;
        token = page.token;
        const paths = page.objects.map(({ path }) => path);
        isOver = token === undefined || paths.some(isBeyond);
        // Keys in folders could lie after the page's last object.
        if (isOver || (request.isFlat && page.folders.length > 0)) continue;
        const wanted = Math.min(concurrency - running, Math.floor(newRangesMax));
        const bounds = boundsAfter(paths, { after, last }, { wanted, fixedLength: folder.length });
        newRangesMax -= bounds.length;
        for (const [i, bound] of bounds.entries()) {
          const other = listRange({ after: bound, last: bounds[i + 1] ?? last });
          other.catch(() => undefined);
          others.push(other);
        }
        last = bounds[0] ?? last;
      }
    } catch (thrown) {
      hasFailed = true;
      throw thrown;
    } finally {
      running -= 1;
    }
    await Promise.all(others);
  };
  await listRange({ after: '', last: '' });
  return listed <= objectsMax;
}

/** Shorter pages come from servers that are not worth several connections, or do not know `start-after`. */
const pageKeysMin = 100;

/**
 * Guesses up to `wanted` paths that divide the rest of a range. The paths of a page agree up to some character. Varying
 * an earlier character gives ranges of a page or more, if later keys use the same alphabet.
 */
function boundsAfter(
  paths: readonly string[],
  range: KeyRange,
  { wanted, fixedLength }: { readonly wanted: number; readonly fixedLength: number },
): string[] {
  const [first = '', newest = ''] = [paths[0], paths.at(-1)];
  // Directory buckets list their keys in no order.
  const isSorted = paths.every((path, i) => compareNames(paths[i - 1] ?? range.after, path) < 0);
  if (wanted < 1 || paths.length < pageKeysMin || !isSorted) return [];
  let common = fixedLength;
  while (common < first.length && first[common] === newest[common]) common += 1;
  const seen = new Set(paths.flatMap((path) => [...path.slice(common, common + 2)]));
  const alphabet = [...seen].filter((character) => character <= '~').sort();
  const isInRest = (bound: string): boolean =>
    compareNames(bound, newest) > 0 && (range.last === '' || compareNames(bound, range.last) < 0);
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
