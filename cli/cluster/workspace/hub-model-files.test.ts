import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { capturedWorld } from '../../testing/captured-world.ts';
import { hubModelOf } from './hub-model-files.ts';

test('uploading a sharded Hugging Face model includes its index file and every listed shard', async (context) => {
  const index = Buffer.from(JSON.stringify({ weight_map: { a: '1.safetensors', b: '2.safetensors' } }));
  const shards = ['1', '2', 'consolidated'].map((name) => [`${name}.safetensors`, Buffer.from(name)]);
  const { endpoint, close } = await smallHub({ 'model.safetensors.index.json': index, ...Object.fromEntries(shards) });
  context.after(close);
  const folder = await temporaryFolder(context);
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory: folder }), hub: { endpoint } };
  const job = parseJobFile(aTinyJob({ spec: { model: { source: 'hf:owner/net' } } }), 'job.yaml');
  const packed = await hubModelOf(world, job, await temporaryFolder(context));
  const names = packed?.files.map((file) => path.basename(file.path)).filter((name) => name.includes('safetensors'));
  assert.deepEqual(names, ['model.safetensors.index.json', '1.safetensors', '2.safetensors']);
});
