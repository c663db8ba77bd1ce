// Indexes tars in a bucket or on a web server with range requests. The headers give each sample's byte range, so
// trainers download only samples.

import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { ListedObject } from '@thaw/fetching/list-objects.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { bucketRoot, type RemoteRoot, webRoot } from '@thaw/fetching/remote-root.ts';
import { pMapIterable } from 'p-map';
import { accountForFiles, withoutIgnoredFiles } from '../formats/accounting/unused-files.ts';
import { type ClassList, classListIn, isClassList } from '../formats/annotations/classes/class-list.ts';
import { expandPath } from '../formats/brace-expansion.ts';
import { isSampleFile, isSystemEntry } from '../formats/data-path.ts';
import { listTars } from '../formats/tars/tar-dataset.ts';
import type { TarSource } from '../formats/tars/tar-index-cache.ts';
import { compressedRemedy } from '../formats/tars/tar-members.ts';
import { isCompressedTar, isTar } from '../formats/tars/tar-names.ts';
import type { DataSpec } from '../list-samples.ts';
import { objectsInSplits, siblingObjects } from './bucket-folder.ts';
import { digestsOf, filesOf, type RemoteListing, type RemoteOptions } from './remote-listing.ts';

const field = 'spec.data.source';
/** Number of tars read concurrently. Latency dominates the time. */
const concurrency = 32;
/** Read-ahead sizes. A request's latency exceeds the time to transfer a few hundred kilobytes. */
const steps = { long: 2 ** 18, short: 2 ** 14 };
const classListBytesMax = 2 ** 24;

interface FoundTars {
  readonly root: RemoteRoot;
  readonly tars: readonly ListedObject[];
  /** Path of a file next to the tars that may list the classes. */
  readonly classList?: string | undefined;
  /** The other files of a folder, and the subfolders that were not listed. */
  readonly others?: readonly string[];
}

/** Lists the samples; null if the source has no tars. Throws JobInvalid, SourceNotFound, DataInvalid or SetupMissing. */
export async function listRemoteTars(spec: DataSpec, options: RemoteOptions): Promise<RemoteListing | null> {
  const found = spec.source.startsWith('s3:') ? await tarsInBucket(spec, options) : await tarsOfWeb(spec);
  if (!found) return null;
  const { labels, of, columns } = spec;
  const { root, classList, others = [] } = found;
  const { ledger, dataRules, cacheDirectory } = options;
  const byName = new Map(found.tars.map((tar) => [tar.path, tar]));
  const { files } = withoutIgnoredFiles({ files: [...byName.keys(), ...others], folders: [] }, ledger);
  const tars = [...files].flatMap((file) => byName.get(file) ?? []);
  const { shown } = root;
  options.fetching?.(`the headers of ${tars.length} tars in ${shown}`);
  const hasLabels = !labelRules(labels).isUnlabeled;
  const hasClassList =
    labelRules(labels).stored !== 'number' &&
    classList !== undefined &&
    ledger.ignore.patternOf(classList) === undefined;
  const { samples, warnings } = await listTars({
    field,
    root: shown,
    names: tars.map(({ path }) => path),
    otherFiles: [...files].filter((file) => !byName.has(file)),
    of,
    columns,
    labels,
    hasLabels,
    ledger,
    dataRules,
    cacheDirectory,
    concurrency,
    mayMiss: spec.missingMax !== undefined,
    classes: hasClassList ? await classesIn(root, classList) : null,
    open: async (name) => tarAt(root, byName.get(name) as ListedObject),
  });
  accountForFiles({ root: shown, files, samples: [] }, ledger);
  const stamps = new Map(tars.map(({ path, etag }) => [`${shown}/${path}`, etagStamp(etag)]));
  const looked = {
    bytes: Float64Array.from(samples.lengths),
    stamps: digestsOf(Array.from(samples.files, (file) => stamps.get(file) as string)),
    isFromServer: true,
  };
  const hasEtags = tars.every(({ etag }) => etag !== '');
  const origin = { location: spec.source, format: 'webdataset', root: shown } as const;
  return { ...origin, samples, warnings, looked, remote: filesOf(root, hasEtags) };
}

