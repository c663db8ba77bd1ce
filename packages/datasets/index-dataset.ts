// Builds the manifest for a job's dataset: lists the samples, splits them, and computes each file's digest. Reports
// problems with the dataset, but decodes no sample.

import path from 'node:path';
import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import { type Column, type DigestColumn, TextList } from '@thaw/common/data/columns.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type LabelKind, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { hashSplitOf } from '@thaw/job/resolve.ts';
import type { DataFormat } from '@thaw/job/resolved-job.ts';
import { digestUpTo, FileDigestColumn, type StampedFiles } from './digests/digest-files.ts';
import { listWithExtraction } from './extracted-samples.ts';
import { InputLedger } from './formats/accounting/input-ledger.ts';
import { unmatchedWarnings, unusedWarnings } from './formats/accounting/unused-warnings.ts';
import { annotatedClasses } from './formats/annotations/classes/annotated-classes.ts';
import { classNameWarnings, requireDistinctClasses } from './formats/folders/class-names.ts';
import type { ReaderOptions } from './formats/sample-format.ts';
import { misplacedWarnings, missingText, missingWarnings, requireFewMissing } from './formats/tables/missing.ts';
import { type NumberLabels, readNumbers } from './formats/tables/numbers/number-labels.ts';
import { type DataSpec, listSamples } from './list-samples.ts';
import { folderOf, type IndexOptions, locate } from './locate-source.ts';
import { makeManifest } from './make-manifest.ts';
import { rejectMissingClass } from './missing-classes.ts';
import { cachedTextPrints, type ReadRemoteText } from './near-duplicates/read-text-prints.ts';
import { similarTexts } from './near-duplicates/text-prints.ts';
import { archivedSamples, archiveWarnings } from './remote/archived-objects.ts';
import { requireBucketLabels, stampedObjects, withBucketSource } from './remote/bucket-source.ts';
import { filesOf as remoteFilesOf } from './remote/remote-files.ts';
import { isOnWeb, listWeb } from './remote/web-source.ts';
import { type IdentifiedSamples, seenSamples, trainedSamplesOf } from './sample-keys.ts';
import type { LabelColumn, ListedSample, SampleList } from './sample-list.ts';
import { assignSplits, completeReading, type SplitOptions } from './splits/assign-splits.ts';
import { requireClasses, requireSamples, requireTrainSamples } from './splits/class-checks.ts';
import { collectTags } from './splits/collect-tags.ts';
import { contradictedIds, duplicateIndices, duplicateWarnings, type HashedSample } from './splits/duplicates.ts';
import { labelWarnings } from './splits/label-checks.ts';
import { hasFileNames, noGrouping } from './splits/likely-groups.ts';
import { namedCopies } from './splits/named-copies.ts';
import { groupFolds } from './splits/selection-folds.ts';
import { type Duplicates, withGroups } from './splits/split-duplicates.ts';
import type { BucketFolder } from './storage/bucket-folder.ts';
import { errorWithAddresses, withAddresses } from './storage/mounts.ts';

export interface IndexedDataset {
  readonly manifest: DataManifest;
  /** Folder that the manifest's relative paths start from. */
  readonly root: string;
  readonly format: DataFormat;
  /** The summary of how the dataset was read. */
  readonly reading: DataReading;
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
  /** The subset of `warnings` about parsing and splitting. */
  readonly listingWarnings: readonly string[];
  /** Ids of listed samples that are skipped because their file or a value is missing. */
  readonly missing: readonly string[];
  /** Name of the label writer for the source's format; absent if there is none. */
  readonly labelForm?: string | undefined;
  /** Access to remote samples; absent for a local dataset. */
  readonly remote?: RemoteFiles;
  /** The record for the trained model. Absent in a resumed run, which has stored it. */
  readonly trainedSamples?: TrainedSamples;
  /** The texts from which the manifest's token sequences were made. A resumed run lacks them if its dataset has changed. */
  readonly texts?: Pick<IndexedDataset, 'manifest' | 'root' | 'remote'> | undefined;
  /** Set when the samples are parts of one text, each continuing the one before it. */
  readonly areParts?: true;
  /** Set if each sample is a text pair. */
  readonly arePairs?: true | undefined;
}

