import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { type DigestCache, digestCacheFolder } from '@thaw/common/data/digest-cache.ts';
import type { EngineClass } from '@thaw/engine/engine.ts';
import { probeCache } from '@thaw/trainer/open-trainer.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';

const engine: EngineClass = {
  engine: 'tensorflow',
  version: '2',
  device: 'CPU',
  cpuFeatures: 'avx2',
  threads: 1,
  gpu: '',
};
const [one, other] = ['a'.repeat(64), 'b'.repeat(64)];

test('a cached determinism check result is ignored on a GPU, or if the inputs, engine or decoder changed', async (t) => {
  const cache = await temporaryFolder(t);
  const open = (changes: Partial<EngineClass> = {}, reader = 'decoder 1') =>
    probeCache(cache, { ...engine, ...changes }, reader) as DigestCache;
  const first = open();
  const key = first.keyOf({ graph: 1, weights: ['x'] });
  assert.equal(first.find(key), undefined);
  first.keep(key, one);
  const file = path.join(cache, digestCacheFolder, 'probe-1');
  await appendFile(file, `${first.keyOf({ graph: 2 })} ${other.slice(1)}`);
  const again = open();
  assert.equal(again.find(again.keyOf({ weights: ['x'], graph: 1 })), one);
  assert.equal(again.find(again.keyOf({ weights: ['y'], graph: 1 })), undefined);
  assert.equal(again.find(again.keyOf({ graph: 2 })), undefined, 'its line was cut off');
  for (const newer of [open({ version: '3' }), open({}, 'decoder 2')])
    assert.equal(newer.find(newer.keyOf({ weights: ['x'], graph: 1 })), undefined);
  assert.equal(probeCache(cache, { ...engine, gpu: 'NVIDIA H200' }, 'decoder 1'), null);
});

test('machines that share a cache folder do not share determinism check results', (context) => {
  const keyOf = () => probeCache('/never/opened', engine, 'decoder 1')?.keyOf({ graph: 1 });
  const here = keyOf();
  const hostname = context.mock.method(os, 'hostname', () => 'another machine');
  context.after(() => {
    hostname.mock.restore();
    syncBuiltinESMExports();
  });
  syncBuiltinESMExports();
  assert.notEqual(keyOf(), here);
});
