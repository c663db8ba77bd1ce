import assert from 'node:assert/strict';
import { it } from 'node:test';
import { differences } from './differences.ts';

it('lists each changed value by its path, and an added or removed section as a whole', () => {
  const [off, on] = [
    { mixup: null, stages: [{ epochs: 1 }] },
    { mixup: { alpha: 1 }, stages: [{ epochs: 2 }] },
  ];
  assert.deepEqual(differences(off, on), [
    { path: 'mixup', before: null, now: { alpha: 1 } },
    { path: 'stages.0.epochs', before: 1, now: 2 },
  ]);
  assert.deepEqual(differences(on, { ...on, unset: undefined }), []);
});
