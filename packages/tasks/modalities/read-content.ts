// Random access to a sample's bytes, whether they are in memory, in their own file or inside a larger file.

import { open } from 'node:fs/promises';
import { statSample } from '@thaw/common/data/frames/frame-folder.ts';
import type { Content } from './modality.ts';

/** Reads a byte range of a sample. Returns fewer bytes at the end of the sample. */
export type FileReader = (position: number, length: number) => Promise<Buffer>;

/** Length of a sample in bytes. */
export async function lengthOf(content: Content): Promise<number> {
  if (typeof content === 'string') return (await statSample(content)).size;
  return content instanceof Uint8Array ? content.length : content.bytes;
}

/** Returns a value that is identical for requests that read the same file, byte range or buffer. */
export function contentKey(content: Content): string | Uint8Array {
  return typeof content === 'string' || content instanceof Uint8Array
    ? content
    : `${content.file}\0${content.offset}\0${content.bytes}`;
}

/** Runs `work` with a reader for the sample, and closes the file afterward. */
export async function withReader<T>(content: Content, work: (read: FileReader) => Promise<T>): Promise<T> {
  if (content instanceof Uint8Array) {
    const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
    return work(async (position, length) => bytes.subarray(position, position + length));
  }
  const piece = typeof content === 'string' ? { file: content, offset: 0, bytes: Number.POSITIVE_INFINITY } : content;
  const { file, offset, bytes } = piece;
  const handle = await open(file);
  try {
    return await work(async (position, length) => {
      const available = Math.max(0, Math.min(length, bytes - position));
      const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(available), 0, available, offset + position);
      return buffer.subarray(0, bytesRead);
    });
  } finally {
    await handle.close();
  }
}
