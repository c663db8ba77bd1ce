// The listing of a dataset in a bucket or on a web server, and access to its samples.

import { DigestColumn } from '@thaw/common/data/columns.ts';
import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { requireStamp } from '@thaw/common/data/etag-stamp.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { sampleBytesMax, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import type { DataFormat } from '@thaw/common/job/resolved-job.ts';
import { remainderOf } from '@thaw/common/network/stream-range.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import { readRemote, streamRemote } from '@thaw/fetching/read-remote.ts';
import type { RemoteRoot } from '@thaw/fetching/remote-root.ts';
import type { StampedFiles } from '../digests/digest-files.ts';
import type { InputLedger } from '../formats/accounting/input-ledger.ts';
import type { SampleList } from '../sample-list.ts';

export interface RemoteListing {
  /** URL of the dataset, for messages. */
  readonly location: string;
  readonly format: DataFormat;
  readonly samples: SampleList;
  readonly warnings: readonly string[];
  /** The size and stamp of each sample. */
  readonly looked: StampedFiles;
  /** Base URL of the manifest's paths. */
  readonly root: string;
  readonly remote: RemoteFiles;
}

export interface RemoteOptions extends WithDownloadListener {
  readonly ledger: InputLedger;
  readonly s3?: S3Environment | undefined;
  /** The cache folder, for tar indexes. */
  readonly cacheDirectory?: string | undefined;
  readonly dataRules?: EarlierRules | undefined;
}

const signedUrlSeconds = 3600;

/** Returns access to the files under a URL. `hasEtags` is true if the manifest identifies files by ETag. */
export function filesOf(root: RemoteRoot, hasEtags: boolean): RemoteFiles {
  return {
    hasEtags,
    async read({ path, stamp, offset, bytes: length = 0 }, { isPreview } = { isPreview: false }) {
      const file = root.fileAt(path);
      const part = offset === undefined ? undefined : { offset, bytes: length };
      if (part?.bytes === 0) return Buffer.alloc(0);
      const bytesMax = isPreview ? viewedBytesMax : sampleBytesMax;
      const { bytes, etag } = await readRemote(file, 'a sample', { bytesMax, part, isOptional: isPreview });
      if (hasEtags) requireStamp(file.shown, etag, stamp);
      return bytes;
    },
    stream({ path, stamp, offset, bytes = 0 }, skipped) {
      const file = root.fileAt(path);
      const range = remainderOf(offset === undefined ? { offset: 0 } : { offset, bytes }, skipped);
      return streamRemote(file, 'a sample', range, ({ headers }) => {
        if (hasEtags) requireStamp(file.shown, headers.get('etag'), stamp);
      });
    },
    async addressOf(path) {
      const { server, url } = root.fileAt(path);
      return (await server.readable(url, signedUrlSeconds)).href;
    },
  };
}

/** Packs 32-digit stamps into a column. */
export function digestsOf(stamps: Iterable<string>): DigestColumn {
  return new DigestColumn(Buffer.from([...stamps].join(''), 'hex'), contentDigits);
}
