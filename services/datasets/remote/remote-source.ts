// Opens a `spec.data.source` in a bucket or on a web server: lists the samples and reads them individually. Sample
// content is neither written to local disk nor downloaded before training.

import { createHash } from 'node:crypto';
import { CountList, DigestColumn, textColumn } from '@thaw/common/data/columns.ts';
import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ListedObject } from '@thaw/fetching/list-objects.ts';
import { type RemoteFile, readRemote } from '@thaw/fetching/read-remote.ts';
import { type BucketRoot, bucketRoot, type RemoteRoot, webRoot } from '@thaw/fetching/remote-root.ts';
import { withInvalidRows } from '../formats/accounting/invalid-rows.ts';
import { unusedColumnWarnings } from '../formats/accounting/named-columns.ts';
import { classFolder } from '../formats/folders/class-folder.ts';
import { supportsTars } from '../formats/formats.ts';
import { parquetFileNames } from '../formats/records/parquet-file.ts';
import { readSampleTable } from '../formats/tables/sample-table.ts';
import { isTar } from '../formats/tars/tar-names.ts';
import type { DataSpec } from '../list-samples.ts';
import { SampleList } from '../sample-list.ts';
import { noGrouping } from '../splits/likely-groups.ts';
import { readBucketFolder, siblingObjects } from './bucket-folder.ts';
import { digestsOf, filesOf, type RemoteListing, type RemoteOptions } from './remote-listing.ts';
import { listRemoteTars } from './remote-tars.ts';

const field = 'spec.data.source';
/** Extensions that identify an object key as a table instead of a folder. */
const tableNames = /\.(csv|tsv|txt|jsonl?|ndjson)$/i;
const tableBytesMax = 2 ** 30;

export function isRemoteData(source: string): boolean {
  return /^(s3|https?):/.test(source);
}

/** Lists the samples. Throws JobInvalid, SourceNotFound, DataInvalid or SetupMissing. */
export async function listRemote(spec: DataSpec, options: RemoteOptions): Promise<RemoteListing> {
  const { source, format } = spec;
  const { s3 = {}, fetching, dataRules, ledger } = options;
  if (parquetFileNames.test(source)) {
    const found = `${source} is remote, but Parquet files can only be read locally`;
    throw new ThawError('NotSupported', `${field}: ${found}; download the file and use file:PATH`);
  }
  const isInBucket = source.startsWith('s3:');
  const isNamedList = !isInBucket || tableNames.test(source);
  const isList = !isTar(source) && (format === 'csv' || (format === undefined && isNamedList));
  if (!isInBucket && !isList && !isTar(source)) {
    const expected = 'expected https://HOST/FILE.csv, or tars as https://HOST/{00..99}.tar';
    throw new ThawError('JobInvalid', `${field}: folders on a web server cannot be listed; ${expected}`);
  }
  if (isList) return isInBucket ? readBucketTable(spec, options) : readWebTable(webRoot(source, field), spec, options);
  if (spec.split.kind === 'hash' && ![undefined, noGrouping].includes(spec.split.group)) {
    const expected = `expected a CSV with columns path, label and ${spec.split.group}`;
    throw new ThawError('DataInvalid', `spec.data.split.group: a folder has no columns; ${expected}`);
  }
  const tars = supportsTars(spec.labels) ? await listRemoteTars(spec, options) : null;
  if (tars) return tars;
  if (format === 'webdataset') {
    throw new ThawError('DataInvalid', `${field}: found no .tar in ${source}; expected tar shards, or no format`);
  }
  const root = bucketRoot(source, field, s3);
  const columnWarnings = unusedColumnWarnings(
    { title: classFolder.title, roles: [], location: root.shown, field },
    { columns: spec.columns, dataRules },
  );
  fetching?.(`the listing of ${root.shown}`);
  const group = spec.split.kind === 'hash' ? spec.split.group : undefined;
  const { samples, warnings, bytes, stamps } = await readBucketFolder(root, {
    field,
    of: spec.of,
    dataRules,
    ledger,
    group,
  });
  const looked = { bytes: Float64Array.from(bytes), stamps: digestsOf(stamps), isFromServer: true };
  const { shown } = root;
  return {
    location: shown,
    format: 'imageFolder',
    samples,
    warnings: [...columnWarnings, ...warnings],
    looked,
    root: shown,
    remote: filesOf(root, true),
  };
}