async function tarsInBucket(
  { source, of }: DataSpec,
  { s3 = {}, ledger, dataRules }: RemoteOptions,
): Promise<FoundTars | null> {
  if (isTar(source)) {
    const [, above = '', name = ''] = /^(.+)\/([^/]+)$/.exec(source) ?? [];
    const { folder, files } = expandPath(source) ?? { folder: above, files: [name] };
    const root = bucketRoot(folder, field, s3);
    const objects = await siblingObjects(root, files, field);
    const missing = files.filter((file) => !objects.has(file));
    if (missing.length > 0) {
      const absent = `${missing.length} of ${files.length} tars are missing, such as ${missing[0]}`;
      throw new ThawError('SourceNotFound', `${field}: ${source}: ${absent}`);
    }
    const classList = [...objects.keys()].find(isClassList);
    return { root, tars: sorted(files.map((file) => objects.get(file) as ListedObject)), classList };
  }
  const root = bucketRoot(source, field, s3);
  const { objects, otherFolders } = await objectsInSplits(root, field, dataRules);
  const included = objects.filter(({ path }) => ledger.ignore.patternOf(path) === undefined);
  if (included.some(({ path }) => isSampleFile(of, path) && !isClassList(path))) return null;
  const compressed = included.find(({ path }) => isCompressedTar(path));
  if (compressed)
    throw new ThawError('DataInvalid', `${field}: found ${root.shown}/${compressed.path}; ${compressedRemedy}`);
  const tars = objects.filter(({ path }) => isTar(path));
  const classList = objects.find(({ path }) => isClassList(path))?.path;
  const others = [...objects.map(({ path }) => path), ...otherFolders].filter(
    (name) => !isTar(name) && name !== '' && !name.split('/').some(isSystemEntry),
  );
  return tars.length === 0 ? null : { root, tars: sorted(tars), classList, others };
}

/** A web server has no folder listing, so each tar's size is requested separately. */
async function tarsOfWeb({ source }: DataSpec): Promise<FoundTars | null> {
  if (!isTar(source)) return null;
  const [, above = '', name = ''] = /^(.+)\/([^/]+)$/.exec(source) ?? [];
  const { folder, files } = expandPath(source) ?? { folder: above, files: [name] };
  const root = webRoot(`${folder}/`, field);
  const statTar = async (path: string): Promise<ListedObject> => {
    const { etag, fileBytes = 0 } = await readRemote(root.fileAt(path), field, {
      bytesMax: 1,
      part: { offset: 0, bytes: 1 },
    });
    return { path, bytes: fileBytes, etag: etag ?? '' };
  };
  const tars: ListedObject[] = [];
  for await (const tar of pMapIterable(files, statTar, { concurrency })) tars.push(tar);
  return { root, tars: sorted(tars) };
}

function sorted(tars: readonly ListedObject[]): ListedObject[] {
  return tars.toSorted((one, other) => compareNames(one.path, other.path));
}

function tarAt(root: RemoteRoot, { path, bytes: fileBytes, etag }: ListedObject): TarSource {
  const file = root.fileAt(path);
  return {
    stamp: [file.shown, fileBytes, etag].join(' '),
    use: (work) =>
      work({
        ...{ shown: file.shown, bytes: fileBytes, steps },
        async read(offset, length) {
          const bytes = Math.min(length, fileBytes - offset);
          if (bytes <= 0) return Buffer.alloc(0);
          const read = await readRemote(file, field, { bytesMax: bytes, part: { offset, bytes } });
          if ((read.etag ?? '') === etag) return read.bytes;
          throw new ThawError('DataInvalid', `${file.shown} changed while its headers were being read`);
        },
      }),
  };
}

async function classesIn(root: RemoteRoot, path: string): Promise<ClassList | null> {
  const file = root.fileAt(path);
  const { bytes } = await readRemote(file, field, { bytesMax: classListBytesMax });
  return classListIn(bytes, file.shown);
}
