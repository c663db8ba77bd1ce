import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { readSavedDataset } from './saved-dataset.ts';

test('reading the saved dataset returns null if the file is missing, and fails if the file is unreadable', async (context) => {
  const out = await temporaryFolder(context);
  assert.equal(await readSavedDataset(out), null);
  await mkdir(path.join(resultFiles(out).dataset, 'dataset.json'), { recursive: true });
  await assert.rejects(readSavedDataset(out), { code: 'StorageFailed', message: /dataset\.json/ });
});
