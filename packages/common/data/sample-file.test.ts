import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { stat, truncate, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { readConcurrency } from '@thaw/tasks/modalities/read-concurrency.ts';
import { filesOpenIn } from '../../../test/support/files-open-in.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import {
  fileLocation,
  readSampleFile,
  readSamplePieces,
  requireContent,
  requireFileContent,
  requireOpenable,
  type SampleFile,
  sampleFile,
  sampleStamp,
} from './sample-file.ts';

const folder = await temporaryFolder({ after });
let file = '';
before(async () => {
  file = path.join(folder, 'a.txt');
  await writeFile(file, 'one two three');
});

const content = createHash('sha256').update('one two three').digest('hex').slice(0, 32);

test('reading a sample with an offset and a length returns only that byte range of the file', async () => {
  assert.equal(String(await readSampleFile({ file, bytes: 3, content: undefined, offset: 4 })), 'two');
  assert.equal(String(await readSampleFile({ file, bytes: 13, content: undefined })), 'one two three');
});

test('a sample file whose size no longer matches the manifest is reported as changed', async () => {
  const changed = { code: 'DataInvalid', message: /found 13 bytes; expected the 12 that it had/ };
  await assert.rejects(readSampleFile({ file, bytes: 12, content: undefined }), changed);
  await assert.rejects(sampleStamp({ file, bytes: 12, content: undefined }), changed);
  await assert.rejects(readSampleFile({ file, bytes: 9, content: undefined, offset: 8 }), {
    message: /found 5 bytes; expected the 9/,
  });
});

test('a chunked read starts at the given offset, and the last chunk holds the remainder', async () => {
  const pieces: string[] = [];
  const sample = { file, bytes: 13, content: undefined };
  for await (const piece of readSamplePieces(sample, { offset: 4, pieceBytes: 5 })) pieces.push(String(piece));
  assert.deepEqual(pieces, ['two t', 'hree']);
});

test("a sample's bytes are verified against the manifest's digest, if there is one", async () => {
  await requireFileContent({ file, bytes: 13, content });
  requireContent({ file, bytes: 13, content }, Buffer.from('one two three'));
  requireContent({ file, bytes: 13, content: undefined }, Buffer.from('other'));
  const other = { file, bytes: 13, content: '0'.repeat(32) };
  await assert.rejects(requireFileContent(other), { code: 'DataInvalid' });
  assert.throws(() => requireContent(other, Buffer.from('one two three')), { code: 'DataInvalid' });
});

test('a file must be smaller than 2 GiB to be read into memory', () => {
  requireOpenable(2 ** 31 - 1);
  assert.throws(() => requireOpenable(2 ** 31), /2 GiB/);
});

test('more sample files are read in parallel if all are at most 8 MiB than if any is larger', () => {
  const limits = { atOnce: 2, smallAtOnce: 9 };
  const mebibyte = 2 ** 20;
  assert.equal(readConcurrency(limits, [8 * mebibyte, 1]), 9);
  assert.equal(readConcurrency(limits, [1, 8 * mebibyte + 1]), 2);
  assert.deepEqual([readConcurrency({}, []), readConcurrency({ atOnce: 3 }, [1])], [4, 3]);
});

async function piecesOf(sample: SampleFile, between = async (): Promise<void> => undefined): Promise<string[]> {
  const pieces: string[] = [];
  for await (const piece of readSamplePieces(sample, { offset: 0, pieceBytes: 2 })) {
    if (pieces.push(String(piece)) > 9) break;
    await between();
  }
  return pieces;
}

test("a chunked read returns exactly the sample's bytes, or fails if the file size changed", async () => {
  assert.deepEqual(await piecesOf({ file, bytes: 3, content: undefined, offset: 4 }), ['tw', 'o']);
  await assert.rejects(piecesOf({ file, bytes: 12, content: undefined }), /found 13 bytes; expected the 12/);
  const shrinking = { file: path.join(folder, 'b.txt'), bytes: 6, content: undefined };
  await writeFile(shrinking.file, 'abcdef');
  await assert.rejects(
    piecesOf(shrinking, () => truncate(shrinking.file, 3)),
    /found 3 bytes; expected the 6/,
  );
});

test('reading a sample leaves no file descriptor open', async () => {
  const sample = { file, bytes: 3, content: undefined, offset: 4 };
  await readSampleFile(sample);
  await piecesOf(sample);
  assert.deepEqual(await filesOpenIn(file), []);
});

test('reading a 2 GiB sample file into memory fails, whether or not its size is known in advance', async () => {
  const huge = path.join(folder, 'huge');
  await writeFile(huge, '');
  await truncate(huge, 2 ** 31);
  for (const sample of [
    { file, bytes: 2 ** 31 },
    { file: huge, bytes: undefined },
  ]) {
    await assert.rejects(readSampleFile({ ...sample, content: undefined }), {
      message: /2 GiB/,
    });
  }
});

test("a sample's file path is resolved from its manifest row, relative to the dataset root", () => {
  const none = { ids: [], paths: [], labels: [], byteLengths: [] };
  const train = { ...none, paths: ['a.tar', 'b.tar'], byteLengths: [3, 5], contents: ['aa', 'bb'], offsets: [7, 9] };
  const sample = sampleFile({ sets: { train, validation: none, test: none } }, '/data', { set: 'train', index: 1 });
  assert.deepEqual(sample, { file: '/data/b.tar', bytes: 5, content: 'bb', offset: 9 });
  assert.deepEqual(fileLocation(sample), { file: '/data/b.tar', bytes: 5, offset: 9 });
  assert.equal(fileLocation({ ...sample, offset: undefined }), '/data/b.tar');
});

test("a file's change fingerprint contains the inode, size, mtime and ctime", async () => {
  await utimes(file, 1000, 2000);
  const { ino, ctimeMs } = await stat(file);
  const piece = { file, bytes: 5, content: undefined, offset: 8 };
  assert.equal(await sampleStamp(piece), `${ino} 13 2000000 ${ctimeMs}`);
  await assert.rejects(sampleStamp({ ...piece, bytes: 6 }), /found 5 bytes; expected the 6/);
});

test('a sample inside an archive can be read in chunks, starting partway through the sample', async () => {
  const pieces: string[] = [];
  const sample = { file, bytes: 6, content: undefined, offset: 4 };
  for await (const piece of readSamplePieces(sample, { offset: 1, pieceBytes: 3 })) pieces.push(String(piece));
  assert.deepEqual(pieces, ['wo ', 'th']);
});
