// Merges the listings of several tables or sources into one dataset.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { mayRepeat } from '@thaw/common/text/text-key.ts';
import { SampleList, type SampleListing } from '../sample-list.ts';
import { mergeClasses } from './annotations/classes/remap-classes.ts';
import { requireSameKeypoints } from './annotations/keypoints/resolve-skeleton.ts';
import { requireLabelColumns } from './tags/label-coverage.ts';

export interface ListingPart {
  /** The split or file, for messages. */
  readonly name: string;
  readonly listing: SampleListing;
  /** The split of all its samples; absent to leave their splits unchanged. */
  readonly set: SplitName | undefined;
  /** Makes an id unique across the parts. */
  readonly idOf: (id: string) => string;
}

/** `field` is the job field to name in errors. Throws DataInvalid if the parts do not fit together. */
export function mergeListings(root: string, parts: readonly ListingPart[], field: string): SampleListing {
  const samples = new SampleList(root);
  for (const part of parts) append(samples, part, field);
  if (parts.length > 1) requireDisjoint(samples, field);
  const required = { labels: samples.annotationClasses, owner: 'the other tables' };
  for (const { name, listing } of parts) requireLabelColumns(listing, { ...required, location: `${field}: ${name}` });
  const columns = parts.map(({ listing }) => listing.labelColumns).filter((names) => names !== undefined);
  const labelColumns = columns[0]?.filter((name) => columns.every((names) => names.includes(name)));
  // Splits with the same columns produce the same warnings.
  const warnings = [...new Set(parts.flatMap(({ listing }) => listing.warnings))];
  const inAll = (what: string, has: (listing: SampleListing) => unknown): boolean => {
    const filled = parts.filter(({ listing }) => listing.samples.length > 0);
    const names = filled.filter(({ listing }) => has(listing)).map(({ name }) => name);
    if (names.length === 0 || names.length === filled.length) return names.length > 0;
    const found = `found ${what} in ${names.join(' and ')}, but not in the others`;
    throw new ThawError('DataInvalid', `${field}: ${found}; expected the same columns in all of them`);
  };
  inAll('time ranges', (listing) => listing.samples.timeRanges);
  inAll('inline samples', (listing) => listing.samples.offsets.length > 0);
  if (parts.every(({ set }) => !set)) inAll('a split column', (listing) => listing.samples.at(0)?.set);
  const arePairs = inAll('text pairs', (listing) => listing.arePairs);
  const areParts = parts.every(({ listing }) => listing.areParts);
  return {
    samples,
    warnings,
    ...(labelColumns && { labelColumns }),
    ...(areParts && { areParts }),
    ...(arePairs && { arePairs }),
  };
}

function append(samples: SampleList, { name, listing, set, idOf }: ListingPart, field: string): void {
  const part = listing.samples;
  samples.skeleton ??= part.skeleton;
  if (part.skeleton && samples.skeleton)
    requireSameKeypoints(part.skeleton, samples.skeleton, { location: `${field}.${name}`, of: 'the training set' });
  const remap = mergeClasses(samples, part.annotationClasses);
  for (const sample of part) samples.push({ ...remap(sample), id: idOf(sample.id), ...(set && { set }) });
  samples.lists.push(...part.lists);
  samples.labelForm ??= part.labelForm;
  samples.groupColumn ??= part.groupColumn;
  samples.likelyGroupSource ??= part.likelyGroupSource;
  samples.searched ??= part.searched;
  samples.segmentCount += part.segmentCount;
  for (const id of part.missing) samples.missing.push(idOf(id));
  if ((set ?? 'train') === 'train') samples.missingClasses = samples.missingClasses.concat(part.missingClasses);
  for (const one of part.lacking) samples.lacking.push({ ...one, id: idOf(one.id) });
  for (const one of part.misplaced) samples.misplaced.push({ ...one, id: idOf(one.id) });
}

function requireDisjoint(samples: SampleList, field: string): void {
  if (samples.offsets.length > 0 || !mayRepeat(samples.files)) return;
  const setOf = new Map<string, SplitName | undefined>();
  for (const { file, set } of samples) {
    const other = setOf.get(file) ?? set;
    if (other !== set) {
      const location = field.endsWith('.folders') ? `${field}.${set}` : `${field} (${set})`;
      const expected = 'expected each sample in only one split';
      throw new ThawError('DataInvalid', `${location}: ${file} is also in the ${other} set; ${expected}`);
    }
    setOf.set(file, set);
  }
}
