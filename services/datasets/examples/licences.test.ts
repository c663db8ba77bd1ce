import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { writeTexts } from './licences.ts';

test('one family in eight is taken with all of its variants, but for those of 200 characters or fewer', async (context) => {
  const families = Array.from({ length: 40 }, (_, i) => `f${i}`);
  const taken = families.filter((family) => createHash('sha256').update(family).digest().readUInt8(31) % 8 === 1);
  const licences = families.flatMap((family) => [
    [`${family.toUpperCase()}-1.0`, { licenseText: family.padEnd(201) }],
    [`${family}-2-Clause`, { licenseText: family.padEnd(300) }],
    [`${family}-short`, { licenseText: family.padEnd(200) }],
  ]);
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'all.json': JSON.stringify(Object.fromEntries(licences)) });
  await writeTexts(path.join(folder, 'all.json'), folder);
  const read = (name: string) => readFile(path.join(folder, name), 'utf8');
  const rows = taken.flatMap((one) => [
    `texts/${one.toUpperCase()}-1.0.txt,${one}`,
    `texts/${one}-2-Clause.txt,${one}`,
  ]);
  assert.equal(await read('licences.csv'), `path,family\n${rows.join('\n')}\n`);
  assert.equal(await read(`texts/${taken[0]}-2-Clause.txt`), taken[0]?.padEnd(300));
  assert.equal((await readdir(path.join(folder, 'texts'))).length, rows.length);
});
