import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readText } from './read-text.ts';

test('the code page applies only to non-Unicode files, and line endings are normalized', () => {
  const old = Uint8Array.of(0xe9, 13, 10, 0xe9, 13);
  for (const bytes of [old, Buffer.from('é\né\r\n')]) assert.equal(readText(bytes, 'windows-1252'), 'é\né\n');
  assert.throws(() => readText(old), /UTF-8 in line 1; .*data\.encoding/);
});

test('does not suggest data.encoding if it is already set', () => {
  const message = /NUL byte.* line 2; .*UTF-8$/;
  assert.throws(() => readText(Buffer.from('first line\nsecond\0 line'), 'windows-1252'), { message });
});

test('a non-text file is reported without a line number, with its own remedy if any', () => {
  for (const [start, message] of [
    ['%PDF-1.7', /PDF; .*UTF-8$/],
    ['\x1F\x8B', /gzip archive; (unpack|extract|decompress)/],
  ] as const) {
    assert.throws(() => readText(Buffer.from(start, 'latin1'), 'windows-1252'), { message });
  }
});