/** Maximum size of a dataset that is hashed before training, which takes a minute or two on a fast disk. */
const readBytesMax = 20e9;

/** Indexes a job's dataset. Throws SourceNotFound, DataInvalid or NotSupported. */
export async function indexDataset(spec: DataSpec, options: IndexOptions): Promise<IndexedDataset> {
  const found = await findSamples(spec, options);
  try {
    requireFewMissing(found.listed, spec);
    rejectMissingClass(found.listed, spec.labels, { maxBadSamples: spec.missingMax ?? 0 });
    return await indexFound(found, spec).catch((thrown: unknown) => {
      throw withLikelyCauses(thrown, found);
    });
  } catch (thrown) {
    throw errorWithAddresses(thrown);
  }
}

/** Adds the listing's warnings to an error about classes or splits, because a misread dataset often causes it. */
export function withLikelyCauses(thrown: unknown, { listed, warnings }: FoundSamples): unknown {
  if (!(thrown instanceof ThawError) || thrown.code !== 'DataInvalid') return thrown;
  const skipped = listed.missing.length + listed.lacking.length > 0 ? `; ${missingText(listed)}` : '';
  const lines = [thrown.message + skipped, ...warnings.map((warning) => `warning: ${warning}`)];
  return new ThawError('DataInvalid', lines.join('\n'), { cause: thrown });
}

/**
 * Lists the samples of a source, before it is checked any further. Throws SourceNotFound, DataInvalid or NotSupported.
 */
export async function findSamples(spec: DataSpec, options: IndexOptions): Promise<FoundSamples> {
  const ledger = new InputLedger({ ignore: spec.ignore, skipsRows: spec.missingMax !== undefined });
  const find = isBucketSource(spec.source)
    ? findBucketSamples
    : isOnWeb(spec.source)
      ? findWebSamples
      : findLocalSamples;
  const found = await find(spec, { ...options, ledger });
  const { reading } = ledger;
  const implausible = labelWarnings(found.listed, spec, reading.labels);
  return {
    ...found,
    identify: () => identify(found, spec, options),
    reading: withAddresses(reading),
    warnings: withAddresses([
      ...implausible,
      ...found.warnings,
      ...unusedWarnings(ledger),
      ...unmatchedWarnings(ledger),
    ]),
  };
}

async function identify(
  found: ListedSamples,
  { of, encoding }: DataSpec,
  options: IndexOptions,
): Promise<IdentifiedList> {
  const { listed, root, remote, bucket } = found;
  const files = await found.filesOf();
  if (!of.canBeInline) return { listed, samples: listed, files: [files] };
  const readRemote: ReadRemoteText | undefined =
    remote &&
    (({ file, offset, bytes }) =>
      remote.read({ path: bucket?.objectPath(file) ?? path.relative(root, file), offset, bytes }));
  const textPrints = await cachedTextPrints(listed, { ...options, files, readRemote, encoding });
  return { listed, samples: listed, files: [files], textPrints };
}

type ListOptions = IndexOptions & Pick<ReaderOptions, 'ledger'>;

