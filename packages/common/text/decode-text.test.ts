import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goldenFile } from '../../../test/support/golden.ts';
import type { ThawError } from '../errors/thaw-error.ts';
import { type DecodeFailure, decodeText, isEncoding, pieceDecoder, previewText, requireText } from './decode-text.ts';

const golden = goldenFile(import.meta.url);

const bytes = (...parts: (string | number[])[]): Buffer =>
  Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : Buffer.from(part))));
const bigEndian = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16();

/** The beginning of a ZIP archive whose first file has this name. */
const archive = (first: string): Buffer =>
  bytes(
    'PK\x03\x04',
    Array.from({ length: 26 }, () => 0),
    first,
  );

const cases: readonly (readonly [what: string, bytes: Buffer, said: string | DecodeFailure, encoding?: string])[] = [
  ['an empty file decodes to an empty string', bytes(), ''],
  ['decodes UTF-8 by default', bytes('a,Ё€\n'), 'a,Ё€\n'],
  ['decodes UTF-8 with a BOM', bytes('\uFEFFé'), 'é'],
  ['decodes UTF-16LE with a BOM', Buffer.from('\uFEFFa,Ё', 'utf16le'), 'a,Ё'],
  ['decodes UTF-16BE with a BOM', bigEndian('\uFEFFa,Ё'), 'a,Ё'],
  ['a BOM overrides the declared encoding', Buffer.from('\uFEFFa,Ё', 'utf16le'), 'a,Ё', 'windows-1252'],
  ['decodes windows-1252', bytes([0x4c, 0x92, 0xe9, 0x80]), 'L’é€', 'windows-1252'],
  ['decodes latin1 as windows-1252', bytes([0x80]), '€', 'latin1'],
  ['decodes windows-1251', bytes([0xca, 0xee, 0xf2]), 'Кот', 'windows-1251'],
  ['decodes a GBK character that is also valid UTF-8 as GBK', bytes([0xc3, 0xa8]), '猫', 'gbk'],
  ['rejects text in an undeclared code page', bytes('a\r\nb\rc\n', [0xca]), { found: 'UTF-8' }],
  ['rejects bytes that are invalid in the declared encoding', bytes([0x81]), { found: 'shift_jis' }, 'shift_jis'],
  ['rejects a truncated UTF-16 character', bytes([0xff, 0xfe, 0x41]), { found: 'UTF-16' }],
  ['rejects UTF-16 without a BOM', Buffer.from('a,b', 'utf16le'), { line: 1, found: 'NUL' }],
  ['a UTF-8 BOM overrides the declared encoding', bytes('\uFEFFé'), 'é', 'windows-1252'],
  ['rejects an .xlsx workbook given as text', archive('[Content_Types].xml'), { found: 'a workbook (.xlsx)' }],
  ['rejects an .ods workbook given as text', archive('mimetypeapplication/vnd.oasis'), { found: 'a workbook (.ods)' }],
  ['rejects a ZIP archive given as text', archive('list.csv'), { found: 'a ZIP archive' }],
  ['rejects an image given as text', bytes([0x89], 'PNG\r\n'), { found: 'an image' }],
  ['rejects a video given as text', bytes([0, 0, 0, 24], 'ftypisom'), { found: 'a video' }],
  [
    'rejects an HTML page given as text',
    bytes('\uFEFF\n<!-- saved -->\n<!DOCTYPE html>\n<html>'),
    { found: 'web page' },
  ],
  [
    'rejects a Git LFS pointer given as text',
    bytes('version https://git-lfs.github.com/spec/v1\noid sha256:0\n'),
    { found: 'Git LFS' },
  ],
  ['rejects a NUL byte in the last line', bytes('ab\nc\0'), { line: 2, found: 'NUL' }],
  ['rejects a NUL byte in a middle line', bytes('a\nb\0\nc\n'), { line: 2, found: 'NUL' }],
  ['rejects a file of only NUL bytes', bytes([0, 0, 0]), { line: 1, found: 'NUL' }],
  ['accepts a C1 control character in UTF-8', bytes('a\x85'), 'a\x85'],
  [
    'decodes the windows-1252 characters from 0x80 to 0x9F',
    bytes(Array.from({ length: 32 }, (_, i) => 0x80 + i)),
    '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8DŽ\x8F\x90‘’“”•–—˜™š›œ\x9DžŸ',
    'windows-1252',
  ],
];

for (const [what, given, expected, encoding] of cases) {
  test(what, () => {
    const decoded = decodeText(given, encoding);
    if (typeof decoded === 'string' || typeof expected === 'string') return assert.equal(decoded, expected);
    assert.equal(decoded.line, expected.line);
    assert.ok(decoded.found.includes(expected.found), decoded.found);
    golden(what, [decoded.found, decoded.remedy ?? []].flat());
  });
}

test('encoding names follow the WHATWG Encoding Standard', () => {
  assert.deepEqual(['windows-1252', 'CP1251', 'latin1', 'cp850', ''].map(isEncoding), [true, true, true, false, false]);
});

const table = { file: 'a.csv', code: 'DataInvalid', expected: 'a table' } as const;

test('the error for an undecodable file names the file, and the setting if there is one', () => {
  const [latin, setting] = [bytes('K', [0xe4], 'fer'), 'data.encoding'];
  for (const [what, source, remedy] of [
    ['without a setting', table, /UTF-8$/],
    ['with an unused setting', { ...table, setting }, /set data\.encoding/],
    ['with a wrong setting', { ...table, setting, encoding: 'utf-8' }, /data\.encoding, which is utf-8$/],
  ] as const)
    assert.throws(
      () => requireText(latin, source),
      ({ code, message }: ThawError) => {
        golden(`the error ${what}`, [message]);
        return code === 'DataInvalid' && message.startsWith('a.csv: ') && remedy.test(message);
      },
    );
});

test('a file that is decoded in pieces gives the same text wherever the pieces end', () => {
  const text = 'aЁ\n猫🙂';
  for (const whole of [bytes(text), bytes(`\uFEFF${text}`), bigEndian(`\uFEFF${text}`)]) {
    for (let end = 3; end < whole.length; end++) {
      const decode = pieceDecoder(table);
      assert.equal(decode(whole.subarray(0, end), false) + decode(whole.subarray(end), true), text);
    }
  }
  const decode = pieceDecoder(table);
  assert.equal(decode(bytes('a', [0xd0]), false), 'a');
  assert.throws(() => decode(bytes(), true), { code: 'DataInvalid' });
});

test('a preview accepts invalid bytes and drops a truncated last character', () => {
  assert.equal(previewText(bytes('a', [0xe4], 'b', [0xd0])), 'a\uFFFDb');
  assert.equal(previewText(bigEndian('\uFEFFab').subarray(0, 5)), 'a');
});

test('refuses UTF-8 that is declared as a single-byte code page, unless it has a byte order mark', () => {
  for (const encoding of ['windows-1252', 'latin1', 'windows-1251', 'iso-8859-2']) {
    assert.equal(Object(decodeText(Buffer.from('café'), encoding)).isMisencoded, true, encoding);
    assert.equal(decodeText(Buffer.from('\ufeffcafé'), encoding), 'café');
    assert.equal(decodeText(Buffer.from('cafe'), encoding), 'cafe');
  }
  assert.equal(decodeText(Buffer.from('café', 'latin1'), 'windows-1252'), 'café');
});
