// What is known of data in a bucket or on a web server once it is listed, and access to its samples.

import { DigestColumn } from '@thaw/common/data/columns.ts';
import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { etagLook } from '@thaw/common/data/etag-look.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { sampleBytesMax } from '@thaw/common/data/sample-file.ts';
import type { S3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { DataFormat } from '@thaw/common/job/resolved-job.ts';
import type { MayFetch } from '@thaw/fetching/fetching.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import type { RemoteRoot } from '@thaw/fetching/remote-root.ts';
import type { LookedAt } from '../digests/digest-files.ts';
import type { SampleList } from '../sample-list.ts';

export interface RemoteListing {
  /** Address of the folder or the list, for messages. */
  readonly place: string;
  readonly format: DataFormat;
  readonly samples: SampleList;
  readonly warnings: readonly string[];
  readonly looked: LookedAt;
  /** Address that the manifest's paths start from. */
  readonly root: string;
  readonly remote: RemoteFiles;
}

export interface RemoteOptions extends MayFetch {
  readonly s3?: S3Environment | undefined;
  /** Folder in which is kept what was found in tars. */
  readonly cacheDirectory?: string | undefined;
  readonly dataRules?: EarlierRules | undefined;
}

const addressSeconds = 3600;

/** Access to the files below an address. `hasEtags`: whether the manifest tells files by their ETags. */
export function filesOf(root: RemoteRoot, hasEtags: boolean): RemoteFiles {
  return {
    hasEtags,
    async read({ path, look, offset, bytes: length = 0 }) {
      const file = root.fileAt(path);
      const part = offset === undefined ? undefined : { offset, bytes: length };
      if (part?.bytes === 0) return Buffer.alloc(0);
      const { bytes, etag } = await readRemote(file, 'a sample', { bytesMax: sampleBytesMax, part });
      if (!hasEtags || look === undefined || etagLook(etag ?? '') === look) return bytes;
      const found = `${file.shown}: found the ETag ${etag}; expected the one that it had when the job began`;
      throw new ThawError('DataInvalid', `${found}: the data changed during the run`);
    },
    async addressOf(path) {
      const { server, url } = root.fileAt(path);
      return (await server.readable(url, addressSeconds)).href;
    },
  };
}

/** Packs looks of 32 digits. */
export function digestsOf(looks: Iterable<string>): DigestColumn {
  return new DigestColumn(Buffer.from([...looks].join(''), 'hex'), contentDigits);
}
