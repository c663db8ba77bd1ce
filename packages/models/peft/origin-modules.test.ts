import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromOriginLayout, toOriginLayout } from '../transformers/layouts.ts';
import { transformerFacts } from '../transformers/read-config.ts';
import { loadedName, originShape, transformersOrigin } from './origin-modules.ts';

const sizes = { patch_size: 8, image_size: 32, hidden_size: 16, num_hidden_layers: 2, num_attention_heads: 2 };

for (const [type, block] of [
  ['vit', 'vit.layers.1'],
  ['dinov2', 'dinov2.encoder.layer.1'],
] as const) {
  const facts = transformerFacts({ model_type: type, ...sizes }, type) ?? assert.fail(type);

  test(`LoRA adapters for a ${type} model are named after the modules in transformers v5`, () => {
    const { moduleOf } = transformersOrigin(facts);
    assert.deepEqual(moduleOf('backbone/block_1_query'), { name: `${block}.attention.q_proj` });
    assert.deepEqual(moduleOf('backbone/block_1_mlp1'), { name: `${block}.mlp.fc1` });
  });

  test(`LoRA adapters for a ${type} model load whether they were saved with transformers v4 or v5`, () => {
    const loaded = `${block}.attention.v_proj.lora_A.weight`;
    assert.equal(loadedName(facts, `${type}.encoder.layer.1.attention.attention.value.lora_A.weight`), loaded);
    assert.equal(loadedName(facts, loaded), loaded);
  });
}

test('the output projections of ViT map to PEFT module names, while those of DINOv2 have no mapping', () => {
  const modulesOf = (type: string) => {
    const { moduleOf } = transformersOrigin(
      transformerFacts({ model_type: type, ...sizes }, type) ?? assert.fail(type),
    );
    return ['output', 'mlp2'].map((layer) => moduleOf(`backbone/block_1_${layer}`));
  };
  assert.deepEqual(modulesOf('vit'), [{ name: 'vit.layers.1.attention.o_proj' }, { name: 'vit.layers.1.mlp.fc2' }]);
  assert.deepEqual(modulesOf('dinov2'), [null, null]);
});

test("weight matrices are unchanged by conversion to PyTorch's layout and back", () => {
  const matrix = { shape: [2, 3], data: Float32Array.of(1, 2, 3, 4, 5, 6) };
  const linear = { hasInputsFirst: false, moduleOf: () => null };
  const turned = toOriginLayout(matrix, linear);
  assert.deepEqual(
    [turned.shape, [...turned.data]],
    [
      [3, 2],
      [1, 4, 2, 5, 3, 6],
    ],
  );
  assert.deepEqual(fromOriginLayout(turned, linear), matrix);
  assert.equal(toOriginLayout(matrix, { hasInputsFirst: true }), matrix);
  assert.equal(fromOriginLayout(matrix, { hasInputsFirst: true }), matrix);
  assert.deepEqual(originShape([2, 3], { hasInputsFirst: true }), [2, 3]);
  const shapes = [[5], [2, 3], [3, 4, 5, 6]].map((shape) => originShape(shape, linear));
  assert.deepEqual(shapes, [[5], [3, 2], [6, 5, 3, 4]]);
});
