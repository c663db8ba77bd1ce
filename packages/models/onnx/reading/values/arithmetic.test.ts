import assert from 'node:assert/strict';
import { test } from 'node:test';
import { someNumbers } from '../testing/an-onnx-file.ts';
import { assertNear, symbolicInput } from '../testing/an-operation.ts';
import { combined, rescaled } from './arithmetic.ts';
import { learns } from './arrange.ts';
import { erf, floats } from './constants.ts';
import { modelBuilder } from './model-builder.ts';
import { transposed } from './shape-ops.ts';

const stored = (...shape: number[]) => ({ ...someNumbers(shape), weight: 'w' });

for (const [what, operation, constant, kind, isLearned, weights] of [
  ['a stored per-channel factor', 'mul', stored(3), 'Scale', undefined, { gamma: 'w' }],
  ['a stored per-position factor', 'mul', stored(2, 1), 'Arithmetic', true, { table: 'w' }],
  ['a stored per-channel divisor', 'div', stored(3), 'Arithmetic', true, { table: 'w' }],
  [
    'a stored table that is transposed and added',
    'add',
    transposed(stored(3, 2), [1, 0]),
    'Arithmetic',
    true,
    { table: 'w' },
  ],
  ['a stored table that is multiplied', 'mul', stored(2, 3), 'Arithmetic', false, { table: 'w' }],
  ['a computed per-channel factor', 'mul', someNumbers([3]), 'Arithmetic', false, undefined],
] as const) {
  test(`in an ONNX model, ${what} ${isLearned === false ? 'is imported as frozen' : 'is imported as a named trainable weight'}`, () => {
    const net = modelBuilder();
    combined(net, operation, symbolicInput([2, 3], net), constant);
    const { kind: found, config } = net.latest();
    assert.deepEqual([found, config.learns, config.onnx], [kind, isLearned, weights && { weights }]);
  });
}

test('an ONNX initializer counts as a trainable parameter unless it is a scalar or a binary mask', () => {
  const isParameter = (values: readonly number[], ...shape: number[]) =>
    learns({ ...floats(values, shape), weight: 'w' });
  assert.deepEqual(
    [isParameter([1, 1], 2), isParameter([0, 1, 2, 0], 2, 2), isParameter([0, 0, 1, 0], 2, 2), isParameter([5], 1)],
    [true, true, false, false],
  );
});

test('constant folding computes correct values for scale-and-offset and erf operations', () => {
  assertNear(rescaled(modelBuilder(), floats([1, 2]), { scale: 3, offset: 10 }), [13, 16]);
  assert.deepEqual([-20, 20].map(erf), [-1, 1]);
});
