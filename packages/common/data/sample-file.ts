// Reads a sample's file as the manifest lists it. Trainers use this directly, and the coordinator on behalf of trainers
// without file access, so both report unreadable or changed files in the same way.

import { createHash } from 'node:crypto';
import { type FileHandle, open, readFile } from 'node:fs/promises';
import { BadSample } from '../errors/bad-sample.ts';
import { readRetries } from '../errors/read-retries.ts';
import { retry } from '../errors/retry.ts';
import { ThawError } from '../errors/thaw-error.ts';
import { isFrameFolder, readFrames, resolveSample, statSample } from './frames/frame-folder.ts';
import { columnsOf, contentDigits, type DataManifest, type SetName } from './manifest.ts';

/** The largest file size that Node can read in one call. Larger files are bad samples. */
export const sampleBytesMax = 2 ** 31 - 1;
/** Size assumed for a sample of unknown size when budgeting space. */
export const assumedBytes = 2 ** 20;

/** Bytes of the largest file that is opened for a warning or a thumbnail; a larger one is not worth the time. */
export const viewedBytesMax = 64 * 1024 * 1024;

export interface SamplePosition {
  readonly set: SetName;
  /** The sample's row in the split's columns. */
  readonly index: number;
}

export interface SampleFile {
  readonly file: string;
  /** Size of the sample; absent if only its name is known. */
  readonly bytes: number | undefined;
  /** Prefix of the SHA-256 of its bytes; absent if only its name is known. */
  readonly content: string | undefined;
  /** Byte offset of the sample, if it is a byte range of the file; `bytes` is the range's length. */
  readonly offset?: number | undefined;
}

/** The file of a sample. `root`: folder that the manifest's relative paths start from. */
export function sampleFile(manifest: Pick<DataManifest, 'sets'>, root: string, position: SamplePosition): SampleFile {
  const { paths, byteLengths, contents, offsets } = columnsOf(manifest, position.set);
  const { index } = position;
  return {
    file: resolveSample(root, paths.at(index) as string),
    bytes: byteLengths[index],
    content: contents?.at(index),
    offset: offsets?.[index],
  };
}

/** A sample's path or byte range, for a modality that opens files itself. */
export function fileLocation({ file, offset, bytes = 0 }: SampleFile): string | FileRange {
  return offset === undefined ? file : { file, offset, bytes };
}

/**
 * Reads a sample of the listed length. Throws SourceNotFound, DataInvalid when it has changed, or BadSample when it is
 * too large.
 */
export async function readSampleFile(sample: SampleFile): Promise<Buffer> {
  requireOpenable(sample.bytes);
  if (sample.offset !== undefined) return readPart(sample, sample.offset);
  const read = () => readWhole(sample.file);
  const bytes = await retry(read, readRetries({ ...unreadable(sample), isFinal: isTooLarge })).catch((thrown) => {
    throw isTooLarge(thrown) ? tooLarge() : thrown;
  });
  requireLength(sample, bytes.length);
  return bytes;
}

async function readWhole(file: string): Promise<Buffer> {
  if (!isFrameFolder(file)) return readFile(file);
  const { size, frames = [] } = await statSample(file);
  requireOpenable(size);
  return readFrames(frames);
}

/** Files with byte ranges that are being read. Opening a file for each short text would cost more than reading it. */
const openFiles = new Map<string, { readonly handle: Promise<FileHandle>; readers: number }>();

async function readPart(sample: SampleFile, offset: number): Promise<Buffer> {
  const { file } = sample;
  const shared = openFiles.get(file) ?? {
    handle: retry(() => open(file), readRetries(unreadable(sample))),
    readers: 0,
  };
  openFiles.set(file, shared);
  shared.readers += 1;
  try {
    const handle = await shared.handle;
    const piece = await retry(() => readPiece(handle, offset, sample.bytes ?? 0), readRetries(unreadable(sample)));
    requireLength(sample, piece.length);
    return piece;
  } finally {
    shared.readers -= 1;
    if (shared.readers === 0) {
      openFiles.delete(file);
      await (await shared.handle.catch(() => null))?.close();
    }
  }
}

/** Throws BadSample if the listed size is too large to read. An unknown size is checked when the file is read. */
export function requireOpenable(bytes = 0): void {
  if (bytes > sampleBytesMax) throw tooLarge();
}