/** Makes the manifest of listed samples. Throws SourceNotFound or DataInvalid. */
export async function indexFound(
  { listed, location, format, root, reading, warnings, identify, remote, bucket, areParts, arePairs }: FoundSamples,
  spec: DataSpec,
): Promise<IndexedDataset> {
  const { split, labels = 'classes' } = spec;
  const hasClasses = labelRules(labels).stored === 'class';
  const skipWarnings = [...missingWarnings(listed), ...misplacedWarnings(listed, spec)];
  const labelClasses = hasClasses ? listed.labels.toSorted(compareNames) : [];
  if (hasClasses) requireClasses(labelClasses, listed, location);
  const divide = (known: Pick<SplitOptions, 'duplicates' | 'contradicted' | 'wasSeen'> = {}) => {
    const assigned = assignSplits(listed, { ...spec, ...known });
    const { sets, groupConflict } = assigned;
    if (groupConflict) throw new ThawError('DataInvalid', `${field}: ${location}: ${groupConflict}`);
    requireSamples(listed, { ...assigned, split });
    const tags = labelRules(labels).stored === 'classSet' ? collectTags(listed, sets, location) : null;
    const classWarnings = hasClasses ? requireTrainSamples(listed, sets) : (tags?.warnings ?? []);
    const classes = hasClasses ? labelClasses : (tags?.classes ?? annotatedClasses(listed, sets, { labels, location }));
    requireDistinctClasses(classes, `${field}: ${location}`);
    const labelsRead = readLabels(listed, { labels, classes });
    return { assigned, classWarnings, classes, labelsRead };
  };
  // The first split validates the listing before any file is hashed.
  const provisional = divide();
  const identified = await identify();
  const [files] = identified.files;
  const duplicates = duplicatesIn(identified, spec);
  const wasSeen = seenIn(identified, spec);
  const { assigned, classWarnings, classes, labelsRead } =
    duplicates?.size || wasSeen
      ? divide({ duplicates, contradicted: contradictedIn(identified, spec), wasSeen })
      : provisional;
  const { sets } = assigned;
  const noun = listed.offsets.length > 0 ? spec.of.noun : 'file';
  const limit = { maxBadSamples: spec.missingMax ?? 0, badSampleFloor: spec.badSampleFloor };
  const fileWarnings = [
    ...(bucket ? archiveWarnings(await archivedSamples(bucket, listed), sets, limit) : []),
    ...('stamps' in files ? unreadWarnings(files) : []),
    ...duplicateWarnings(repeatedSamples(listed, files), noun),
  ];
  const pathOf = bucket && ((file: string) => bucket.objectPath(file));
  const folds = spec.hasHeadSearch && groupFolds(listed, sets, spec);
  const groupOf = hasClasses ? (sample: ListedSample) => assigned.groups?.of(sample) ?? sample.group : undefined;
  const labelOf = labelsRead.numberOf;
  const manifest = makeManifest({ listed, sets, folds, groupOf, classes, labelOf, files, root, pathOf });
  const listingWarnings = [...warnings, ...labelsRead.warnings, ...classWarnings];
  return {
    manifest,
    root: bucket?.root.shown ?? root,
    format,
    reading: withAddresses(completeReading(reading, listed, assigned)),
    missing: [...listed.missing, ...listed.lacking.map(({ id }) => id)],
    warnings: withAddresses([...listingWarnings, ...skipWarnings, ...fileWarnings]),
    listingWarnings: withAddresses(listingWarnings),
    labelForm: listed.labelForm,
    trainedSamples: trainedSamplesOf(identified, { ...spec, ...assigned, manifest }),
    ...(remote && { remote }),
    ...(areParts && { areParts }),
    ...(arePairs && { arePairs }),
  };
}

export interface FoundSamples extends ListedSamples {
  readonly reading: DataReading;
  /** Returns the files' digests or stamps, and the fingerprints of texts. Called only after the listing is validated. */
  readonly identify: () => Promise<IdentifiedList>;
}

interface IdentifiedList extends IdentifiedSamples {
  readonly files: readonly [FileDigestColumn | StampedFiles];
}

interface ListedSamples {
  readonly listed: SampleList;
  /** Path or URL of the dataset, for messages. */
  readonly location: string;
  readonly format: DataFormat;
  /** Folder that the manifest's relative paths start from. */
  readonly root: string;
  readonly warnings: readonly string[];
  readonly filesOf: () => Promise<FileDigestColumn | StampedFiles>;
  readonly remote?: RemoteFiles;
  /** The folder with the samples' objects, if they are in a bucket. */
  readonly bucket?: BucketFolder;
  readonly areParts?: true;
  readonly arePairs?: true | undefined;
}

