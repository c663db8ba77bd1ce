// A job file as saved by various editors, shells and web pages is either read as the same job, or rejected with a
// location, finding and remedy.

import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import { folderWith } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';

const plain = aTinyJob({ spec: { data: { source: 'file:für uns/Löwe' } } });

const forms: readonly (readonly [what: string, saved: string | Buffer, refused?: RegExp])[] = [
  ['with a UTF-8 BOM is accepted', `\uFEFF${plain}`],
  ['in UTF-16 with a BOM, as PowerShell writes it, is accepted', Buffer.from(`\uFEFF${plain}`, 'utf16le')],
  ['in UTF-16 without a BOM is rejected', Buffer.from(plain, 'utf16le'), /job\.yaml: .*UTF-8/],
  ['with CRLF line endings is accepted', plain.replaceAll('\n', '\r\n')],
  ['with CR line endings is accepted', plain.replaceAll('\n', '\r')],
  ['with non-breaking spaces is accepted', plain.replaceAll(/(?<=^ *) |(?<=: ?) /gm, '\u00A0')],
  ['between two --- document markers is accepted', `---\n${plain}---\n`],
  ['with blank lines and trailing spaces is accepted', plain.replaceAll('\n', '  \n\n')],
  ['in Latin-1 is rejected', Buffer.from(plain, 'latin1'), /job\.yaml: .*not valid UTF-8/],
  ['that is a PNG image is rejected', '\x89PNG\r\n', /found/],
  ['indented with tabs is rejected', plain.replaceAll('  ', '\t'), /job\.yaml:\d+:\d+: found a tab/],
  ['with two YAML documents is rejected', `${plain}---\n${plain}`, /job\.yaml:\d+:1: .*second document/],
];

for (const [what, saved, refused] of forms) {
  test(`a YAML job file ${what}`, async (context) => {
    const folder = await folderWith(context, { 'job.yaml': saved });
    const read = async () => parseJobFile(await readJobText(path.join(folder, 'job.yaml')), 'job.yaml').job;
    if (refused) await assert.rejects(read, { code: 'JobInvalid', message: refused });
    else assert.deepEqual(await read(), parseJobFile(plain, 'job.yaml').job);
  });
}
