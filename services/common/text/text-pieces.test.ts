import assert from 'node:assert/strict';
import { test } from 'node:test';
import { csvText, formulaSafePath, textOfCell } from './csv-text.ts';
import { escaped } from './escaped.ts';
import { knownFile } from './known-files.ts';
import { quoteAround } from './quote-around.ts';
import { mayRepeat, textKey } from './text-key.ts';

test('CSV strings are quoted and never evaluated as formulas', () => {
  const rows = [
    ['a "b"', 1.5, true],
    ['=1+2', null, undefined],
    ['-3', -3, 0],
    ['a=1', 'x\ny', ''],
  ];
  const lines = ['"n","m","o"', '"a ""b""",1.5,true', `"'=1+2",,`, `"'-3",-3,0`, '"a=1","x\ny",""', ''];
  assert.equal(csvText(['n', 'm', 'o'], rows), lines.join('\n'));
});

test('files that are no text are known by their first bytes', () => {
  const bytes = (text: string) => Buffer.from(text, 'latin1');
  const zip = (name: string) => bytes(`PK\x03\x04${'\0'.repeat(26)}${name}`);
  const cases: readonly (readonly [Uint8Array, string | undefined])[] = [
    [zip('[Content_Types].xml'), 'a workbook (.xlsx)'],
    [zip('mimetypeapplication/vnd.oasis.opendocument.spreadsheet'), 'a workbook (.ods)'],
    [zip('photos/a.jpg'), 'a ZIP archive'],
    [bytes('\x1F\x8B\x08'), 'a gzip archive'],
    [bytes('RIFF1234WEBPVP8 '), 'an image'],
    [bytes('RIFF1234AVI LIST'), 'a video'],
    [bytes('\0\0\0\x18ftypheic'), 'an image'],
    [bytes('\0\0\0\x18ftypisom'), 'a video'],
    [bytes('\xEF\xBB\xBF<!-- saved -->\n<!DOCTYPE html><p>'), 'a web page instead of the file'],
    [bytes('version https://git-lfs.github.com/spec/v1\n'), 'a Git LFS pointer instead of the file'],
    [bytes('path,label\na.png,<html>\n'), undefined],
    [bytes('path,PK\x03\x04,RIFF,%PDF,PAR1\n'), undefined],
    [bytes('\xD0\xCF\x11\xE0\xA1'), 'a workbook (.xls)'],
    [zip('xl/workbook.xml'), 'a workbook (.xlsx)'],
    [zip('_rels/.rels'), 'a workbook (.xlsx)'],
    [zip('docProps/app.xml'), 'a workbook (.xlsx)'],
    [bytes("7z\xBC\xAF'\x1C"), 'a 7-Zip archive'],
    [bytes('Rar!\x1A\x07'), 'a RAR archive'],
    [bytes('PAR1\x15'), 'a Parquet file'],
    [bytes('\x89HDF\r\n'), 'an HDF5 file'],
    [bytes('\xFF\xD8\xFF\xE0'), 'an image'],
    [bytes('GIF89a'), 'an image'],
    [bytes('\0\0\0\x1Cftypavif'), 'an image'],
    [bytes('\x1A\x45\xDF\xA3'), 'a video'],
    [bytes('<html lang="en">'), 'a web page instead of the file'],
    [bytes('<header>,label'), undefined],
    [bytes(''), undefined],
  ];
  for (const [file, what] of cases) assert.equal(knownFile(file)?.what, what, String(file));
  assert.match(knownFile(zip('a'))?.remedy ?? '', /extract/);
  assert.deepEqual(knownFile(bytes('%PDF-1.7')), { what: 'a PDF' });
  assert.match(knownFile(bytes('\x1F\x8B\x08'))?.remedy ?? '', /extract/);
});

test('a quote has whole words on both sides, in one line', () => {
  const text = 'one two\nthree FOUR  five six seven';
  const start = text.indexOf('FOUR');
  assert.deepEqual(quoteAround(text, start, start + 4, 9), { before: '… three ', found: 'FOUR', after: ' five …' });
  assert.deepEqual(quoteAround(text, start, start + 4, 99), {
    before: 'one two three ',
    found: 'FOUR',
    after: ' five six seven',
  });
});

test('duplicate strings are detected at any position', () => {
  assert.equal(mayRepeat(['a', 'b', 'c', 'a']), true);
  assert.equal(mayRepeat(['a', 'b', 'ab', 'ba', '']), false);
  assert.equal(mayRepeat([]), false);
  assert.ok(Number.isSafeInteger(textKey('ä'.repeat(1000))));
});

test('the key of a text begins with its FNV-1a, and has more bits after that', () => {
  const keys = ['a', 'foobar'].map(textKey);
  assert.deepEqual(
    keys.map((key) => Math.floor(key / 2 ** 21)),
    [0xe40c292c, 0xbf9cf968],
  );
  assert.equal(new Set(keys.map((key) => key % 2 ** 21)).size, 2);
});

test('a quote that just fits has no dots, and no blanks at its ends', () => {
  assert.deepEqual(quoteAround('\none two six\n', 5, 8, 5), { before: 'one ', found: 'two', after: ' six' });
});

test('a text that begins like a formula comes back from its cell as it was, and a path gets ./ before it', () => {
  for (const text of ['=a', '+a', '-a', '@a', '\ta', '\ra', "'=a"]) {
    assert.deepEqual([csvText([text], []), textOfCell(`'${text}`)], [`"'${text}"\n`, text]);
  }
  for (const text of ["'tis", '-3', "-it's"]) assert.equal(textOfCell(text), text);
  assert.deepEqual(['=a', '+a', '-a', '@a', 'a=b'].map(formulaSafePath), ['./=a', './+a', './-a', './@a', 'a=b']);
});

test('escapes markup, and replaces control characters, lone surrogates and bidirectional controls', () => {
  assert.equal(escaped(`<a b="c" d='e'>&🙂\t\r\n`), '&lt;a b=&quot;c&quot; d=&#39;e&#39;&gt;&amp;🙂\t\r\n');
  assert.equal(escaped('\0\x1B\uD83D\u202E\u2066\uFFFE\uFFFF'), '\uFFFD'.repeat(7));
});
