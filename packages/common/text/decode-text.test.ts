import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goldenFile } from '../../../test/support/golden.ts';
import { type DecodeFailure, decodeText, isEncoding } from './decode-text.ts';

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
  ['decodes UTF-16LE without a BOM', Buffer.from('a,Ё', 'utf16le'), 'a,Ё'],
  ['decodes UTF-16BE with a BOM', bigEndian('\uFEFFa,Ё'), 'a,Ё'],
  ['decodes UTF-16BE without a BOM', bigEndian('a,Ё'), 'a,Ё'],
  ['a BOM overrides the declared encoding', Buffer.from('\uFEFFa,Ё', 'utf16le'), 'a,Ё', 'windows-1252'],
  ['decodes windows-1252', bytes([0x4c, 0x92, 0xe9, 0x80]), 'L’é€', 'windows-1252'],
  ['decodes latin1 as windows-1252', bytes([0x80]), '€', 'latin1'],
  ['decodes windows-1251', bytes([0xca, 0xee, 0xf2]), 'Кот', 'windows-1251'],
  ['decodes a GBK character that is also valid UTF-8 as GBK', bytes([0xc3, 0xa8]), '猫', 'gbk'],
  ['rejects text in an undeclared code page', bytes('a\r\nb\rc\n', [0xca]), { line: 4, found: 'UTF-8' }],
  ['rejects bytes that are invalid in the declared encoding', bytes([0x80]), { found: 'shift_jis' }, 'shift_jis'],
  ['rejects UTF-8 declared as windows-1252', bytes('Café'), { found: 'UTF-8' }, 'windows-1252'],
  ['rejects Chinese UTF-8 declared as GBK', bytes('猫'), { found: 'UTF-8' }, 'gbk'],
  ['rejects a truncated UTF-16 character', bytes([0xff, 0xfe, 0x41]), { found: 'utf-16le' }],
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
  ['reports the line number of an invalid UTF-8 byte', bytes('é\nb\n', [0xca], '\nc\n'), { line: 3, found: 'UTF-8' }],
  ['accepts a C1 control character in UTF-8', bytes('a\x85'), 'a\x85'],
  ['0xFE as the second byte is not mistaken for a BOM', bytes([0x61, 0xfe]), 'aþ', 'windows-1252'],
  ['0xFF as the second byte is not mistaken for a BOM', bytes([0x61, 0xff]), 'aÿ', 'windows-1252'],
  ['0xFE as the first byte is not mistaken for a BOM', bytes([0xfe, 0x61]), 'þa', 'windows-1252'],
  ['non-tabular text is decoded entirely in the declared code page', bytes('é\n', [0xe9]), 'Ã©\né', 'windows-1252'],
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

test('a table is decoded correctly if some rows are UTF-8 and others use a legacy code page', () => {
  const joined = (encoding: string, ...parts: Parameters<typeof bytes>) =>
    decodeText(bytes(...parts), encoding, { areRows: true });
  assert.equal(joined('windows-1252', 'Café\nno\n', [0xe9, 10], 'é 🙂\n', [0x92]), 'Café\nno\né\né 🙂\n’');
  assert.equal(joined('windows-1251', 'Кот\n', [0xca, 0xee, 0xf2]), 'Кот\nКот');
  // These bytes are a letter of UTF-8, too.
  assert.equal(joined('windows-1251', [0xcd, 0xb3, 10, 0xca, 0xee, 0xf2]), 'Ні\nКот');
  assert.equal(joined('windows-1251', [0xd0, 0x90, 0xcd, 0xb3, 10, 0xca]), 'РђНі\nК');
  assert.match(Object(joined('gbk', '猫\n', [0xb9, 0xb7])).found, /valid gbk/);
  // The Greek code page has no letter at 0xD2.
  assert.match(Object(joined('windows-1253', [0xd2, 10], 'α\n')).found, /valid windows-1253/);
  assert.match(Object(joined('windows-1253', 'α\n', [0xd2])).found, /valid windows-1253/);
  assert.match(Object(joined('windows-1252', 'Café\nno\n')).found, /^UTF-8 .*windows-1252/);
});

test('encoding names follow the WHATWG Encoding Standard', () => {
  assert.deepEqual(['windows-1252', 'CP1251', 'latin1', 'cp850', ''].map(isEncoding), [true, true, true, false, false]);
});

test('the warning about a file with mixed encodings counts the lines that contain non-ASCII UTF-8', () => {
  const warnings: string[] = [];
  const decoding = { areRows: true, warn: (warning: string) => warnings.push(warning) };
  for (const rows of ['no\n', 'é\nno\n', 'é\nno\nà\n']) decodeText(bytes(rows, [0xe9]), 'windows-1252', decoding);
  assert.deepEqual(
    warnings.map((warning) => warning.split(' in UTF-8')[0]),
    ['a line is', '2 lines are'],
  );
});
