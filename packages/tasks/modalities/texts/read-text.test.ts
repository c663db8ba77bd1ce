import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readText } from './read-text.ts';

test('a text is read in the declared encoding, unless it has a byte order mark', () => {
  const old = Uint8Array.of(0xe9, 13, 10, 0xe9, 13);
  for (const bytes of [old, Buffer.from('\uFEFFé\né\r\n')]) assert.equal(readText(bytes, 'windows-1252'), 'é\né\n');
  assert.throws(() => readText(old), /UTF-8; .*set data\.encoding/);
});

test('a text decoding error names data.encoding if it is set', () => {
  const message = /NUL byte.* line 2; .*data\.encoding, which is windows-1252$/;
  assert.throws(() => readText(Buffer.from('first line\nsecond\0 line'), 'windows-1252'), { message });
});

test('a PDF or gzip file given as text is reported by its file type, without a line number', () => {
  for (const [start, message] of [
    ['%PDF-1.7', /PDF; .*UTF-8$/],
    ['\x1F\x8B', /gzip archive; (unpack|extract|decompress)/],
  ] as const) {
    assert.throws(() => readText(Buffer.from(start, 'latin1'), 'windows-1252'), { message });
  }
});
