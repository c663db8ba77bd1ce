import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { writeImageModel } from '../../../test/support/fixtures/clip-models.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { openModelSource } from '../sources/open-model-source.ts';
import { openTransformer } from './open-transformer.ts';

test('a ViT without an image processor config takes its image size from config.json', async (context) => {
  const folder = await temporaryFolder(context);
  await writeImageModel(path.join(folder, 'vit'));
  const open = () => openModelSource('file:vit', { baseDirectory: folder });
  const bare = await open();
  assert.deepEqual([inputShapeOf(bare.graph), bare.preprocessing], [[32, 32, 3], undefined]);
  await writeFile(path.join(folder, 'vit', 'preprocessor_config.json'), JSON.stringify({ size: 48 }));
  const { graph, preprocessing } = await open();
  assert.deepEqual([inputShapeOf(graph), preprocessing === undefined], [[48, 48, 3], false]);
});

test('a ViT is built at the frame size that a video job requests', async (context) => {
  const folder = await temporaryFolder(context);
  await writeImageModel(folder);
  await writeFile(path.join(folder, 'preprocessor_config.json'), JSON.stringify({ size: 32, resample: 2 }));
  const options = { what: 'spec.model.source: hf:a/b', inputShape: [4, 16, 24, 3] };
  const { graph, warnings, files } =
    (await openTransformer(async (name) => ({ file: path.join(folder, name) }), options)) ??
    assert.fail('an unknown family');
  assert.deepEqual(inputShapeOf(graph), [16, 24, 3]);
  assert.deepEqual(
    files.map(({ file }) => path.basename(file)),
    ['config.json', 'preprocessor_config.json', 'model.safetensors'],
  );
  assert.equal(warnings, undefined);
});
