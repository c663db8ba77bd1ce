import assert from 'node:assert/strict';
import { appendFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { openEventFile } from './event-file.ts';

let folder = '';
let file = '';

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'thaw-events-'));
  file = path.join(folder, 'events.jsonl');
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const line = (sequence: number, reason = 'genügt') => `${JSON.stringify({ kind: 'jobCancelled', sequence, reason })}\n`;

/** Appends each piece to the file, and gives the numbers of the events that are read after it. */
async function readAfterEach(pieces: readonly (string | Buffer)[]): Promise<number[][]> {
  const events = openEventFile(file);
  const read: number[][] = [];
  for (const piece of pieces) {
    await appendFile(file, piece);
    const numbers: number[] = [];
    await events.readNew(({ sequence }) => numbers.push(sequence));
    read.push(numbers);
  }
  return read;
}

const two = Buffer.from(line(1) + line(2));
const second = Buffer.byteLength(line(1));
for (const [where, cut, expected] of [
  ['between two lines', second, [[1], [2]]],
  ['inside a line', second + 5, [[1], [2]]],
  ['inside a character', two.lastIndexOf('ü') + 1, [[1], [2]]],
  ['before the end of a line', two.length - 1, [[1], [2]]],
  ['inside the first line', 5, [[], [1, 2]]],
] as const) {
  it(`the event reader yields each complete line once, after a read that ended ${where}`, async () => {
    assert.deepEqual(await readAfterEach([two.subarray(0, cut), two.subarray(cut)]), expected);
  });
}

it('the event reader handles lines that are longer than its read buffer', async () => {
  assert.deepEqual(await readAfterEach([line(1, 'ü'.repeat(300_000)) + line(2)]), [[1, 2]]);
});

it('the event reader yields nothing while the file is missing, and all events once it exists', async () => {
  const events = openEventFile(file);
  const numbers: number[] = [];
  const read = () => events.readNew(({ sequence }) => numbers.push(sequence));
  await read();
  assert.deepEqual(numbers, []);
  await appendFile(file, two);
  await read();
  await read();
  assert.deepEqual(numbers, [1, 2]);
});

it('the event reader skips duplicate events that a later coordinator has written', async () => {
  assert.deepEqual(await readAfterEach([two, line(2) + line(3)]), [[1, 2], [3]]);
});
