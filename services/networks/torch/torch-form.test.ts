import assert from 'node:assert/strict';
import { it } from 'node:test';
import { madeTensors, timmGraph, timmNetwork } from '../../../test/support/made-timm.ts';
import { mobilenetV2 } from '../builtin/mobilenet-v2.ts';
import { timmForm, transformersClassForm } from './torch-form.ts';
import { readTorchWeights } from './torch-weights.ts';

const size = { height: 64, width: 96, classes: 10 };

for (const name of [
  'mobilenetv2_050',
  'tf_mobilenetv3_small_075',
  'regnety_002',
  'convnextv2_atto',
  'vit_tiny_patch16_224',
]) {
  it(`${name} is found again, and its weights go to timm and back to the last bit`, () => {
    const built = timmNetwork(name)(size);
    const weights = readTorchWeights(built, madeTensors(built), name);
    const form = timmForm(built.graph);
    assert.equal(Object(form?.config).architecture, name);
    assert.deepEqual(readTorchWeights(built, form?.tensorsOf(weights) ?? new Map(), name), weights);
  });
}

it('tells timm the size of the pictures where weights depend on it', () => {
  const { config } = timmForm(timmGraph('deit_tiny_patch16_224')(size)) ?? {};
  assert.deepEqual(config, { architecture: 'vit_tiny_patch16_224', model_args: { img_size: [64, 96] } });
});

it('knows no network that the library computes otherwise, and none without a classifier', () => {
  assert.equal(timmForm(mobilenetV2(size)), null);
  assert.equal(timmForm(timmGraph('resnet18')({ ...size, classes: undefined })), null);
  assert.equal(transformersClassForm(timmGraph('resnet18d')(size)), null);
  assert.equal(Object(transformersClassForm(timmGraph('resnet18')(size))?.config).layer_type, 'basic');
});
