import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownFile } from './known-files.ts';

test('binary files, HTML pages and Git LFS pointers are recognized by their first bytes', () => {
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

test('a text that starts with the letters of a file signature is still text', () => {
  for (const text of [
    'RIFF RAFF in Los Angeles',
    'Rar! said the lion',
    'PAR1,PAR2,label',
    'GIF8 is old',
    'the ftyp box',
  ])
    assert.equal(knownFile(Buffer.from(text)), null, text);
});
