// Streaming I/O for safetensors files of any size. Large tensors are read from disk on demand, and files are written
// one tensor at a time.

import { closeSync, constants, fstatSync, openSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { viewBytes } from '../data/view-bytes.ts';
import { ThawError } from '../errors/thaw-error.ts';
import { settledStamp } from '../system/file-stamp.ts';
import { readAt } from '../system/read-at.ts';
import { writeAtomicWith } from '../system/write-file.ts';
import { fromBfloat16, fromFloat16 } from './half-precision.ts';
import {
  type FloatType,
  filledTensor,
  floatsOfBytes,
  type OpenFile,
  smallFloatsMax,
  type TensorLocation,
} from './large-tensor.ts';
import { layouts } from './layouts.ts';
import { floatEntries, headBytesOf, safetensorsPieces } from './safetensors.ts';
import { elementsOf, type Tensor, type Weights } from './tensor.ts';

/** A file stays open while any of its tensors is reachable, so it can be deleted or replaced in the meantime. */
const closing = new FinalizationRegistry<number>((descriptor) => closeSync(descriptor));

/**
 * Opens a file of floating-point tensors. `what` names it in errors. Throws SourceNotFound or ModelInvalid. Reading a
 * tensor's `data` also throws if the file has been modified since.
 */
export function openSafetensors(file: string, what: string, isIgnored?: (name: string) => boolean): Weights {
  const opened = openFile(file, what);
  closing.register(opened, opened.descriptor);
  return tensorsIn(opened, isIgnored);
}

interface OpenOptions {
  /** Names the file in errors. */
  readonly what: string;
  readonly isIgnored?: (name: string) => boolean;
}

/** Like openSafetensors, but closes the file after `use`. On NFS, a folder with an open file cannot be removed. */
export async function withSafetensors<T>(
  file: string,
  { what, isIgnored }: OpenOptions,
  use: (tensors: Weights) => Promise<T>,
): Promise<T> {
  const opened = openFile(file, what);
  try {
    return await use(tensorsIn(opened, isIgnored));
  } finally {
    closeSync(opened.descriptor);
  }
}

function tensorsIn(opened: OpenFile, isIgnored: OpenOptions['isIgnored']): Weights {
  const { size, what } = opened;
  const head = read(opened, 0, headBytesOf(read(opened, 0, Math.min(8, size)), size, what));
  const entries = floatEntries(head, size, { what, isIgnored });
  const isLarge = ({ shape }: Pick<Tensor, 'shape'>): boolean => elementsOf(shape) > smallFloatsMax;
  const stamp = entries.some(isLarge) ? settledStamp(opened.descriptor) : null;
  return new Map(
    entries.map(({ name, type, shape, range }): [string, Tensor] => {
      if (!isLarge({ shape })) return [name, { shape, data: floatsOfBytes(read(opened, ...range), type) }];
      const origin = stamp === null ? undefined : `${stamp} ${name}`;
      return [name, tensorAt({ file: opened, range, shape, layouts: [] }, type, origin)];
    }),
  );
}

/** Returns the lazy tensor at a location in an open file. The descriptor may be inherited from the parent process. */
export function tensorAt(location: TensorLocation, type: FloatType, origin?: string): Tensor {
  const { file, range, shape } = location;
  const fill = (target: Float32Array, from: number): void => {
    const size = type === 'F32' ? 4 : 2;
    const bytes = viewBytes(target).subarray((4 - size) * target.length);
    readInto(bytes, file, range[0] + size * from);
    if (type === 'F16') fromFloat16(bytes, target);
    if (type === 'BF16') fromBfloat16(bytes, target);
  };
  const asStored = filledTensor(
    shape,
    { type, location: { ...location, layouts: [] }, origin },
    { isInParts: true, fill },
  );
  return location.layouts.reduce((tensor, layout) => layouts[layout](tensor), asStored);
}

function openFile(file: string, what: string): OpenFile {
  let descriptor: number;
  try {
    // O_NONBLOCK: opening a pipe must not wait for its other end.
    descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
  } catch (cause) {
    throw new ThawError('SourceNotFound', `${what} cannot be read: ${(cause as Error).message}`, { cause });
  }
  const stats = fstatSync(descriptor);
  if (stats.isFile()) return { descriptor, size: stats.size, mtimeMs: stats.mtimeMs, what };
  closeSync(descriptor);
  throw new ThawError('SourceNotFound', `${what} is not a regular file (${file})`);
}

function read(file: OpenFile, begin: number, end: number): Uint8Array {
  const bytes = new Uint8Array(end - begin);
  readInto(bytes, file, begin);
  return bytes;
}

function readInto(bytes: Uint8Array, file: OpenFile, begin: number): void {
  if (!readAt(file.descriptor, bytes, begin)) throw modifiedError(file);
  requireUnchanged(file);
}

/** Throws ModelInvalid if the file has been modified since it was opened. */
export function requireUnchanged(file: OpenFile): void {
  const { size, mtimeMs } = fstatSync(file.descriptor);
  if (size !== file.size || mtimeMs !== file.mtimeMs) throw modifiedError(file);
}

function modifiedError({ what }: OpenFile): ThawError {
  return new ThawError('ModelInvalid', `${what} was modified while in use; expected it to stay unchanged`);
}

/** Writes tensors as float32, atomically. Throws StorageFailed. */
export function writeSafetensorsFile(
  file: string,
  tensors: Weights,
  metadata: Readonly<Record<string, string>>,
): Promise<void> {
  return writeAtomicWith(file, 'writing the model', (temporary) =>
    writeFile(temporary, safetensorsPieces(tensors, metadata), { flag: 'wx' }),
  );
}
