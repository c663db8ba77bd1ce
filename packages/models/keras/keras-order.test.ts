import assert from 'node:assert/strict';
import { test } from 'node:test';
import { functional, kerasInput, kerasLayer } from '../../../test/support/fixtures/keras-topology.ts';
import { kerasOrder } from './keras-order.ts';
import { readLayersModel } from './layers-model.ts';

/** Models whose last layer is the output, and the order of `model.layers` in Keras 3.15.1. */
const networks: readonly (readonly [layers: Readonly<Record<string, readonly string[]>>, order: string])[] = [
  [{ a: ['input'], b: ['input'], sum: ['a', 'b'] }, 'input a b sum'],
  [{ a: ['input'], b: ['input'], sum: ['b', 'a'] }, 'input b a sum'],
  [{ a: ['input'], b: ['a'], c: ['input'], sum: ['c', 'b'] }, 'input a c b sum'],
  [{ a: ['input'], c: ['a'], b: ['a'], d: ['b'], e: ['d'], sum: ['c', 'e'] }, 'input a b d c e sum'],
  [{ a: ['input'], b: ['input'], c: ['a'], d: ['b'], e: ['input'], sum: ['e', 'd', 'c'] }, 'input b a e d c sum'],
  [
    { a: ['input'], b: ['a'], c: ['a'], one: ['c', 'b'], d: ['one'], e: ['one'], two: ['d', 'e'] },
    'input a c b one d e two',
  ],
  [{ a: ['input'], b: ['input'], c: ['a'], d: ['a'], one: ['b', 'c'], two: ['d', 'one'] }, 'input a b c d one two'],
];

for (const [layers, order] of networks) {
  test(`layers of a model with branches are listed as Keras lists them: ${order}`, () => {
    const model = functional([
      kerasInput([4]),
      ...Object.entries(layers).map(([name, from]) =>
        from.length > 1 ? kerasLayer('Add', name, from) : kerasLayer('Dense', name, from, { units: 4 }),
      ),
    ]);
    const listed = kerasOrder(readLayersModel(model, { prefix: 'backbone' }).graph);
    assert.equal(listed.map(({ path }) => path.replace('backbone/', '')).join(' '), order);
  });
}

test("Keras layer ordering ignores layers that are not connected to the model's output", () => {
  const model = functional([
    kerasInput([4]),
    kerasLayer('ReLU', 'a', ['input']),
    kerasLayer('ReLU', 'b', ['input']),
    kerasLayer('ReLU', 'aside', ['b']),
    kerasLayer('ReLU', 'further', ['aside']),
    kerasLayer('Add', 'sum', ['a', 'b']),
  ]);
  const listed = kerasOrder(readLayersModel(model, { prefix: 'x' }).graph);
  assert.deepEqual(
    listed.map(({ path }) => path),
    ['x/input', 'x/a', 'x/b', 'x/sum'],
  );
});
