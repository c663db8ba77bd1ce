import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { HubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { clientCommit } from './client-cache.ts';
import { openSnapshot } from './open-snapshot.ts';
import { smallHub } from './testing/small-hub.ts';

const files = { 'config.json': Buffer.from('{"a": 1}'), 'model.safetensors': Buffer.alloc(5000, 7) };

/** The files as the hub's own client keeps them, at what it last knew as main. */
async function clientCache(context: TestContext, commit: string): Promise<string> {
  const cache = await temporaryFolder(context);
  const folder = path.join(cache, 'models--owner--net');
  for (const part of ['blobs', 'refs', `snapshots/${commit}`])
    await mkdir(path.join(folder, part), { recursive: true });
  await writeFile(path.join(folder, 'refs', 'main'), commit);
  for (const [name, bytes] of Object.entries(files)) {
    const isLarge = bytes.length > 1000;
    const text = isLarge ? bytes : Buffer.concat([Buffer.from(`blob ${bytes.length}\0`), bytes]);
    const digest = createHash(isLarge ? 'sha256' : 'sha1')
      .update(text)
      .digest('hex');
    await writeFile(path.join(folder, 'blobs', digest), bytes);
    await symlink(`../../blobs/${digest}`, path.join(folder, 'snapshots', commit, name));
  }
  return cache;
}

async function fetchAll(context: TestContext, hub: HubEnvironment) {
  const cacheDirectory = await temporaryFolder(context);
  const snapshot = await openSnapshot('hf:owner/net', { cacheDirectory, hub });
  for (const [name, bytes] of Object.entries(files)) {
    assert.deepEqual(await readFile((await snapshot.fetch(name))?.file ?? ''), bytes);
  }
  return snapshot;
}

test('files in the huggingface_hub cache are not downloaded again unless they are corrupt', async (context) => {
  const hub = await smallHub(files);
  context.after(() => hub.close());
  const cache = await clientCache(context, hub.commit);
  const fetched = (): string[] => hub.asked.filter((one) => one.includes('/resolve/'));
  await fetchAll(context, { endpoint: hub.endpoint, clientCache: cache });
  assert.deepEqual(fetched(), []);
  await writeFile(
    path.join(cache, 'models--owner--net', 'snapshots', hub.commit, 'model.safetensors'),
    Buffer.alloc(5000),
  );
  await fetchAll(context, { endpoint: hub.endpoint, clientCache: cache });
  assert.equal(fetched().length, 1);
});

test('HF_HUB_OFFLINE makes no requests and uses local files', async (context) => {
  const hub = await smallHub(files);
  context.after(() => hub.close());
  const offline = { endpoint: hub.endpoint, isOffline: true };
  const cache = await clientCache(context, hub.commit);
  const { commit, warning } = await fetchAll(context, { ...offline, clientCache: cache });
  assert.equal(commit, hub.commit);
  assert.match(warning ?? '', /hf:owner\/net from .*, at commit a{40}: HF_HUB_OFFLINE is set/);
  await assert.rejects(fetchAll(context, offline), {
    code: 'SourceNotFound',
    message: /hf:owner\/net@main .*cache.*HF_HUB_OFFLINE/,
  });
  assert.deepEqual(hub.asked, []);
});

test('a model is found in the huggingface_hub cache by branch or commit, unless its weights are missing', async (context) => {
  const commit = 'c'.repeat(40);
  const cache = await clientCache(context, commit);
  const snapshot = path.join(cache, 'models--owner--net', 'snapshots', commit);
  await mkdir(path.join(snapshot, 'onnx'));
  await symlink('../../refs/main', path.join(snapshot, 'notes.txt'));
  const namesAt = async (revision: string) => {
    const found = await clientCommit(cache, { repository: 'owner/net', revision });
    return found?.files.map(({ name, bytes }) => `${name} ${bytes}`).sort() ?? null;
  };
  const names = ['config.json 8', 'model.safetensors 5000'];
  assert.deepEqual(await Promise.all(['main', commit, 'v2', 'd'.repeat(40)].map(namesAt)), [names, names, null, null]);
  await rename(path.join(snapshot, 'model.safetensors'), path.join(snapshot, 'model.safetensors.index.json'));
  assert.equal(await namesAt('main'), null);
});

test('files in the huggingface_hub cache get the same Git blob and LFS hashes as on the Hub', async (context) => {
  const commit = 'c'.repeat(40);
  const cache = await clientCache(context, commit);
  await writeFile(path.join(cache, 'models--owner--net', 'refs', 'main'), `${commit}\n`);
  const sha256 = createHash('sha256').update(files['model.safetensors']).digest('hex');
  // The blobs are from `git hash-object`, of the small file and of the large one's pointer in Git LFS.
  assert.deepEqual(await clientCommit(cache, { repository: 'owner/net', revision: 'main' }), {
    commit,
    files: [
      { name: 'config.json', bytes: 8, sha256: null, blob: '4a036f56bb619924ec4189bd84ed716c766971ae' },
      { name: 'model.safetensors', bytes: 5000, sha256, blob: 'b643742d3b303b6328a71d90210926cfc2418a5e' },
    ],
  });
});
