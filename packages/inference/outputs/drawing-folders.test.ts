import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { readMarks } from '@thaw/results/output-marks.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { claimDrawings } from './drawing-folders.ts';

it("--masks replaces its own masks, also unmarked ones, but not a user's", async (context) => {
  const folder = await temporaryFolder(context);
  const claim = (name: string) => claimDrawings({ option: '--masks', writes: [path.join(folder, name)] });
  const mask = sharp(new Uint8Array(4), { raw: { width: 2, height: 2, channels: 1 } });
  await mask.toColourspace('b-w').png().toFile(path.join(folder, 'earlier.png'));
  await writeFiles(folder, { 'true.png': 'from an annotation tool' });
  for (const name of ['earlier.png', 'new.png', 'new.png']) await claim(name);
  await assert.rejects(claim('true.png'), { code: 'OutputConflict' });
  assert.deepEqual(
    readMarks(folder).map(({ name }) => name),
    ['earlier.png', 'new.png'],
  );
});