async function readBucketTable(spec: DataSpec, { s3 = {}, ...options }: RemoteOptions): Promise<RemoteListing> {
  const [, folder = '', name = ''] = /^(s3:\/\/.+)\/([^/]+)$/.exec(spec.source) ?? [];
  const root: BucketRoot = bucketRoot(folder, field, s3);
  const list = root.fileAt(name);
  const { samples: listed, warnings } = await samplesOf(list, { root, spec, ...options });
  const pathOf = (file: string): string => file.slice(root.shown.length + 1);
  const objects = await siblingObjects(root, textColumn(listed.files, pathOf), field);
  const samples = withoutMissing(listed, { root: root.shown, isThere: (file) => objects.has(pathOf(file)) });
  const facts = Array.from(samples.files, (file) => objects.get(pathOf(file)) as ListedObject);
  const looked = {
    bytes: Float64Array.from(facts, ({ bytes }) => bytes),
    stamps: digestsOf(facts.map(({ etag }) => etagStamp(etag))),
    isFromServer: true,
  };
  const found = { location: list.shown, format: 'csv', samples, warnings, looked } as const;
  return { ...found, root: root.shown, remote: filesOf(root, true) };
}

async function readWebTable(
  root: ReturnType<typeof webRoot>,
  spec: DataSpec,
  options: RemoteOptions,
): Promise<RemoteListing> {
  const { samples, warnings, digest } = await samplesOf(root.list, { root, spec, ...options });
  const fileStamps = new DigestColumn(Buffer.alloc((samples.length * contentDigits) / 2, digest, 'hex'), contentDigits);
  const looked = { bytes: new Float64Array(samples.length).fill(Number.NaN), stamps: fileStamps, isFromServer: true };
  const warning =
    `changes to the files listed in ${root.list.shown} are not detected: cached results are reused until that ` +
    'table changes; use --fresh to recompute them';
  const found = {
    location: root.list.shown,
    format: 'csv',
    samples,
    warnings: [...warnings, warning],
    looked,
  } as const;
  return { ...found, root: root.shown, remote: filesOf(root, false) };
}

interface ListOptions extends Omit<RemoteOptions, 's3'> {
  readonly root: RemoteRoot;
  readonly spec: DataSpec;
}

async function samplesOf(list: RemoteFile, { root, spec, dataRules, fetching, ledger }: ListOptions) {
  const { split, labels, columns, encoding, of, missingMax } = spec;
  fetching?.(list.shown);
  const { bytes } = await readRemote(list, field, { bytesMax: tableBytesMax, fetching });
  const group = split.kind === 'hash' ? split.group : undefined;
  const remote = { bytes, root: root.shown };
  const options = { labels, of, group, columns, encoding, mayMiss: missingMax !== undefined, dataRules };
  const listed = await withInvalidRows(ledger, () =>
    readSampleTable(list.shown, field, { ...options, remote, ledger }),
  );
  return { ...listed, digest: createHash('sha256').update(bytes).digest('hex').slice(0, contentDigits) };
}

interface RemoteLookup {
  /** Base URL of most files. */
  readonly root: string;
  isThere(file: string): boolean;
}

/** Moves samples whose remote files do not exist to `missing`, so that they are reported like missing local files. */
export function withoutMissing(listed: SampleList, { root, isThere }: RemoteLookup): SampleList {
  const indices = Uint32Array.from({ length: listed.length }, (_, index) => index);
  const missing = new Set(indices.filter((index) => !isThere(listed.files.at(index) as string)));
  if (missing.size === 0) return listed;
  const remaining = new SampleList(root);
  remaining.groupColumn = listed.groupColumn;
  remaining.annotationClasses = listed.annotationClasses;
  remaining.searched = root;
  remaining.labelForm = listed.labelForm;
  remaining.lacking.push(...listed.lacking);
  const [list] = listed.lists;
  const lines = new CountList();
  let index = 0;
  for (const sample of listed) {
    if (missing.has(index)) remaining.missing.push(sample.id);
    else {
      remaining.push(sample);
      lines.push(list?.lines.at(index) ?? 0);
    }
    index += 1;
  }
  if (list) remaining.lists.push({ ...list, lines });
  return remaining;
}
