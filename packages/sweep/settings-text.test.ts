import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingsText } from './settings-text.ts';

test('a sweep abbreviates each hyperparameter path to its shortest unique suffix for display', () => {
  const settings = { 'train.mixup.alpha': 0.2, 'model.adapters.alpha': 16, 'data.augment': [{ flip: {} }] };
  assert.equal(settingsText(settings), 'mixup.alpha 0.2, adapters.alpha 16, augment [{flip:{}}]');
});
