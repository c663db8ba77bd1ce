import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { folderOwner, setAside } from './adopt-folder.ts';

test('an existing output folder belongs to the job whose uid it has, and is set aside under a free number', async (context) => {
  const folder = await temporaryFolder(context);
  const out = path.join(folder, 'digits');
  assert.equal(await folderOwner(out, 'uid-1'), 'none');
  await writeJobMarker(out, { uid: 'uid-1' } as never);
  // Without the job as it was given, the first coordinator had not started.
  assert.equal(await folderOwner(out, 'uid-1'), 'none');
  await writeFiles(folder, { [path.relative(folder, resultFiles(out).givenJob)]: '{}', 'digits.1/a': '' });
  assert.equal(await folderOwner(out, 'uid-1'), 'thisJob');
  assert.equal(await folderOwner(out, 'uid-2'), 'earlierJob');
  assert.equal(await setAside(out), `${out}.2`);
  assert.deepEqual((await readdir(folder)).sort(), ['digits.1', 'digits.2']);
});
