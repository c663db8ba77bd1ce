import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import type { Snapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { anOnnxFile, someNumbers } from '../onnx/reading/testing/an-onnx-file.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { hubOnnxFiles, openHubOnnx } from './hub-onnx.ts';

const withOperation = (operation: string, dataFile: string): Buffer =>
  Buffer.from(anOnnxFile({ nodes: [['y', operation, 'x kernel']], weights: { kernel: [2, 3, 1, 1] }, dataFile }));
const weights = Buffer.from(viewBytes(someNumbers([6]).data));

async function hubWithOnnx(context: TestContext) {
  const { endpoint, asked, close } = await smallHub({
    'preprocessor_config.json': Buffer.from('{"size": 8}'),
    'onnx/model.onnx': withOperation('Conv', 'model.onnx_data'),
    'onnx/model.onnx_data': weights,
    'onnx/model_int8.onnx': withOperation('ConvInteger', 'model_int8.onnx_data'),
    'onnx/model_int8.onnx_data': weights.subarray(0, 6),
  });
  context.after(close);
  const folder = await temporaryFolder(context);
  const options = { baseDirectory: folder, cacheDirectory: folder, hub: { endpoint } };
  return {
    asked,
    open: (source: string, isOffline = false) => openModelSource(source, { ...options, hub: { endpoint, isOffline } }),
  };
}

test('an ONNX model on the Hub can be opened by its hf: name or by its web page URL', async (context) => {
  const { open } = await hubWithOnnx(context);
  const { digest, pretrained, preprocessing } = await open('hf:owner/net/onnx/model.onnx');
  assert.deepEqual(
    pretrained?.files.map(({ name }) => name),
    ['onnx/model.onnx', 'preprocessor_config.json', 'onnx/model.onnx_data'],
  );
  assert.ok(preprocessing);
  assert.match((await open('hf:owner/net/onnx/model.onnx', true)).warnings?.[0] ?? '', /cached .*hf:owner\/net/);
  assert.equal((await open('hf:owner/net/onnx/model.onnx@main')).digest, digest);
  assert.equal((await open('https://huggingface.co/owner/net/blob/main/onnx/model.onnx')).digest, digest);
  await assert.rejects(open('hf:owner/net/onnx/net.onnx'), { message: /found no file .* such as onnx\/model\.onnx/ });
});

test('a quantized ONNX file is rejected before its weights are downloaded', async (context) => {
  const { asked, open } = await hubWithOnnx(context);
  await assert.rejects(open('hf:owner/net/onnx/model_int8.onnx'), { code: 'NotSupported', message: /ConvInteger/ });
  assert.ok(asked.some((request) => request.includes('model_int8.onnx')));
  assert.ok(!asked.some((request) => request.includes('onnx_data')));
});

/** A model that lists these files, of which none is fetched. */
function listing(...names: readonly string[]): Snapshot {
  const files = names.map((name) => ({ name, bytes: 0, sha256: null, blob: '' }));
  return { repository: 'owner/net', commit: 'abc', licence: null, warning: null, files, fetch: async () => null };
}

test('a Hub ONNX download includes the image processor config and the external data files', () => {
  const snapshot = listing('a.onnx', 'a.onnx_data', 'b.onnx', 'int8/a.onnx');
  assert.deepEqual(hubOnnxFiles(snapshot, 'hf:owner/net/a.onnx'), [
    'preprocessor_config.json',
    'a.onnx',
    'a.onnx_data',
  ]);
  assert.equal(hubOnnxFiles(snapshot, 'hf:owner/net'), null);
});

test('the error for a missing ONNX file on the Hub lists other ONNX files in the repository', async () => {
  await assert.rejects(openHubOnnx(listing(...[...'abcdef'].map((name) => `${name}.onnx`)), 'x.onnx', []), {
    code: 'SourceNotFound',
    message: /x\.onnx at commit abc; .* a\.onnx, b\.onnx, c\.onnx, d\.onnx, e\.onnx$/,
  });
  await assert.rejects(openHubOnnx(listing('a.onnx_data'), 'x.onnx', []), /commit abc; expected a repository/);
});
