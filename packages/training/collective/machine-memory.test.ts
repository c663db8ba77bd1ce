import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, writeSync } from 'node:fs';
import { test } from 'node:test';
import { kernelMemory, pageBytes } from '@thaw/common/system/instantiate.ts';
import type { Loan } from '@thaw/common/wire/frames/loan.ts';
import { machineMemory, windowBytes } from './machine-memory.ts';
import { createMemoryFile } from './memory-file.ts';

const machine = machineMemory();
const skip = machine && createMemoryFile(0) ? false : 'this system has no memfd support';
const pages = 40;
const place = (windows: number): Uint8Array => new Uint8Array(kernelMemory(windows * windowBytes()).buffer);

/** Word `i` of it is i. */
function lend(): Loan {
  const file = createMemoryFile(pages * pageBytes)!;
  const words = Int32Array.from({ length: (pages * pageBytes) / 4 }, (_, i) => i);
  writeSync(file.descriptor, words);
  return { pid: process.pid, ...file, position: 0 };
}

test('a trainer reads the shared memory of peers on the same machine without copying', { skip }, () => {
  const [first, second] = [lend(), lend()];
  const others = machine!.open(place(2));
  for (const position of [0, 4, pageBytes - 4, 8, 0, 30 * pageBytes, 4]) {
    for (const loan of [first, second]) {
      assert.deepEqual([...others.view(loan, position, 8)], [position / 4, position / 4 + 1]);
    }
  }
  const view = others.view(first, 400, 4);
  writeSync(first.descriptor, Int32Array.of(7), 0, 4, 400);
  assert.deepEqual([...view], [7]);
  assert.equal(others.view(first, 400, 4), view, 'and laid once');
  closeSync(first.descriptor);
  assert.deepEqual([...others.view(first, 800, 4)], [200], 'whoever has opened it still reads it');
  assert.deepEqual([...others.view(second, pages * pageBytes - 4, 4)], [(pages * pageBytes) / 4 - 1]);
  assert.throws(() => others.view(second, pages * pageBytes - 4, 8), /2621440 bytes; expected 2621444/);
  others.close();
  assert.deepEqual([...view], [0], 'nothing of it is kept');
  closeSync(second.descriptor);
});

test("reading a peer's shared memory fails if the file descriptor refers to another file or a pipe", {
  skip,
}, async () => {
  const loan = lend();
  const others = machine!.open(place(1));
  assert.throws(() => others.view({ ...loan, name: 0xfeedn }, 0, 4), /fd.\d+ is .memfd:thaw-/);
  const other = spawn('sleep', ['60'], { stdio: 'pipe' });
  try {
    await once(other, 'spawn');
    // Opening a pipe would block forever.
    const pipe = { ...loan, pid: other.pid as number, descriptor: 1 };
    assert.throws(() => others.view(pipe, 0, 4), / is (pipe|socket):/);
  } finally {
    other.kill('SIGKILL');
    closeSync(loan.descriptor);
  }
  assert.throws(() => others.view(loan, 0, 4), /ENOENT/);
});