function isTooLarge(thrown: unknown): boolean {
  return thrown instanceof BadSample || (thrown as NodeJS.ErrnoException).code === 'ERR_FS_FILE_TOO_LARGE';
}

function tooLarge(): BadSample {
  return new BadSample('the file exceeds the size limit of 2 GiB');
}

/**
 * Like readSampleFile(), but streams chunks, for samples too large for memory. `offset`: bytes of the sample to skip.
 */
export async function* readSamplePieces(
  sample: SampleFile,
  { offset, pieceBytes }: { readonly offset: number; readonly pieceBytes: number },
): AsyncGenerator<Buffer> {
  if (isFrameFolder(sample.file)) {
    const video = await readSampleFile(sample);
    for (let at = offset; at < video.length; at += pieceBytes) yield video.subarray(at, at + pieceBytes);
    return;
  }
  const handle = await retry(() => open(sample.file), readRetries(unreadable(sample)));
  try {
    const { size } = await retry(() => handle.stat(), readRetries(unreadable(sample)));
    const [start, length] = byteRangeIn(sample, size);
    requireLength(sample, length);
    for (let at = offset; at < length; ) {
      const piece = await retry(
        () => readPiece(handle, start + at, Math.min(pieceBytes, length - at)),
        readRetries(unreadable(sample)),
      );
      if (piece.length === 0) requireLength(sample, at);
      yield piece;
      at += piece.length;
    }
  } finally {
    await handle.close();
  }
}

/** A sample's byte range, clipped to the file size `size`. */
function byteRangeIn({ offset, bytes = 0 }: SampleFile, size: number): readonly [start: number, length: number] {
  return offset === undefined ? [0, size] : [offset, Math.max(0, Math.min(bytes, size - offset))];
}

/**
 * A file's current stamp: inode, size and times. Throws SourceNotFound, or DataInvalid if the sample's size changed.
 */
export async function sampleStamp(sample: SampleFile): Promise<string> {
  const { ino, size, mtimeMs, ctimeMs } = await retry(() => statSample(sample.file), readRetries(unreadable(sample)));
  requireLength(sample, byteRangeIn(sample, size)[1]);
  return `${ino} ${size} ${mtimeMs} ${ctimeMs}`;
}

const pieceBytes = 2 ** 20;

/** Hashes the sample in chunks. Throws DataInvalid if its content differs from the manifest. */
export async function requireFileContent(sample: SampleFile): Promise<void> {
  if (sample.content === undefined) return;
  const hash = createHash('sha256');
  for await (const piece of readSamplePieces(sample, { offset: 0, pieceBytes })) hash.update(piece);
  requireDigest(sample, hash.digest('hex').slice(0, contentDigits));
}

async function readPiece(handle: FileHandle, at: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, at);
  return buffer.subarray(0, bytesRead);
}

/** Verifies bytes whose features will be cached under the sample's content digest. Throws DataInvalid on a mismatch. */
export function requireContent(sample: SampleFile, bytes: Uint8Array): void {
  if (sample.content !== undefined) requireDigest(sample, contentOf(bytes));
}

/** Like requireContent(), for bytes that are hashed already. */
export function requireDigest({ file, content }: SampleFile, found: string): void {
  if (found === content) return;
  throw new ThawError(
    'DataInvalid',
    `${file}: found bytes with sha256 ${found}…; expected ${content}…, as when the job started: the data changed during the run`,
  );
}

/** The digest of a sample's bytes, as manifests list it. */
export function contentOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex').slice(0, contentDigits);
}

/** Throws if a file's size differs from the manifest: a cheap check for data that changes during a run. */
function requireLength({ file, bytes }: SampleFile, found: number): void {
  if (bytes === undefined || found === bytes) return;
  throw new ThawError(
    'DataInvalid',
    `${file}: found ${found} bytes; expected the ${bytes} that it had when the job started: the data changed during the run`,
  );
}

function unreadable({ file }: SampleFile): Parameters<typeof readRetries>[0] {
  return { code: 'SourceNotFound', what: `${file} cannot be read` };
}

/** A sample that is a part of a file, such as a member of a tar archive. */
export interface FileRange {
  /** Absolute path. */
  readonly file: string;
  /** First byte of the sample in the file. */
  readonly offset: number;
  readonly bytes: number;
}
