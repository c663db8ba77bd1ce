import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { OnnxModel } from './onnx-model.ts';
import { statedFacts } from './stated-facts.ts';

const settings = { height: 8, width: 6, resize: 'squash', scale: 1, mean: [1, 2, 3], std: [4, 5, 6] };
const notes = { preprocessing: JSON.stringify({ ...settings, channelOrder: 'bgr' }) };

function factsOf(producer: string, metadata: Readonly<Record<string, string>>, processor: string | null = null) {
  const model = { producer, metadata: new Map(Object.entries(metadata)) } as Partial<OnnxModel> as OnnxModel;
  return statedFacts(model, { what: 'net.onnx', processor: async () => processor });
}

test('notes of Thaw need no labels, and have means and deviations turned with the channels', async () => {
  const preprocessing = { ...settings, channelOrder: 'rgb', mean: [3, 2, 1], std: [6, 5, 4] };
  assert.deepEqual(await factsOf('thaw', notes), { preprocessing, warnings: [] });
});

test('a file of Thaw without notes, and notes of another program, say nothing', async () => {
  assert.deepEqual(await factsOf('thaw', {}), { warnings: [] });
  assert.deepEqual(await factsOf('pytorch', notes), { warnings: [] });
});

test('a processor tells of another way of scaling, and one that is damaged is refused', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { whole: '{"size": 8, "resample": 2}', damaged: '{"size":' });
  const { warnings } = await factsOf('pytorch', {}, path.join(folder, 'whole'));
  assert.match(warnings.join(), /^the network was trained on pictures that were scaled bilinear/);
  await assert.rejects(factsOf('pytorch', {}, path.join(folder, 'damaged')), { code: 'ModelInvalid' });
});
