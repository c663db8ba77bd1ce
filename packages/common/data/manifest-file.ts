// The file format in which trainers download a manifest: a JSON header line, then the columns in their in-memory
// layout. A million samples take about 60 MB and need no parsing.

import { ThawError } from '../errors/thaw-error.ts';
import type { Skeleton } from '../labels/skeleton.ts';
import { type Column, DigestColumn, PieceColumn, TextColumn, textColumn } from './columns.ts';
import { contentDigits, type DataManifest, type SampleColumns, type SetName, setNames } from './manifest.ts';
import { viewBytes } from './view-bytes.ts';

interface Header {
  readonly version: number;
  readonly classes: readonly string[];
  readonly skeleton?: Skeleton;
  readonly digest: string;
  readonly looksDigest?: string;
  readonly sets: readonly SplitHeader[];
}

/**
 * Describes a split's columns, which follow in this order: IDs, paths, labels, sizes, content digests, file stamps,
 * time ranges, offsets, annotations, groups.
 */
interface SplitHeader extends Pick<SampleColumns, 'videos' | 'folds'> {
  readonly set: SetName;
  readonly rows: number;
  readonly idBytes: number;
  /** Length of the paths column in bytes; null where a sample's id is its path. */
  readonly pathBytes: number | null;
  readonly hasLengths: boolean;
  /** Whether the split has a column of content digests. */
  readonly hasContents: boolean;
  /** Whether the split has a column of file stamps. */
  readonly hasLooks: boolean;
  readonly hasTimeRanges?: true;
  readonly hasOffsets?: true;
  /** Length of the annotations column in bytes; absent if there is none. */
  readonly regionBytes?: number;
  /** Length of the groups column in bytes; absent if there is none. */
  readonly groupBytes?: number;
}

/** Version of the file's format; version 1 was JSON. */
const dataManifestVersion = 2;
const newline = 10;

/** The first bytes of every manifest file, which distinguish it from other blobs. */
export const manifestPrefix = `{"version":${dataManifestVersion},"classes":`;

export function writeManifest({ sets, classes, ...rest }: DataManifest): Buffer {
  const headers: SplitHeader[] = [];
  const parts: Uint8Array[] = [];
  for (const set of setNames) {
    const columns = sets[set];
    if (!columns) continue;
    const { labels, byteLengths, contents, stamps, timeRanges, offsets, regions, videos, folds } = columns;
    const ids = packed(columns.ids);
    const paths = columns.paths === columns.ids ? null : packed(columns.paths);
    parts.push(ids.bytes, viewBytes(ids.ends));
    if (paths) parts.push(paths.bytes, viewBytes(paths.ends));
    parts.push(viewBytes(Float64Array.from(labels)), viewBytes(Float64Array.from(byteLengths)));
    for (const digests of [contents, stamps]) if (digests) parts.push(digestBytes(digests));
    if (timeRanges) parts.push(viewBytes(Uint32Array.from(timeRanges)));
    if (offsets) parts.push(viewBytes(Float64Array.from(offsets)));
    if (regions) parts.push(regions.bytes, viewBytes(regions.ends));
    const groups = columns.groups && packed(columns.groups);
    if (groups) parts.push(groups.bytes, viewBytes(groups.ends));
    headers.push({
      set,
      rows: ids.length,
      idBytes: ids.bytes.length,
      pathBytes: paths === null ? null : paths.bytes.length,
      hasLengths: byteLengths.length > 0,
      hasContents: contents !== undefined,
      hasLooks: stamps !== undefined,
      ...(timeRanges && { hasTimeRanges: true }),
      ...(offsets && { hasOffsets: true }),
      ...(regions && { regionBytes: regions.bytes.length }),
      ...(groups && { groupBytes: groups.bytes.length }),
      ...(videos && { videos }),
      ...(folds && { folds }),
    });
  }
  const { stampsDigest, ...others } = rest;
  const described = { ...others, ...(stampsDigest !== undefined && { looksDigest: stampsDigest }) };
  const header: Header = { version: dataManifestVersion, classes, ...described, sets: headers };
  return Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), ...parts]);
}

/** Reads a manifest. Throws VersionUnknown. */
export function readManifest(bytes: Uint8Array): DataManifest {
  const found = bytes.indexOf(newline);
  const end = found < 0 ? bytes.length : found;
  const header = JSON.parse(Buffer.from(bytes.subarray(0, end)).toString()) as Header;
  if (header.version !== dataManifestVersion) {
    const known = `this version of Thaw supports version ${dataManifestVersion}`;
    throw new ThawError('VersionUnknown', `the data manifest has version ${header.version}; ${known}`);
  }
  const take = sequentialReader(bytes, end + 1);
  const sets = Object.fromEntries(header.sets.map((set) => [set.set, columnsFrom(set, take)]));
  const { version: _version, sets: _sets, looksDigest: stampsDigest, ...described } = header;
  return {
    ...described,
    ...(stampsDigest !== undefined && { stampsDigest }),
    sets: sets as unknown as DataManifest['sets'],
  };
}

/** Returns the next `length` bytes of the file and advances past them. */
type Take = (length: number) => Uint8Array;

function sequentialReader(bytes: Uint8Array, start: number): Take {
  let at = start;
  return (length) => {
    at += length;
    return bytes.subarray(at - length, at);
  };
}

function columnsFrom(header: SplitHeader, take: Take): SampleColumns {
  const { rows, idBytes, pathBytes, hasLengths, hasContents, hasTimeRanges, hasOffsets, regionBytes } = header;
  const ends = () => new Uint32Array(aligned(take(4 * rows)));
  const texts = (bytes: number) => new TextColumn(take(bytes), ends());
  const ids = texts(idBytes);
  const paths = pathBytes === null ? ids : texts(pathBytes);
  const labels = new Float64Array(aligned(take(8 * rows)));
  const byteLengths = new Float64Array(aligned(take(hasLengths ? 8 * rows : 0)));
  const digests = () => new DigestColumn(take((rows * contentDigits) / 2), contentDigits);
  return {
    ids,
    paths,
    labels,
    byteLengths,
    ...(hasContents && { contents: digests() }),
    ...(header.hasLooks && { stamps: digests() }),
    ...(hasTimeRanges && { timeRanges: new Uint32Array(aligned(take(2 * 4 * rows))) }),
    ...(hasOffsets && { offsets: new Float64Array(aligned(take(8 * rows))) }),
    ...(regionBytes !== undefined && { regions: new PieceColumn(take(regionBytes), ends()) }),
    ...(header.groupBytes !== undefined && { groups: texts(header.groupBytes) }),
    ...(header.folds && { folds: header.folds }),
    ...(header.videos && { videos: header.videos }),
  };
}

/** Copies bytes into a new buffer, which is aligned for any typed array. */
function aligned(bytes: Uint8Array): ArrayBuffer {
  return new Uint8Array(bytes).buffer;
}

function packed(texts: Column<string>): TextColumn {
  return texts instanceof TextColumn ? texts : textColumn(texts, (text) => text);
}

function digestBytes(contents: Column<string>): Uint8Array {
  return contents instanceof DigestColumn ? contents.bytes : Buffer.from([...contents].join(''), 'hex');
}
