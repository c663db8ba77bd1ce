// Stopped runs and cached features depend on a model's exact graph, including the order of its settings, so no graph
// may change. UPDATE_GOLDEN=1 records the digests of new architectures.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { recordedModels, timmGraph } from '../../../test/support/synthetic-timm.ts';
import { timmArchitectures } from '../families.ts';
import { readTorchConfig } from './read-config.ts';

const size = { height: 96, width: 96, classes: 3 };

test('the layer graph of every architecture matches its hash in the golden file', async () => {
  const file = path.join(import.meta.dirname, 'families.golden.json');
  const graphs = [
    ...[...timmArchitectures].map(([name, build]) => [name, build(size).graph] as const),
    ...[...(await recordedModels())].flatMap(([name, { config, height, width }]) =>
      config ? [[name, readTorchConfig(config, name).build({ ...size, height, width }).graph] as const] : [],
    ),
  ];
  const digests = graphs.map(([name, graph]) => [name, digestOf(JSON.stringify(graph)).slice(7, 23)]);
  if (process.env.UPDATE_GOLDEN === '1')
    await writeFile(file, `${JSON.stringify(Object.fromEntries(digests), null, 2)}\n`);
  assert.deepEqual(Object.fromEntries(digests), JSON.parse(await readFile(file, 'utf8')));
});

for (const [name, last] of [
  ['resnext50_32x4d', ['conv5_block2', 'conv5_block3']],
  ['mobilenetv3_small_100', ['block6a', 'top_conv']],
  ['convnext_tiny', ['stage4_block2', 'stage4_block3']],
  ['regnety_002', ['stage4_block6', 'stage4_block7']],
  ['densenet121', ['conv5_block15', 'conv5_block16']],
  ['deit3_small_patch16_224', ['block_10', 'block_11']],
  ['vit_base_patch16_siglip_224', ['block_11', 'pool_block1']],
  ['swin_tiny_patch4_window7_224', ['block_10', 'block_11']],
] as const) {
  test(`the last two unfreezable blocks of ${name} are ${last.join(' and ')}`, () => {
    const blocks = blocksOf(timmGraph(name)({ ...size, classes: undefined }));
    assert.deepEqual(blocks.slice(-2).map((block) => block.name), last); // biome-ignore format: one line
  });
}
