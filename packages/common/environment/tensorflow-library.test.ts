import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { engineDirectory } from '../../setup/locations.mjs';
import { isTensorflowAvailable, tensorflowLibrary, trainersHaveTensorflow } from './tensorflow-library.ts';

test('TensorFlow counts as available if it is either installed or allowed to be downloaded', async (context) => {
  const { env } = process;
  context.after(() => {
    process.env = env;
  });
  const own = { THAW_CACHE: await temporaryFolder(context), THAW_TENSORFLOW_GPU: '0' };
  const foundWith = (more: NodeJS.ProcessEnv) => {
    process.env = { ...own, ...more };
    return [tensorflowLibrary(), isTensorflowAvailable(), trainersHaveTensorflow()];
  };
  assert.deepEqual(foundWith({}), [null, true, true]);
  assert.deepEqual(foundWith({ THAW_WITHOUT_TENSORFLOW: '1' }), [null, false, false]);
  const library = `${engineDirectory(own)}/tensorflow/libtensorflow_cc.so.2`;
  await writeFiles('/', { [library]: '' });
  assert.deepEqual(foundWith({ THAW_WITHOUT_TENSORFLOW: '1' }), [library, true, true]);
});
