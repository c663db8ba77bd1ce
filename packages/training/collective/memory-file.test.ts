import assert from 'node:assert/strict';
import { closeSync, readlinkSync, readSync } from 'node:fs';
import { test } from 'node:test';
import { kernelMemory, pageBytes } from '@thaw/common/system/instantiate.ts';
import { createMemoryFile, linkOf, mapFileAt, unmapFile } from './memory-file.ts';

const file = createMemoryFile(2 * pageBytes);
const skip = file ? false : 'this system has no memfd support';

test('a mapped byte range shares memory with the file until it is unmapped', { skip }, () => {
  const { descriptor } = file!;
  const bytes = new Uint8Array(kernelMemory(3 * pageBytes).buffer, pageBytes, pageBytes);
  bytes[7] = 1;
  mapFileAt(bytes, descriptor, pageBytes, true);
  assert.equal(bytes[7], 0);
  bytes[7] = 2;
  const found = Buffer.alloc(1);
  readSync(descriptor, found, 0, 1, pageBytes + 7);
  assert.equal(found[0], 2);
  unmapFile(bytes);
  assert.equal(bytes[7], 0);
  bytes[7] = 3;
  readSync(descriptor, found, 0, 1, pageBytes + 7);
  assert.equal(found[0], 2);
});

test('a memory file has a unique name and no directory entry', { skip }, () => {
  const other = createMemoryFile(pageBytes)!;
  assert.equal(readlinkSync(`/proc/self/fd/${other.descriptor}`), linkOf(other));
  assert.notEqual(linkOf(other), linkOf(file!));
  closeSync(other.descriptor);
  assert.throws(
    () => mapFileAt(new Uint8Array(kernelMemory(pageBytes).buffer), other.descriptor, 0, false),
    /mmap .*65536 bytes/,
  );
});
