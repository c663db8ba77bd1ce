// A symbolic tensor is a strided view that moves data only when necessary. Constants are copied at every step, so they
// serve as the reference implementation.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { graphVersion } from '@thaw/graph/graph.ts';
import { fc } from '../../../../../test/support/fast-check.ts';
import { outputOf, someNumbers } from '../testing/an-onnx-file.ts';
import { product, sum } from './arithmetic.ts';
import { arranged } from './arrange.ts';
import { floats, integers } from './constants.ts';
import { type ModelBuilder, modelBuilder } from './model-builder.ts';
import { maxAlong, meanAlong } from './reduce.ts';
import { concatenated, gathered, padded, reshaped, transposed } from './shape-ops.ts';
import { type Constant, range, type SymbolicTensor, sizeOf, type Value } from './value.ts';
import { memoryOrder, viewOf } from './views.ts';

const shape = [4, 6, 3];

/** A step changes a value; two numbers choose its axes and sizes. */
type Step = (net: ModelBuilder, x: Value, a: number, b: number) => Value;

const axisBy = ({ shape: { length } }: Value, choice: number): number => choice % length;
const divisorBy = (count: number, choice: number): number => {
  const divisors = range(count, 1).filter((one) => count % one === 0);
  return divisors[choice % divisors.length] as number;
};
const swapped = (x: Value, a: number, b: number): Value => {
  const [one, other] = [axisBy(x, a), axisBy(x, b)];
  return transposed(x, range(x.shape.length).with(one, other).with(other, one));
};

const steps: Readonly<Record<string, Step>> = {
  reshape(net, x, a, b) {
    const first = divisorBy(elementsOf(x.shape), a);
    const second = divisorBy(elementsOf(x.shape) / first, b);
    return reshaped(net, x, [first, second, elementsOf(x.shape) / first / second]);
  },
  transpose: (_, x, a, b) => swapped(x, a, b),
  take: (net, x, a, b) => gathered(net, x, axisBy(x, a), [b % sizeOf(x, axisBy(x, a)), -1]),
  join: (net, x, a) => concatenated(net, [x, someNumbers(x.shape.with(axisBy(x, a), 1)), x], axisBy(x, a)),
  pad: (net, x, a, b) => padded(net, x, axisBy(x, a), [b % 2, 1]),
  centre: (net, x, a) => sum(net, meanAlong(net, x, [axisBy(x, a)]), x),
  largest: (net, x, a) => maxAlong(net, x, [axisBy(x, a)]),
  table: (net, x, a) => product(net, someNumbers(x.shape.with(axisBy(x, a), 1)), x),
  mirror: (net, x, a, b) => sum(net, x, reshaped(net, swapped(x, a, b), x.shape)),
};

function started(): { readonly net: ModelBuilder; readonly x: Value } {
  const net = modelBuilder();
  const input = net.add({ kind: 'InputLayer', config: { batch_input_shape: [null, ...shape] }, inputs: [] });
  return { net, x: viewOf(input, shape) };
}

test('random sequences of ONNX shape operations give the same values at run time as when constant-folded', async () => {
  const batch = someNumbers([2, ...shape]);
  const length = elementsOf(shape);
  const samples = [0, 1].map((i) => ({ shape, data: batch.data.slice(i * length, (i + 1) * length) }));
  const anyStep = fc.tuple(fc.constantFrom(...Object.keys(steps)), fc.nat(50), fc.nat(50));
  await fc.assert(
    fc.asyncProperty(fc.array(anyStep, { minLength: 1, maxLength: 6 }), async (chosen) => {
      const { net, x } = started();
      const after = (from: Value): Value =>
        chosen.reduce((y, [name, a, b]) => (steps[name] as Step)(net, y, a, b), from);
      const last = after(x);
      const { path: output } = arranged(net, last, range(last.shape.length));
      const graph = {
        version: graphVersion,
        layers: [...net.layers.values()],
        input: 'backbone/input',
        output,
      } as const;
      const found = await outputOf({ graph, weights: net.weights }, batch);
      const expected = samples.flatMap((sample) => Array.from((after(sample) as Constant).data));
      assert.equal(found.length, expected.length);
      assert.ok(expected.every((value, i) => Math.abs(value - (found[i] as number)) < 1e-4));
    }),
    { numRuns: 300 },
  );
});

test('ONNX import adds no layer for transposes that cancel each other', () => {
  const { net, x } = started();
  const tokens = transposed(reshaped(net, transposed(x, [2, 0, 1]), [3, 24]), [1, 0]);
  assert.equal(arranged(net, reshaped(net, tokens, shape), [0, 1, 2]).path, 'backbone/input');
  assert.equal(net.layers.size, 1);
});

test('an ONNX reshape rejects negative and fractional dimensions', () => {
  const { net, x } = started();
  assert.throws(() => reshaped(net, x, [-4, -6, 3]), { code: 'ModelInvalid' });
  assert.throws(() => reshaped(net, x, [48, 1.5]), { code: 'ModelInvalid' });
  assert.deepEqual(reshaped(net, someNumbers([0]), [2, 0]).shape, [2, 0]);
});

test('ONNX import ignores empty tensors in a Concat', () => {
  const { net, x } = started();
  assert.equal(concatenated(net, [someNumbers([0, 6, 3]), x], 0), x);
});

test('ONNX import does not reorder data for a Reshape that merges two transposed axes', () => {
  const { net, x } = started();
  const merged = reshaped(net, transposed(x, [0, 2, 1]), [12, 6]) as SymbolicTensor;
  assert.deepEqual(memoryOrder(merged), [1, 0]);
});

test('ONNX import adds no extra layer for a no-op gather, zero-width padding or a repeated transpose', () => {
  const { net, x } = started();
  assert.equal(padded(net, gathered(net, x, 2, [0, 1, 2]), 0, [0, 0]), x);
  assert.equal(arranged(net, x, [2, 0, 1]), arranged(net, x, [2, 0, 1]));
});

test('ONNX import does not reorder data for a Reshape that inserts an axis of size 1', () => {
  const { net, x } = started();
  assert.deepEqual(memoryOrder(reshaped(net, x, [4, 6, 1, 3]) as SymbolicTensor, [2]), [0, 1, 2, 3]);
});

test('concatenating integer and float constants gives a float tensor', () => {
  assert.deepEqual(concatenated(modelBuilder(), [integers([1]), floats([0.5])], 0), floats([1, 0.5]));
});
