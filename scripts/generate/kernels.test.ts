import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { kernelModules } from './kernels.ts';
import { staleFiles } from './stale-files.ts';

test('the committed kernels match their source and are valid WebAssembly', async () => {
  const texts = new Map(await kernelModules(repositoryRoot));
  for (const text of texts.values()) {
    const code = Buffer.from(text.match(/'([A-Za-z0-9+/=]+)'/)?.[1] ?? '', 'base64');
    assert.equal(code.subarray(0, 4).toString('latin1'), '\0asm');
  }
  assert.deepEqual(await staleFiles(repositoryRoot, { texts, folders: [] }), []);
});
