// Temporarily corrupts a file in place, so that a large file need not be rewritten.

import assert from 'node:assert/strict';
import { open, readFile } from 'node:fs/promises';

type Bytes = string | Uint8Array;

/** Replaces the first `right` by `wrong`, which has as many bytes. */
export async function withReplaced<T>(
  file: string,
  [right, wrong]: readonly [Bytes, Bytes],
  work: () => Promise<T>,
): Promise<T> {
  const offset = (await readFile(file)).indexOf(right);
  assert.ok(offset >= 0 && Buffer.byteLength(right) === Buffer.byteLength(wrong), `${file} has ${right}`);
  const handle = await open(file, 'r+');
  const put = (bytes: Bytes) => handle.write(Buffer.from(bytes), 0, Buffer.byteLength(bytes), offset);
  try {
    await put(wrong);
    return await work();
  } finally {
    await put(right);
    await handle.close();
  }
}
