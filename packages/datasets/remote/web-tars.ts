// Indexes tars on a web server with range requests. The headers give each sample's byte range, so trainers download only
// samples.

import { DigestColumn } from '@thaw/common/data/columns.ts';
import { etagStamp } from '@thaw/common/data/etag-stamp.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import type { ListedObject } from '@thaw/fetching/list-objects.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { type RemoteRoot, webRoot } from '@thaw/fetching/remote-root.ts';
import type { DataFormat } from '@thaw/job/resolved-job.ts';
import { pMapIterable } from 'p-map';
import type { StampedFiles } from '../digests/digest-files.ts';
import type { InputLedger } from '../formats/accounting/input-ledger.ts';
import { accountForFiles, withoutIgnoredFiles } from '../formats/accounting/unused-files.ts';
import { expandPath } from '../formats/brace-expansion.ts';
import { listTars } from '../formats/tars/tar-dataset.ts';
import { type TarSource, tarAccess } from '../formats/tars/tar-index-cache.ts';
import type { DataSpec } from '../list-samples.ts';
import type { SampleList } from '../sample-list.ts';
import { filesOf } from './remote-files.ts';
import { stampOf } from './web-stamps.ts';

export interface WebListing {
  /** URL of the dataset, for messages. */
  readonly location: string;
  readonly format: DataFormat;
  readonly samples: SampleList;
  readonly warnings: readonly string[];
  /** Returns the size and stamp of each sample. */
  readonly filesOf: () => Promise<StampedFiles>;
  /** Base URL of the manifest's paths. */
  readonly root: string;
  readonly remote: RemoteFiles;
}

export interface WebOptions extends WithDownloadListener {
  readonly ledger: InputLedger;
  /** The cache folder, for tar indexes. */
  readonly cacheDirectory?: string | undefined;
}

const field = 'spec.data.source';
const { concurrency, steps } = tarAccess.remote;

/** Lists the samples. Throws JobInvalid, SourceNotFound, DataInvalid or SetupMissing. */
export async function listWebTars(spec: DataSpec, options: WebOptions): Promise<WebListing> {
  const { source, labels, of, columns, missingMax } = spec;
  const { ledger, cacheDirectory } = options;
  const [, above = '', name = ''] = /^(.+)\/([^/]+)$/.exec(source) ?? [];
  const { folder, files: named } = expandPath(source) ?? { folder: above, files: [name] };
  const root = webRoot(`${folder}/`, field);
  const { files } = withoutIgnoredFiles({ files: named.toSorted(compareNames), folders: [] }, ledger);
  const tars = new Map<string, WebTar>();
  for await (const tar of pMapIterable(files, (path) => statTar(root, path), { concurrency })) tars.set(tar.path, tar);
  const { shown } = root;
  options.fetching?.(`the headers of ${tars.size} tars in ${shown}`);
  const group = spec.split.kind === 'hash' ? spec.split.group : undefined;
  const reading = { field, of, group, columns, labels, ledger, cacheDirectory, concurrency };
  const { samples, warnings } = await listTars({
    ...reading,
    root: shown,
    names: [...tars.keys()],
    otherFiles: [],
    hasLabels: !labelRules(labels).isUnlabeled,
    mayMiss: missingMax !== undefined,
    classes: null,
    open: async (path) => tarAt(root, tars.get(path) as WebTar),
  });
  accountForFiles({ root: shown, files, samples: [] }, ledger);
  const stampByFile = new Map(Array.from(tars.values(), ({ path, stamp }) => [`${shown}/${path}`, stamp]));
  const stamps = Buffer.from(Array.from(samples.files, (file) => stampByFile.get(file)).join(''), 'hex');
  return {
    location: source,
    format: 'webdataset',
    root: shown,
    samples,
    warnings,
    filesOf: async () => ({
      bytes: Float64Array.from(samples.lengths),
      stamps: new DigestColumn(stamps, contentDigits),
      isFromServer: true,
    }),
    remote: filesOf(
      root,
      [...tars.values()].every(({ etag }) => etag !== ''),
    ),
  };
}

interface WebTar extends ListedObject {
  readonly stamp: string;
}

async function statTar(root: RemoteRoot, path: string): Promise<WebTar> {
  const part = { offset: 0, bytes: 1 };
  const { etag, fileBytes = 0 } = await readRemote(root.fileAt(path), field, { bytesMax: 1, part });
  const stamp = etag === null ? await stampOf(root.fileAt(path)) : etagStamp(etag);
  return { path, bytes: fileBytes, etag: etag ?? '', stamp };
}

function tarAt(root: RemoteRoot, { path, bytes: fileBytes, etag, stamp }: WebTar): TarSource {
  const file = root.fileAt(path);
  const read = async (offset: number, length: number): Promise<Buffer> => {
    const bytes = Math.min(length, fileBytes - offset);
    if (bytes <= 0) return Buffer.alloc(0);
    const piece = await readRemote(file, field, { bytesMax: bytes, part: { offset, bytes } });
    if ((piece.etag ?? '') === etag) return piece.bytes;
    throw new ThawError('DataInvalid', `${file.shown} changed while its headers were being read`);
  };
  return {
    stamp: [file.shown, fileBytes, etag || stamp].join(' '),
    use: (work) => work({ shown: file.shown, bytes: fileBytes, steps, read }),
  };
}
