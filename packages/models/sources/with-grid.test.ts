import assert from 'node:assert/strict';
import { test } from 'node:test';
import { builtinTopology } from '../builtin/builtin-model.ts';
import { withGrid } from './with-grid.ts';

const source = { ...builtinTopology('vgg16', [64, 64, 3]), weights: new Map(), digest: 'sha256:0' } as const;
const head = (isOfTokens: boolean) => (isOfTokens ? [] : [{ dropout: { rate: 0.5 } }]);
const wishes = { stride: 8, microBatch: 1, layers: [], head };

test('a dense prediction head is attached to the last VGG16 layer with the resolution it needs', () => {
  const { defaultCut, usualHead } = withGrid(source, wishes);
  assert.deepEqual([defaultCut, usualHead], ['block4_conv3', head(false)]);
});

test('a dense prediction head is rejected if no backbone layer has a high enough resolution', () => {
  assert.throws(() => withGrid(source, { ...wishes, stride: 0.5 }), { code: 'HeadMismatch' });
});
