// Access to the samples of a dataset in a bucket or on a web server.

import { etagsOf, requireStamp } from '@thaw/common/data/etag-stamp.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles, RemoteSample } from '@thaw/common/data/remote-files.ts';
import { type SamplePosition, sampleBytesMax, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import { remainderOf } from '@thaw/common/network/stream-range.ts';
import { readRemote, streamRemote } from '@thaw/fetching/read-remote.ts';
import type { BucketRoot, RemoteRoot } from '@thaw/fetching/remote-root.ts';
import { readFrameObjects } from './frame-objects.ts';

const signedUrlSeconds = 3600;

/** Returns access to the files under a URL. `hasEtags` is true if the manifest identifies files by ETag. */
export function filesOf(root: RemoteRoot | BucketRoot, hasEtags: boolean): RemoteFiles {
  return {
    hasEtags,
    async read({ path, stamp, offset, bytes: length = 0 }, { isPreview } = { isPreview: false }) {
      if (isFrameFolder(path) && 'bucket' in root) return readFrameObjects(root, { path, stamp });
      const file = root.fileAt(path);
      const part = offset === undefined ? undefined : { offset, bytes: length };
      if (part?.bytes === 0) return Buffer.alloc(0);
      const bytesMax = isPreview ? viewedBytesMax : sampleBytesMax;
      const { bytes, etags } = await readRemote(file, 'a sample', { bytesMax, part, isOptional: isPreview });
      if (hasEtags) requireStamp(file.shown, etags, stamp);
      return bytes;
    },
    stream({ path, stamp, offset, bytes = 0 }, skipped) {
      const file = root.fileAt(path);
      const range = remainderOf(offset === undefined ? { offset: 0 } : { offset, bytes }, skipped);
      return streamRemote(file, 'a sample', range, ({ headers }) => {
        if (hasEtags) requireStamp(file.shown, etagsOf(headers), stamp);
      });
    },
    async addressOf(path) {
      const { server, url } = root.fileAt(path);
      return (await server.readable(url, signedUrlSeconds)).href;
    },
  };
}

export function remoteSample(manifest: Pick<DataManifest, 'sets'>, { set, index }: SamplePosition): RemoteSample {
  const { paths, stamps, offsets, byteLengths } = columnsOf(manifest, set);
  return {
    path: paths.at(index) as string,
    stamp: stamps?.at(index),
    offset: offsets?.[index],
    bytes: byteLengths[index],
  };
}

export function isRemoteData(source: string): boolean {
  return /^(s3|gs|az|https?):/.test(source);
}
