import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { markUploadComplete, markUploadStarted } from '../upload-markers.ts';
import { ensureExample } from './ensure-example.ts';

test('an example that is being uploaded is not taken before all of it is there', async (context) => {
  const cache = await temporaryFolder(context);
  const make = (work: string): Promise<void> => writeFile(path.join(work, 'list.csv'), 'path,label\n');
  await markUploadStarted(cache, 'cache/examples/letters-v1');
  await assert.rejects(ensureExample('letters-v1', cache, make), { code: 'NotUploaded' });
  await markUploadComplete(cache, 'cache/examples/letters-v1');
  assert.equal(await ensureExample('letters-v1', cache, make), path.join(cache, 'examples', 'letters-v1'));
});
