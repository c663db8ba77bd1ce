import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { cachedFfmpeg } from '../../setup/locations.mjs';
import { installedFfmpeg } from './ffmpeg-program.ts';

test('ffmpeg is looked up only in the download cache, not on PATH', async (context) => {
  const folder = await temporaryFolder(context);
  const env = { THAW_CACHE: `${folder}/cache`, PATH: folder };
  await writeFiles(folder, { ffmpeg: '' });
  assert.equal(installedFfmpeg(env), null);
  await writeFiles('/', { [cachedFfmpeg(env)]: '' });
  assert.equal(installedFfmpeg(env), cachedFfmpeg(env));
});
