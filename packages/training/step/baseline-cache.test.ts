import assert from 'node:assert/strict';
import { readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { DigestCache, digestCacheFolder } from '@thaw/common/data/digest-cache.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { baselineCache, type Tested } from './baseline-cache.ts';

function tested(token: number, badSamples = 0): Tested {
  const evaluated = { parts: [{ part: 0, count: 3, badSamples }], counts: Uint8Array.of(1, 2) };
  return { evaluated, completions: [{ prompt: 0, tokens: [token] }] } as unknown as Tested;
}

/** What a new trainer reports where the test would find `found`. */
function reported(cacheDirectory: string, found: Tested, { weights = 'a', rank = 0 } = {}): Promise<Tested> {
  const findings = new DigestCache({ cacheDirectory, name: 'probe' });
  return baselineCache({ cacheDirectory, findings, ofJob: { weights } })({ rank }, async () => found);
}

test('a trainer reuses its own cached evaluation of the pretrained model unless the weights differ', async (context) => {
  const cache = await temporaryFolder(context);
  assert.deepEqual(await reported(cache, tested(1)), tested(1));
  assert.deepEqual(await reported(cache, tested(2)), tested(1));
  assert.deepEqual(await reported(cache, tested(3), { weights: 'b' }), tested(3));
  assert.deepEqual(await reported(cache, tested(4), { rank: 1 }), tested(4));
});

test('the pretrained model is evaluated again if the cached evaluation is corrupt or had unreadable samples', async (context) => {
  const cache = await temporaryFolder(context);
  await reported(cache, tested(1, 1));
  assert.deepEqual(await reported(cache, tested(2)), tested(2));
  const folder = path.join(cache, digestCacheFolder);
  const [name = ''] = (await readdir(folder)).filter((one) => one.startsWith('test-'));
  await writeFile(path.join(folder, name), 'torn');
  assert.deepEqual(await reported(cache, tested(3)), tested(3));
  assert.deepEqual(await reported(cache, tested(4)), tested(3));
});

test('the pretrained model is evaluated every time if the cache is disabled or unwritable', async (context) => {
  const file = path.join(await temporaryFolder(context), 'no-folder');
  await writeFile(file, '');
  const onCard = baselineCache({ cacheDirectory: path.dirname(file), findings: null, ofJob: {} });
  for (const found of [tested(1), tested(2)]) {
    assert.equal(await reported(file, found), found);
    assert.equal(await onCard({}, async () => found), found);
  }
});
