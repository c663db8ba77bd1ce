// A folder of extracted frames in a bucket. Like one on a disk, it is read as the video that its frames represent.

import { createHash } from 'node:crypto';
import { framesAmong } from '@thaw/common/data/frames/frame-names.ts';
import { frameVideo, frameVideoBytes } from '@thaw/common/data/frames/frame-video.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import type { RemoteSample } from '@thaw/common/data/remote-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { listFolder } from '@thaw/fetching/list-folder.ts';
import type { ListedObject } from '@thaw/fetching/list-objects.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { pMapIterable } from 'p-map';

const concurrentFrames = 16;

/** The frames among a folder's objects, whose paths are their names, with the video's size and stamp. */
export function framesOf(objects: readonly ListedObject[]) {
  const byName = new Map(objects.map((object) => [object.path, object]));
  const frames = framesAmong([...byName.keys()]).map(({ name }) => byName.get(name) as ListedObject);
  if (frames.length === 0) return undefined;
  const stamp = createHash('sha256').update(frames.map(({ etag }) => etag).join());
  return {
    frames,
    bytes: frameVideoBytes(frames.map(({ bytes }) => bytes)),
    stamp: stamp.digest('hex').slice(0, contentDigits),
  };
}

/** Throws SourceNotFound, BucketUnavailable, or DataInvalid if the frames have changed since they were listed. */
export async function readFrameObjects(root: BucketRoot, { path: folder, stamp }: RemoteSample): Promise<Buffer> {
  const objects: ListedObject[] = [];
  await listFolder(root, folder, { field: 'a sample', isFlat: true }, (page) => {
    for (const object of page.objects) objects.push({ ...object, path: object.path.slice(folder.length) });
  });
  const found = framesOf(objects);
  if (!found || (stamp !== undefined && found.stamp !== stamp)) {
    const changed = 'the frames differ from those at the start of the job: the data changed during the run';
    throw new ThawError('DataInvalid', `${root.shown}/${folder}: ${changed}`);
  }
  const read = ({ path, bytes }: ListedObject) =>
    readRemote(root.fileAt(folder + path), 'a frame', { bytesMax: bytes });
  const frames: Buffer[] = [];
  for await (const { bytes } of pMapIterable(found.frames, read, { concurrency: concurrentFrames })) frames.push(bytes);
  return frameVideo(frames, /\.png$/i.test(found.frames[0]?.path ?? '') ? 'png' : 'jpeg');
}
