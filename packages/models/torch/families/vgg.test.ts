import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timmModel } from '../../../../test/support/synthetic-timm.ts';
import { torchModules } from '../torch-weights.ts';

const modulesOf = (name: string, side: number): string[] =>
  Array.from(torchModules(timmModel(name)({ height: side, width: side, classes: 2 })).values(), (one) => one.name);
const features = (...numbers: readonly number[]): string[] => numbers.map((number) => `features.${number}`);

test('VGG layers map to their PyTorch module names, such as features.0', () => {
  const head = ['pre_logits.fc1', 'pre_logits.fc2', 'head.fc'];
  assert.deepEqual(modulesOf('vgg11', 224), [...features(0, 3, 6, 8, 11, 13, 16, 18), ...head]);
  assert.deepEqual(modulesOf('vgg11_bn', 224).slice(0, 8), features(0, 1, 4, 5, 8, 9, 11, 12));
});

test('a VGG for images smaller than 224 pixels omits its fully connected layers and their weights', () => {
  assert.equal(modulesOf('vgg11', 223).at(-1), 'features.18');
  const { unused } = timmModel('vgg11')({ height: 224, width: 223 });
  const names = ['pre_logits.fc1.weight', 'head.fc.bias', 'features.0.bias'];
  assert.deepEqual(
    names.map((name) => unused?.test(name)),
    [true, true, false],
  );
});
