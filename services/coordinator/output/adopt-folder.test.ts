import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { adoptFolder } from './adopt-folder.ts';
import { writeJobMarker } from './output-folder.ts';

test('an existing output folder is reused by the same job, but renamed if it belongs to another job', async (context) => {
  const folder = await temporaryFolder(context);
  const out = path.join(folder, 'digits');
  assert.equal(await adoptFolder(out, 'uid-1'), false);
  await writeJobMarker(out, { uid: 'uid-1' } as never);
  // Without the job as it was given, the first coordinator had not started.
  assert.equal(await adoptFolder(out, 'uid-1'), false);
  await writeFiles(folder, { [path.relative(folder, resultFiles(out).givenJob)]: '{}', 'digits.1/a': '' });
  assert.equal(await adoptFolder(out, 'uid-1'), true);
  assert.equal(await adoptFolder(out, 'uid-2'), false);
  assert.deepEqual((await readdir(folder)).sort(), ['digits.1', 'digits.2']);
});