async function findLocalSamples(spec: DataSpec, options: ListOptions): Promise<ListedSamples> {
  const main = await locate(spec.source, 'spec.data.source', options);
  const { format, samples: listed, warnings, written, areParts, arePairs } = await listAt(spec, main, options);
  const root = await folderOf(main);
  const bytesMax = options.readBytesMax ?? readBytesMax;
  const { offsets, lengths } = listed;
  const pieceAt = (index: number) => [offsets[index], lengths[index]] as [number, number];
  const pieces = offsets.length > 0 && { pieceAt };
  const digest = (files: Column<string>) =>
    digestUpTo(bytesMax, files, { ...options, ...pieces, source: main, now: systemClock.wall() });
  const filesOf = async () => {
    if (written.length > 0) return written.facts();
    return listed.timeRanges ? readDistinctFiles(listed.files, digest) : digest(listed.files);
  };
  return { listed, location: main, format, root, warnings, filesOf, ...(areParts && { areParts }), arePairs };
}

/** Part of the name of the extracted samples' file, to which stored manifests refer. */
const extractionKey = 'today';

function listAt(spec: DataSpec, main: string, options: ListOptions) {
  const { columns, encoding, ignore, split, labels, endMark } = spec;
  const source = JSON.stringify([main, columns, encoding, ignore, split, labels, endMark, extractionKey]);
  return listWithExtraction(options.cacheDirectory, source, (written) =>
    listSamples(spec, main, { ...options, written }),
  );
}

async function findBucketSamples(spec: DataSpec, options: ListOptions): Promise<ListedSamples> {
  requireBucketLabels(spec.source, spec.labels);
  const mount = { ...options, field, isFile: spec.format === 'csv' && !spec.source.endsWith('/') };
  return withBucketSource(spec.source, mount, async (location, bucket) => {
    const { samples: listed, written, areParts, ...listing } = await listAt(spec, location, options);
    const found = { ...listing, listed, location, ...(areParts && { areParts }) };
    // Samples that a table contains have been extracted to this machine.
    if (written.length > 0) return { ...found, root: options.cacheDirectory, filesOf: async () => written.facts() };
    const stamped = stampedObjects(bucket, listed.files, listed.lengths);
    return {
      ...found,
      root: bucket.location,
      bucket,
      remote: remoteFilesOf(bucket.root, true),
      filesOf: async () => stamped,
    };
  });
}

async function findWebSamples(spec: DataSpec, options: ListOptions): Promise<ListedSamples> {
  const { samples, ...found } = await listWeb(spec, options);
  samples.mergeEquivalentNames();
  return { ...found, listed: samples };
}

/** Returns the samples that are copies of each other, by their contents or names; undefined if none are known. */
export function duplicatesIn(
  { listed, files: [files], textPrints }: IdentifiedList,
  { of, split }: Pick<DataSpec, 'of' | 'split'>,
): Duplicates | undefined {
  // The time ranges of one file have its name, and stay together anyway.
  const trustsNames = hasFileNames(listed, of) && !listed.timeRanges && hashSplitOf(split).group !== noGrouping;
  return withGroups(exactDuplicates(listed, files), [
    ...(textPrints ? similarTexts(textPrints).map((pair) => pair.map((row) => listed.ids.at(row) as string)) : []),
    ...(trustsNames ? namedCopies(listed) : []),
  ]);
}

/** Returns the ids of the samples whose class is contradicted by exact copies; undefined for other kinds of labels. */
export function contradictedIn(
  { listed, files: [files] }: IdentifiedList,
  { labels = 'classes' }: Pick<DataSpec, 'labels'>,
): Set<string> | undefined {
  return labelRules(labels).stored === 'class' ? contradictedIds(repeatedSamples(listed, files)) : undefined;
}

