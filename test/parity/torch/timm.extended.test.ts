// timm and transformers image models match the original libraries, given weights with their names. This test covers one
// model per design; test/parity/torch/timm.check.ts compares all.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { timmArchitectures } from '@thaw/models/families.ts';
import { distanceFrom, recordedModels } from '../../support/synthetic-timm.ts';
import { skipWithoutTensorflow } from '../../support/tensorflow.ts';

const tolerance = 1e-3;
// biome-ignore format: a line for each family
const compared = new Set([
  'resnet18', 'seresnext26d_32x4d',
  'mobilenetv2_050', 'mobilenetv2_100', 'mobilenetv2_110d', 'mobilenetv2_120d', 'mobilenetv2_140',
  'mobilenetv3_large_100', 'tf_mobilenetv3_small_075', 'mobilenetv4_conv_small',
  'efficientnet_b0', 'efficientnet_b2', 'efficientnetv2_rw_t', 'mnasnet_100',
  'convnextv2_atto', 'convnext_tiny', 'regnetx_002', 'regnety_002', 'densenet121', 'vgg11_bn',
  'vit_tiny_patch16_224', 'deit3_small_patch16_224', 'vit_small_patch14_reg4_dinov2',
  'vit_base_patch32_clip_quickgelu_224', 'vit_base_patch16_siglip_224', 'swin_tiny_patch4_window7_224',
]);
const recorded = await recordedModels();

describe('timm and transformers image models', { skip: await skipWithoutTensorflow() }, () => {
  for (const [name, logits] of [...recorded].filter(([one]) => compared.has(one) || !timmArchitectures.has(one))) {
    it(`${name} matches the original library's logits`, () => {
      const distance = distanceFrom(name, logits);
      assert.ok(distance <= tolerance, `${distance.toExponential(1)} apart`);
    });
  }

  it('each have logits recorded from the original library to test against', () => {
    assert.deepEqual([...timmArchitectures.keys(), ...compared].filter((name) => !recorded.has(name)), []); // biome-ignore format: one line
  });
});
