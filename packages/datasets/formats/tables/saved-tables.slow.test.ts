// One table as different users, spreadsheets and systems save it. Each variant is read identically, or rejected with
// location, finding and remedy.

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { anySample } from '@thaw/tasks/tasks.ts';
import { folderWith, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { indexDataset } from '../../index-dataset.ts';

const labels = ['Café noir', 'Tee'];
const rows = Array.from({ length: 24 }, (_, i) => [`pictures/Löwe ${i}.png`, labels[i % 2], `Zoë ${i >> 2}`]);
const typed = (header: string, separator = ','): string =>
  `${header.replaceAll(',', separator)}\n${rows.map((row) => row.join(separator)).join('\n')}\n`;
const plain = typed('path,label,patient');
const ofEach = (change: (line: string, index: number) => string): string =>
  plain.trimEnd().split('\n').map(change).join('\n');
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

interface Form {
  readonly name?: string;
  readonly encoding?: string;
  readonly refused?: RegExp;
}

const forms: readonly (readonly [what: string, saved: string | Buffer, form?: Form])[] = [
  ['with a BOM', `\uFEFF${plain}`],
  ['in UTF-16', utf16(`\uFEFF${plain}`)],
  ['in UTF-16 without a BOM', utf16(plain), { refused: /list\.csv: .*UTF-8/ }],
  ['in big-endian UTF-16', utf16(`\uFEFF${plain}`).swap16()],
  ['as "Unicode text"', utf16(`\uFEFF${typed('path,label,patient', '\t')}`), { name: 'list.txt' }],
  ['with semicolons', typed('path,label,patient', ';')],
  ['with tabs', typed('path,label,patient', '\t'), { name: 'list.tsv' }],
  ['with a sep= line', `sep=;\r\n${typed('path,label,patient', ';')}`],
  ['with CRLF', plain.replaceAll('\n', '\r\n')],
  ['with CR', plain.replaceAll('\n', '\r')],
  ['with mixed CRLF and LF', plain.replace(/\n(?=.*Zoë [0-4])/g, '\r\n')],
  ['with a differently capitalized header', typed('Path,LABEL,Patient')],
  ['with spaces around the values', ofEach((line) => ` ${line.replaceAll(',', ' , ')} `)],
  ['with every value in quotes', ofEach((line) => `"${line.replaceAll(',', '","')}"`)],
  ['with some spaces within quotes', ofEach((line, i) => (i % 3 ? line : `"${line.replaceAll(',', ' "," ')}"`))],
  ['with empty rows', `${plain.replaceAll('\n', '\n\n')},,\n , ,\n`],
  ['with a title and a note above', `Animals,,\n\n"As of May, 2024",,\n${plain}`],
  ['with a repeated header', plain.replace(/\n(?=.*Zoë 3)/, '\npath,label,patient\n')],
  ['with empty columns', ofEach((line) => `${line},,`)],
  ['with a row number column', ofEach((line, i) => `${i || ''},${line}`)],
  ['with non-breaking spaces', ofEach((line, i) => (i % 3 ? line : line.replaceAll(' ', '\u00A0')))],
  ['with decomposed (NFD) accents', ofEach((line, i) => (i % 3 ? line : line.normalize('NFD')))],
  ['with backslashes in paths', ofEach((line) => line.replace('/', '\\'))],
  ['with paths in another letter case', ofEach((line) => line.replace('.png', '.PNG'))],
  ['under an uppercase file name', plain, { name: 'LIST.CSV' }],
  ['in a declared code page', latin1(plain), { encoding: 'windows-1252' }],
  ['in an undeclared code page', latin1(plain), { refused: /list\.csv: .*UTF-8.*spec\.data\.encoding/ }],
  ['in UTF-8 with a BOM but declared as cp1252', `\uFEFF${plain}`, { encoding: 'cp1252' }],
  [
    'as an Excel workbook',
    `PK\x03\x04${'\0'.repeat(26)}[Content_Types].xml`,
    { name: 'list.xlsx', refused: /workbook.*CSV/ },
  ],
  [
    'as an HTML page',
    '<!DOCTYPE html>\n<html><title>list.csv at main</title></html>',
    { refused: /list\.csv: .*(web|HTML) page/ },
  ],
  [
    'without its header',
    plain.slice(plain.indexOf('\n') + 1),
    { refused: /found columns column 1, .*; expected a column "label"/ },
  ],
  ['with an extra comma', plain.replace('Tee', 'Tee, dog'), { refused: /list\.csv:3: found 4 values; expected 3, / }],
  ['with absolute Windows paths', ofEach((line, i) => (i ? `C:\\${line}` : line))],
  [
    'with absolute Windows paths of other files',
    ofEach((line, i) => (i ? `C:\\${line.replace('.', 'x.')}` : line)),
    { refused: /list\.csv:2: found C:.*Windows path/ },
  ],
];

const images = Object.fromEntries(rows.map(([file], i) => [file, `picture ${i}`]));

async function read(folder: string, { name = 'list.csv', encoding }: Form): Promise<DataManifest> {
  const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2, group: 'patient' } as const;
  const directories = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  return (await indexDataset({ source: `file:${name}`, encoding, split, of: anySample }, directories)).manifest;
}

/** The label and split of each image, ordered by the names as typed. */
function contentsOf({ classes, sets }: DataManifest): string[] {
  const names = classes.map(nameKey);
  return Object.entries(sets)
    .flatMap(([set, { paths, labels }]) => [...paths].map((file, i) => `${file} ${names[labels[i] as number]} ${set}`))
    .sort();
}

for (const [what, saved, form = {}] of forms) {
  test(`a table is read unchanged or rejected with a reason when saved ${what}`, async (context) => {
    const folder = await folderWith(context, { ...images, 'plain.csv': plain });
    await writeFiles(folder, { [form.name ?? 'list.csv']: saved });
    if (form.refused) {
      await assert.rejects(read(folder, form), { code: 'DataInvalid', message: form.refused });
      return;
    }
    assert.deepEqual(contentsOf(await read(folder, form)), contentsOf(await read(folder, { name: 'plain.csv' })));
  });
}
