// Lists the samples of a job's dataset, from one source or from one source per split.

import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { splitNames } from '@thaw/common/data/manifest.ts';
import type { SeenSamples } from '@thaw/common/data/trained-samples.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { DataFormat, ResolvedSplit } from '@thaw/job/resolved-job.ts';
import { InputLedger } from './formats/accounting/input-ledger.ts';
import { unusedWarnings } from './formats/accounting/unused-warnings.ts';
import { DataPath } from './formats/data-path.ts';
import { findData, supportsTables } from './formats/formats.ts';
import { type ListingPart, mergeListings } from './formats/merge-listings.ts';
import type { SampleReadOptions } from './formats/sample-format.ts';
import { tarsAt } from './formats/tars/tar-shards.ts';
import { type IndexOptions, locate } from './locate-source.ts';
import type { ListedSample, SampleList, SampleListing } from './sample-list.ts';
import { noGrouping } from './splits/likely-groups.ts';
import { storageOf } from './storage/mounts.ts';

export interface DataSpec extends Pick<SampleReadOptions, 'labels' | 'of' | 'columns' | 'encoding' | 'endMark'> {
  readonly source: string;
  /** Format of the source; detected if absent. */
  readonly format?: DataFormat | undefined;
  readonly split: ResolvedSplit;
  /** Set if the job has its own fractions, which replace the dataset's splits. */
  readonly splitsAgain?: true;
  /** The samples that the job's initial model was trained on; absent if it has no record. */
  readonly seen?: SeenSamples | undefined;
  /** See `Fractions`. */
  readonly heldOutMax?: number | undefined;
  /** Set if the job may search for its head, which needs folds that keep groups intact. */
  readonly hasHeadSearch?: true;
  /** Maximum fraction of listed samples with a missing file or value. Default: 0. */
  readonly missingMax?: number | undefined;
  /** Number of such samples that a small dataset may have, whatever the fraction. Default: 0. */
  readonly badSampleFloor?: number | undefined;
  readonly ignore?: readonly string[] | undefined;
}

const sourceField = 'spec.data.source';
const foldersField = 'spec.data.split.folders';

/** Lists the samples. `main` is the source's path. Throws SourceNotFound, DataInvalid or NotSupported. */
export async function listSamples(
  { split, format: requestedFormat, missingMax, ...known }: DataSpec,
  main: string,
  { written, ledger, ...options }: IndexOptions & Pick<SampleReadOptions, 'written' | 'ledger'>,
): Promise<SampleListing & { readonly format: DataFormat }> {
  const trainLocation = split.kind === 'explicit' ? await locate(split.train, `${foldersField}.train`, options) : main;
  const dataPath = await DataPath.at(trainLocation, sourceField, options.onListed);
  const defaultFormat = (await tarsAt(dataPath, known.of)) ? 'webdataset' : dataPath.isFile ? 'csv' : 'imageFolder';
  if (requestedFormat !== undefined && requestedFormat !== defaultFormat && supportsTables(known.labels)) {
    // The job may have specified jsonl, which maps to csv.
    const format = requestedFormat === 'csv' ? 'csv/jsonl' : requestedFormat;
    const found = `found ${format} for ${trainLocation}, which is a ${dataPath.isFile ? 'file' : 'folder'}`;
    throw new ThawError('DataInvalid', `spec.data.format: ${found}; expected ${defaultFormat}, or no format`);
  }
  const format = requestedFormat ?? defaultFormat;
  const { cacheDirectory } = options;
  const { labels, of, columns, encoding, endMark } = known;
  const lengths = new DurationCache(cacheDirectory);
  const reading = { written, ledger, lengths, cacheDirectory, mayMiss: missingMax !== undefined };
  const readOptions = { labels, of, columns, encoding, endMark, ...reading };
  const { samples, warnings, areParts, arePairs } =
    split.kind === 'explicit'
      ? await listExplicit(split, readOptions, { ...options, main })
      : await listWhole(dataPath, { ...readOptions, group: split.group }, format);
  samples.mergeEquivalentNames();
  return { format, samples, warnings, ...(areParts && { areParts }), ...(arePairs && { arePairs }) };
}

async function listWhole(dataPath: DataPath, options: SampleReadOptions, format: DataFormat): Promise<SampleListing> {
  const { group } = options;
  const data = await findData(dataPath, options);
  if (format === 'csv' || data.hasColumns || group === undefined || group === noGrouping) return data.read();
  throw new ThawError(
    'DataInvalid',
    `spec.data.split.group: found "${group}", but a folder has no columns; use a CSV with columns path, label and ${group}`,
  );
}

/** Lists the samples at a path, both as an array and as a packed list. Throws the same errors as `findData`. */
export async function listSamplesAt(
  location: string,
  field: string,
  options: SampleReadOptions,
): Promise<
  Omit<SampleListing, 'samples'> & { readonly samples: readonly ListedSample[]; readonly column: SampleList }
> {
  const { ledger = new InputLedger({ skipsRows: options.mayMiss }) } = options;
  const data = await findData(await DataPath.at(location, field), { ...options, ledger });
  const { samples, warnings, ...found } = await data.read();
  return { ...found, warnings: [...warnings, ...unusedWarnings(ledger)], samples: [...samples], column: samples };
}

async function listExplicit(
  split: Extract<ResolvedSplit, { kind: 'explicit' }>,
  readOptions: SampleReadOptions,
  { main, ...options }: IndexOptions & { readonly main: string },
): Promise<SampleListing> {
  readOptions.ledger?.describe({ splits: 'data.split.folders' });
  const parts: ListingPart[] = [];
  for (const set of splitNames) {
    const field = `${foldersField}.${set}`;
    const found = await locate(split[set], field, options);
    const location = storageOf(found).realPath(found);
    const listing = await (await findData(await DataPath.at(location, field), readOptions)).read();
    parts.push({ name: set, set, listing, idOf: (id) => `${set}/${id}` });
  }
  return mergeListings(main, parts, foldersField);
}
