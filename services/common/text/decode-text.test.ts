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
  ['nothing', bytes(), ''],
  ['UTF-8', bytes('a,Ё€\n'), 'a,Ё€\n'],
  ['UTF-8 with its mark', bytes('\uFEFFé'), 'é'],
  ['UTF-16 with its mark', Buffer.from('\uFEFFa,Ё', 'utf16le'), 'a,Ё'],
  ['UTF-16 without', Buffer.from('a,Ё', 'utf16le'), 'a,Ё'],
  ['the other UTF-16', bigEndian('\uFEFFa,Ё'), 'a,Ё'],
  ['the other UTF-16 without a mark', bigEndian('a,Ё'), 'a,Ё'],
  ['Unicode, whatever is named', Buffer.from('\uFEFFa,Ё', 'utf16le'), 'a,Ё', 'windows-1252'],
  ['Western Europe', bytes([0x4c, 0x92, 0xe9, 0x80]), 'L’é€', 'windows-1252'],
  ['the same by another name', bytes([0x80]), '€', 'latin1'],
  ['Cyrillic', bytes([0xca, 0xee, 0xf2]), 'Кот', 'windows-1251'],
  ['two bytes a letter that could be UTF-8', bytes([0xc3, 0xa8]), '猫', 'gbk'],
  ['an undeclared code page', bytes('a\r\nb\rc\n', [0xca]), { line: 4, found: 'UTF-8' }],
  ['the wrong code page', bytes([0x80]), { found: 'shift_jis' }, 'shift_jis'],
  ['UTF-8 under another name', bytes('Café'), { found: 'UTF-8' }, 'windows-1252'],
  ['Chinese UTF-8 under another name', bytes('猫'), { found: 'UTF-8' }, 'gbk'],
  ['half a letter', bytes([0xff, 0xfe, 0x41]), { found: 'utf-16le' }],
  ['a workbook', archive('[Content_Types].xml'), { found: 'a workbook (.xlsx)' }],
  ['an open workbook', archive('mimetypeapplication/vnd.oasis'), { found: 'a workbook (.ods)' }],
  ['an archive', archive('list.csv'), { found: 'a ZIP archive' }],
  ['an image', bytes([0x89], 'PNG\r\n'), { found: 'an image' }],
  ['a video', bytes([0, 0, 0, 24], 'ftypisom'), { found: 'a video' }],
  ['a web page', bytes('\uFEFF\n<!-- saved -->\n<!DOCTYPE html>\n<html>'), { found: 'web page' }],
  ['a Git LFS pointer', bytes('version https://git-lfs.github.com/spec/v1\noid sha256:0\n'), { found: 'Git LFS' }],
  ['a zero byte', bytes('ab\nc\0'), { line: 2, found: 'NUL' }],
  ['a zero byte before other lines', bytes('a\nb\0\nc\n'), { line: 2, found: 'NUL' }],
  ['zero bytes from the start', bytes([0, 0, 0]), { line: 1, found: 'NUL' }],
  ['a wrong byte between good lines', bytes('é\nb\n', [0xca], '\nc\n'), { line: 3, found: 'UTF-8' }],
  ['a control character of UTF-8', bytes('a\x85'), 'a\x85'],
  ['the end of a mark as second letter', bytes([0x61, 0xfe]), 'aþ', 'windows-1252'],
  ['the end of the other mark as second letter', bytes([0x61, 0xff]), 'aÿ', 'windows-1252'],
  ['the beginning of a mark as first letter', bytes([0xfe, 0x61]), 'þa', 'windows-1252'],
  ['a text that is no list, in one code page', bytes('é\n', [0xe9]), 'Ã©\né', 'windows-1252'],
  [
    'the letters that Windows has beside Latin-1',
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

test('a table may mix code page rows with UTF-8 rows', () => {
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

test('encodings have the names of the Encoding Standard', () => {
  assert.deepEqual(['windows-1252', 'CP1251', 'latin1', 'cp850', ''].map(isEncoding), [true, true, true, false, false]);
});

test('the warning counts UTF-8 rows, but not ASCII rows', () => {
  const warnings: string[] = [];
  const decoding = { areRows: true, warn: (warning: string) => warnings.push(warning) };
  for (const rows of ['no\n', 'é\nno\n', 'é\nno\nà\n']) decodeText(bytes(rows, [0xe9]), 'windows-1252', decoding);
  assert.deepEqual(
    warnings.map((warning) => warning.split(' in UTF-8')[0]),
    ['a line is', '2 lines are'],
  );
});
