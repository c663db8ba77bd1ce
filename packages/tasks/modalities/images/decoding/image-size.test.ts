import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import sharp from 'sharp';
import { bitmapFile } from '../../../../../test/support/fixtures/bitmap-file.ts';
import { temporaryFolder } from '../../../../../test/support/fixtures/temporary-folder.ts';
import { imageSize } from './image-size.ts';

const bitmap = bitmapFile({ bits: 24, width: 5, rows: [Array(15).fill(0), Array(15).fill(0)] });

test("an image's size is read after EXIF rotation, with the format detected from the content", async (context) => {
  const folder = await temporaryFolder(context);
  const plain = sharp({ create: { width: 5, height: 2, channels: 3, background: 'red' } });
  const files: readonly (readonly [name: string, bytes: Buffer | string, size: object | null])[] = [
    ['scan.bmp', bitmap, { width: 5, height: 2 }],
    ['sent-without-a-name', bitmap, { width: 5, height: 2 }],
    ['renamed.bmp', await plain.clone().png().toBuffer(), { width: 5, height: 2 }],
    ['upright.jpg', await plain.clone().withMetadata({ orientation: 6 }).jpeg().toBuffer(), { width: 2, height: 5 }],
    [
      'huge.svg',
      '<svg xmlns="http://www.w3.org/2000/svg" width="20000" height="15000"/>',
      { width: 20_000, height: 15_000 },
    ],
    ['notes.txt', 'BMs are large', null],
  ];
  for (const [name, bytes, size] of files) {
    const file = path.join(folder, name);
    await writeFile(file, bytes);
    assert.deepEqual(await imageSize(file), size, name);
  }
  assert.equal(await imageSize(path.join(folder, 'absent')), null);
});
