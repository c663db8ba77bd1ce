import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { refuseByName } from '../keras/layers-model-file.ts';
import { thawMetadata } from './thaw-metadata.ts';

test('invalid Thaw metadata and PyTorch pickle files are rejected with an explanation', () => {
  assert.deepEqual(thawMetadata(undefined, 'x'), {});
  assert.deepEqual(thawMetadata({ cut: 'a', labels: ['b'], other: 1 }, 'x'), { cut: 'a', labels: ['b'] });
  assert.throws(() => thawMetadata({ labels: [1] }, 'x'), { code: 'ModelInvalid', message: /^x\.labels\.0: / });
  for (const ending of ['PTH', 'pt', 'bin', 'ckpt', 'pkl'])
    assert.throws(() => refuseByName(`a.${ending}`), /pickle.*safetensors/);
  assert.throws(() => refuseByName('a.safetensors'), /model\.source .*builtin:NAME/);
  refuseByName('a.keras');
});

test('invalid image or text preprocessing metadata is reported with the offending field', () => {
  const preprocessing = { ...pixelPresets.tf, height: 8, width: 8, resize: 'stretch' };
  assert.throws(() => thawMetadata({ preprocessing }, 'x'), {
    code: 'ModelInvalid',
    message: /^x\.preprocessing\.resize: /,
  });
  assert.throws(() => thawMetadata({ preprocessing: { tokens: 'many' } }, 'x'), {
    message: /^x\.preprocessing\.tokens: /,
  });
});