/** Returns whether each sample is among those in `seen`; undefined without such a record. */
export function seenIn(
  identified: IdentifiedSamples,
  { seen, of, split }: Pick<DataSpec, 'seen' | 'of' | 'split'>,
): boolean[] | undefined {
  const isGrouped = hashSplitOf(split).group !== noGrouping;
  return seen && seenSamples(identified, seen, isGrouped ? of : null);
}

/** Returns the samples with equal bytes and time ranges. */
function exactDuplicates(listed: SampleList, files: FileDigestColumn | StampedFiles): Duplicates | undefined {
  if ('stamps' in files && !files.copies) return undefined;
  return new Map(
    Array.from(copiesAmong(files), ([index, content]) => {
      const { id, timeRange } = listed.at(index) as ListedSample;
      return [id, `${content} ${timeRange?.start} ${timeRange?.end}`];
    }),
  );
}

/** Returns the index of each sample whose file has a known copy, with a key for its content. */
function copiesAmong(files: FileDigestColumn | StampedFiles): Iterable<readonly [number, string]> {
  if ('stamps' in files) return files.copies ?? [];
  // Empty files are failed downloads rather than copies.
  const indices = duplicateIndices(files.digests).filter((index) => files.bytes[index] !== 0);
  return Array.from(indices, (index) => [index, files.digests.at(index) as string]);
}

function repeatedSamples(listed: SampleList, files: FileDigestColumn | StampedFiles): HashedSample[] {
  return Array.from(copiesAmong(files), ([index, sha256]) => {
    const { id, label, timeRange } = listed.at(index) as ListedSample;
    return { id, label, timeRange, sha256 };
  });
}

function unreadWarnings({ bytes, isFromServer }: StampedFiles): string[] {
  if (isFromServer) return [];
  const all = bytes.reduce((sum, one) => sum + one, 0);
  return [
    `${bytes.length} files (${bytesText(all)}) are too large to hash before training: they are identified by name, ` +
      'size and modification time, and are not checked for duplicates across classes',
  ];
}

/** Calls `read` with each file once, even if it contains several samples. Returns one entry per sample. */
export async function readDistinctFiles(
  files: Column<string>,
  read: (files: Column<string>) => Promise<FileDigestColumn | StampedFiles>,
): Promise<FileDigestColumn | StampedFiles> {
  const known = new Map<string, number>();
  const unique = new TextList();
  const indices = Uint32Array.from(files, (file) => {
    const index = known.get(file) ?? unique.length;
    if (index === unique.length) {
      known.set(file, index);
      unique.push(file);
    }
    return index;
  });
  const found = await read(unique);
  const bytes = Float64Array.from(indices, (index) => found.bytes[index] as number);
  const pick = (digests: DigestColumn): DigestColumn => digests.pick(indices, digests.at(0)?.length ?? 0);
  if ('stamps' in found) return { ...found, bytes, stamps: pick(found.stamps) };
  return new FileDigestColumn(bytes, pick(found.digests).bytes);
}

const field = 'spec.data.source';

interface LabelOptions {
  readonly labels: LabelKind;
  /** Class names by index; empty unless the labels are classes. */
  readonly classes: readonly string[];
}

/**
 * Returns a function from labels to manifest values: a class index, a regression target, or 0 for tasks that have
 * annotations or no labels. Throws DataInvalid.
 */
export function readLabels(column: LabelColumn, { labels, classes }: LabelOptions): NumberLabels {
  const { stored } = labelRules(labels);
  if (stored !== 'class' && stored !== 'number') return { numberOf: () => 0, warnings: [] };
  if (stored === 'number') return readNumbers(column, field);
  const numbers = new Map(classes.map((name, number) => [name, number]));
  return { numberOf: (label) => numbers.get(label) as number, warnings: classNameWarnings(column, classes) };
}
