import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { copyFile, mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { openSnapshot } from './open-snapshot.ts';
import { packSnapshot } from './pack-snapshot.ts';
import { smallHub } from './testing/small-hub.ts';

test('a Hub model whose cached files are copied to another cache folder opens there offline', async (context) => {
  const config = Buffer.from('{"architecture": "resnet18"}');
  const hub = await smallHub({ 'config.json': config, 'README.md': Buffer.from('read me') });
  const [here, scratch, there] = [
    await temporaryFolder(context),
    await temporaryFolder(context),
    await temporaryFolder(context),
  ];
  const options = { hub: { endpoint: hub.endpoint }, requestOptions: { triesMax: 1 } };
  const names = ['config.json', 'preprocessor_config.json'];
  const packed = await packSnapshot('hf:owner/net', { ...options, cacheDirectory: here, names, scratch });
  await hub.close();
  for (const file of packed) {
    await mkdir(path.dirname(path.join(there, file.path)), { recursive: true });
    await copyFile(file.localPath, path.join(there, file.path));
  }
  for (const source of ['hf:owner/net', `hf:owner/net@${hub.commit}`]) {
    const copied = await openSnapshot(source, { ...options, cacheDirectory: there });
    assert.equal(copied.commit, hub.commit);
    assert.deepEqual(await readFile((await copied.fetch('config.json'))?.file ?? ''), config);
  }
  assert.equal(packed.length, 3, 'one file and two notes');
});

test('copying a Hub model to another cache can be limited to selected files', async (context) => {
  const { endpoint, close } = await smallHub({ 'config.json': Buffer.from('{}'), 'net.onnx': Buffer.from('graph') });
  context.after(close);
  const packed = await packSnapshot('hf:owner/net', {
    hub: { endpoint },
    cacheDirectory: await temporaryFolder(context),
    scratch: await temporaryFolder(context),
    names: ['config.json'],
    namesInstead: async ({ files }) => files.map(({ name }) => name).filter((name) => name.endsWith('.onnx')),
  });
  assert.match(packed.map((file) => file.path).join(), /^sources\/\w+\/net\.onnx(,sources\/hub\/\w+\.json){2}$/);
  for (const { localPath, bytes, sha256 } of packed) {
    const content = await readFile(localPath);
    assert.deepEqual([bytes, sha256], [content.length, createHash('sha256').update(content).digest('hex')]);
  }
});
