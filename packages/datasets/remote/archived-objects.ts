// Reports the samples whose objects are archived. They stay in the manifest, so that restoring them changes no split.

import { allowedText, type BadSampleLimit, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { pMapIterable } from 'p-map';
import { spread } from '../formats/shared/typical.ts';
import type { SampleList } from '../sample-list.ts';
import type { Assignment } from '../splits/related-samples.ts';
import type { BucketFolder } from '../storage/bucket-folder.ts';
import { isRefusal } from './object-faults.ts';

export interface ArchivedSample {
  /** The sample's index in the listing. */
  readonly index: number;
  readonly id: string;
}

const probedObjectsMax = 128;
const concurrency = 32;
const namedMax = 3;

/**
 * A restored object keeps its storage class, so only a read shows whether it is available. All objects of such classes
 * are tried only if some of them disagree. Throws BucketUnavailable.
 */
export async function archivedSamples(bucket: BucketFolder, { files, ids }: SampleList): Promise<ArchivedSample[]> {
  if (bucket.inArchive.size === 0) return [];
  const objects = Array.from(files, (file) => bucket.inArchive.get(file));
  const candidates = [...new Set(objects.filter((object) => object !== undefined))];
  const ifArchived = (object: string): Promise<string[]> =>
    bucket
      .withRanges(object, (read) => read(0, 1))
      .then(
        () => [],
        (thrown: unknown) => {
          if (!isRefusal(thrown)) throw thrown;
          return /InvalidObjectState/.test(thrown.message) ? [object] : [];
        },
      );
  const archivedAmong = async (some: readonly string[]): Promise<string[]> => {
    const found: string[] = [];
    for await (const one of pMapIterable(some, ifArchived, { concurrency })) found.push(...one);
    return found;
  };
  const probed = spread(candidates, probedObjectsMax);
  const { length } = await archivedAmong(probed);
  if (length === 0) return [];
  const archived = new Set(length === probed.length ? candidates : await archivedAmong(candidates));
  return objects.flatMap((object = '', index) =>
    archived.has(object) ? [{ index, id: ids.at(index) as string }] : [],
  );
}

/** Returns the warning. `sets` has each listed sample's split. Throws DataInvalid if a split exceeds the limit. */
export function archiveWarnings(
  archived: readonly ArchivedSample[],
  sets: Assignment,
  limit: BadSampleLimit,
): string[] {
  if (archived.length === 0) return [];
  const names = (samples: readonly ArchivedSample[]): string =>
    listText(
      samples.map(({ id }) => id),
      namedMax,
    );
  const remedy = '`thaw data check` lists them, and `aws s3api restore-object` restores them';
  for (const set of splitNames) {
    const own = archived.filter(({ index }) => sets[index] === set);
    const all = sets.filter((one) => one === set).length;
    if (own.length <= badSamplesAllowed(limit, all)) continue;
    const found = `${own.length} of ${all} ${set} samples are archived (InvalidObjectState): ${names(own)}`;
    const expected = `data.maxBadSamples allows at most ${allowedText(limit, all)}`;
    throw new ThawError('DataInvalid', `spec.data.source: ${found}; ${expected}; ${remedy}`);
  }
  return [
    `${plural(archived.length, 'sample is', 'samples are')} archived and cannot be read: ${names(archived)}; ${remedy}`,
  ];
}
