import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { openResult } from '../inference/open-result.ts';
import { readJobText } from './options.ts';
import { meantFile } from './similar-file.ts';

test('suggests the existing file for a path with a typo', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'my-digits.yaml': '', 'cats.yaml': '' });
  const at = (name: string): string => path.join(folder, name);
  assert.equal(await meantFile(at('my-digits.yml')), '; did you mean my-digits.yaml?');
  assert.equal(await meantFile(at('birds.yaml')), '', 'another name is no slip');
  assert.equal(await meantFile(at('none/cats.yaml')), '');
  await assert.rejects(readJobText(at('cast.yaml')), /expected a job file \(YAML\); did you mean cats\.yaml\?$/);
  await assert.rejects(openResult(at('my-digit.yaml')), /finished `thaw run`; did you mean my-digits\.yaml\?$/);
  await assert.rejects(readJobText(folder), /a folder; .*`thaw init FOLDER`/);
});
