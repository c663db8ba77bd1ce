import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readText } from './read-text.ts';

test('a code page is for those files that are not Unicode, and all line ends become one', () => {
  const old = Uint8Array.of(0xe9, 13, 10, 0xe9, 13);
  for (const bytes of [old, Buffer.from('é\né\r\n')]) assert.equal(readText(bytes, 'windows-1252'), 'é\né\n');
  assert.throws(() => readText(old), /not UTF-8 in line 1; save it as UTF-8, or name its code page/);
});

test('nobody is told to name a code page who has named one', () => {
  const message = 'found a zero byte, which no text has in line 2; save it as UTF-8';
  assert.throws(() => readText(Buffer.from('first line\nsecond\0 line'), 'windows-1252'), { message });
});

test('a file of another kind is named without a line, with its own remedy where it has one', () => {
  for (const [start, message] of [
    ['%PDF-1.7', 'found a PDF; save it as UTF-8'],
    ['\x1F\x8B', 'found a gzip archive; unpack it, and name the file in it'],
  ] as const) {
    assert.throws(() => readText(Buffer.from(start, 'latin1'), 'windows-1252'), { message });
  }
});
