import assert from 'node:assert/strict';
import { test } from 'node:test';
import { largeTensor } from '@thaw/common/tensors/large-tensor.ts';
import { channelsLast } from '@thaw/common/tensors/layouts.ts';
import { channelsFirst, joinColumns, splitColumns } from './layouts.ts';

const kernel = { shape: [5, 3, 2, 2], data: Float32Array.from({ length: 60 }, (_, i) => i) };

test('transposing or concatenating large weight tensors does not read their values until needed', () => {
  const unread = largeTensor([2, 2, 3, 5], { type: 'F32' }, () => assert.fail('it was read'));
  assert.deepEqual([channelsFirst(unread).shape, joinColumns([unread, unread]).shape], [kernel.shape, [2, 2, 3, 10]]);
  assert.deepEqual(channelsFirst(channelsLast(largeTensor(kernel.shape, { type: 'F32' }, () => kernel.data))), kernel);
  assert.deepEqual(joinColumns(splitColumns(kernel, 2)), kernel);
});
