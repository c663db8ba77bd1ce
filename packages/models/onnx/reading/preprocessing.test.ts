import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { OnnxModel } from './onnx-model.ts';
import { readOnnxPreprocessing } from './open-onnx.ts';

const settings = { height: 8, width: 6, resize: 'squash', scale: 1, mean: [1, 2, 3], std: [4, 5, 6] };
const notes = { preprocessing: JSON.stringify({ ...settings, channelOrder: 'bgr' }) };

function factsOf(producer: string, metadata: Readonly<Record<string, string>>, processor: string | null = null) {
  const model = { producer, metadata: new Map(Object.entries(metadata)) } as Partial<OnnxModel> as OnnxModel;
  return readOnnxPreprocessing(model, { what: 'net.onnx', processor: async () => processor });
}

test('preprocessing settings are read from the metadata of an ONNX file that Thaw exported', async () => {
  const preprocessing = { ...settings, channelOrder: 'rgb', mean: [3, 2, 1], std: [6, 5, 4] };
  assert.deepEqual(await factsOf('thaw', notes), { preprocessing, warnings: [] });
});

test("no preprocessing is inferred for an ONNX file without Thaw's metadata", async () => {
  assert.deepEqual(await factsOf('thaw', {}), { warnings: [] });
  assert.deepEqual(await factsOf('pytorch', notes), { warnings: [] });
});

test('ONNX import rejects an image processor config that is not valid JSON', async (context) => {
  const folder = await folderWith(context, { whole: '{"size": 8, "resample": 2}', damaged: '{"size":' });
  const { warnings } = await factsOf('pytorch', {}, path.join(folder, 'whole'));
  assert.deepEqual(warnings, []);
  await assert.rejects(factsOf('pytorch', {}, path.join(folder, 'damaged')), { code: 'ModelInvalid' });
});

test('ONNX import warns about and ignores an image processor config that it cannot interpret', async (context) => {
  const folder = await temporaryFolder(context);
  for (const [fields, name] of [
    [{ image_processor_type: 'MobileViTImageProcessor' }, 'MobileViT'],
    [{ feature_extractor_type: 'ViTFeatureExtractor' }, 'image_mean'],
    [{ include_top: true }, 'include_top'],
  ] as const) {
    await writeFiles(folder, { config: JSON.stringify({ size: 8, ...fields }) });
    const { preprocessing, warnings } = await factsOf('pytorch', {}, path.join(folder, 'config'));
    assert.equal(preprocessing, undefined);
    assert.match(warnings.join(), new RegExp(`model\\.input.*${name}`));
  }
});
