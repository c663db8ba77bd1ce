// Copies a remote sample to a temporary file, for decoders that open files. Memory use does not depend on its size.

import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import type { RemoteFiles, RemoteSample } from '@thaw/common/data/remote-files.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';

type Remote = Pick<RemoteFiles, 'read'>;

/** Copies a byte range of the sample to the same position of the file, and returns it. */
type Copy = (position: number, length: number) => Promise<Buffer>;

/** A copy holds this much of a sample in memory. */
export const pieceBytes = 2 ** 24;
/** The start of a video, which has the first frames that a decoder probes. */
const headBytes = 2 ** 20;

/** Throws what `read` throws, or StorageFailed. */
export function withLocalCopy<T>(remote: Remote, sample: RemoteSample, work: (file: string) => Promise<T>): Promise<T> {
  return withFile(sample, work, (handle) => copySample(remote, sample, handle));
}

/** Like withLocalCopy(), but leaves out the frames of a large MP4 or QuickTime file, whose index has its duration. */
export function withHeaderCopy<T>(
  remote: Remote,
  sample: RemoteSample,
  work: (file: string) => Promise<T>,
): Promise<T> {
  const { bytes = 0 } = sample;
  let release = (): void => {};
  return withFile(sample, work, async (handle) => {
    const isLarge = bytes > 2 * headBytes && !isFrameFolder(sample.path);
    if (isLarge && (await copyIndex(copier(remote, sample, handle), bytes))) return handle.truncate(bytes);
    if (bytes > pieceBytes) release = await takeCopySlot();
    await copySample(remote, sample, handle);
  }).finally(() => release());
}

/** Durations are read for many videos at once, but only a few large ones may occupy the temporary folder. */
const copySlots = Array.from({ length: 4 }, () => Promise.resolve());

/** Waits for the slot that was taken longest ago, and returns the function that releases it. */
function takeCopySlot(): Promise<() => void> {
  const previous = copySlots.shift();
  return new Promise((taken) => {
    copySlots.push(new Promise((release) => previous?.then(() => taken(release))));
  });
}

async function withFile<T>(
  sample: RemoteSample,
  work: (file: string) => Promise<T>,
  fill: (handle: FileHandle) => Promise<void>,
): Promise<T> {
  const failed = (thrown: NodeJS.ErrnoException): never => {
    throw thrown.syscall ? storageFailed(thrown, tmpdir(), `downloading ${sample.path}`) : thrown;
  };
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-sample-')).catch(failed);
  try {
    // A member of a tar does not have the tar's extension.
    const file = path.join(folder, `sample${sample.offset === undefined ? path.extname(sample.path) : ''}`);
    const handle = await open(file, 'w').catch(failed);
    await fill(handle)
      .catch(failed)
      .finally(() => handle.close());
    return await work(file);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Writes a sample to an open file, from the position `start` on. */
export async function copySample(remote: Remote, sample: RemoteSample, handle: FileHandle, start = 0): Promise<void> {
  const { bytes = 0 } = sample;
  if (bytes <= pieceBytes || isFrameFolder(sample.path)) return writeAt(handle, await remote.read(sample), start);
  const copy = copier(remote, sample, handle, start);
  for (let position = 0; position < bytes; position += pieceBytes) await copy(position, pieceBytes);
}

function copier(remote: Remote, sample: RemoteSample, handle: FileHandle, start = 0): Copy {
  const { offset = 0, bytes = 0 } = sample;
  return async (position, length) => {
    const piece = await remote.read({
      ...sample,
      offset: offset + position,
      bytes: Math.min(length, bytes - position),
    });
    await writeAt(handle, piece, start + position);
    return piece;
  };
}

async function writeAt(handle: FileHandle, bytes: Buffer, position: number): Promise<void> {
  for (let at = 0; at < bytes.length; ) at += (await handle.write(bytes, at, undefined, position + at)).bytesWritten;
}

/** A file with more top-level boxes is fragmented, or no MP4 file. */
const boxesMax = 8;

/** Copies the head and all top-level boxes except the frames. Returns false for any other container. */
async function copyIndex(copy: Copy, bytes: number): Promise<boolean> {
  const head = await copy(0, headBytes);
  let hasIndex = false;
  let position = 0;
  for (let boxes = 0; boxes < boxesMax && position + 16 <= bytes; boxes++) {
    const header = position + 16 <= head.length ? head.subarray(position) : await copy(position, 16);
    const [stated, type] = [header.readUInt32BE(0), header.toString('latin1', 4, 8)];
    const size = stated === 1 ? Number(header.readBigUInt64BE(8)) : stated || bytes - position;
    if (size < 8 || type === 'moof' || !/^[a-z ]{4}$/.test(type)) return false;
    const end = position + (type === 'mdat' ? Math.min(size, headBytes) : size);
    for (let at = Math.max(position, head.length); at < Math.min(end, bytes); at += pieceBytes)
      await copy(at, Math.min(pieceBytes, end - at));
    hasIndex ||= type === 'moov';
    position += size;
  }
  return hasIndex && position + 16 > bytes;
}
