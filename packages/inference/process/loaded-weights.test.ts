import assert from 'node:assert/strict';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { smallGraph } from '@thaw/training/testing/small-model.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { loadedWeights } from './request-handler.ts';

const graph = smallGraph();
const tensorOf = (value: number): Tensor => ({ shape: [1], data: Float32Array.of(value) });

test('a model loaded in the inference process does not inherit the weights of the previous model', () => {
  const held = loadedWeights(() => assert.fail('nothing is mapped'));
  held.add('a', tensorOf(1));
  const first = held.withWeights({ seed: 3 });
  held.add('b', tensorOf(2));
  const second = held.withMapped({ graph, engine: 'cpu' });
  assert.deepEqual(first, { seed: 3, weights: new Map([['a', tensorOf(1)]]) });
  assert.deepEqual(second, { graph, engine: 'cpu', weights: new Map([['b', tensorOf(2)]]) });
});

test('a change to the file behind memory-mapped weights is detected', async (context) => {
  const handle = await open(path.join(await temporaryFolder(context), 'weights'), 'w');
  context.after(() => handle.close());
  const { size, mtimeMs } = await handle.stat();
  const weights = new Map([['a', tensorOf(2)]]);
  const held = loadedWeights((...given) => {
    assert.deepEqual(given, [{ graph, engine: 'tensorflow', weights: new Map([['a', tensorOf(1)]]) }]);
    return { weights, files: [{ descriptor: handle.fd, size, mtimeMs, what: 'the model' }] };
  });
  held.add('a', tensorOf(1));
  assert.deepEqual(held.withMapped({ graph, engine: 'tensorflow' }), { graph, engine: 'tensorflow', weights });
  held.requireUnchanged();
  await handle.write('more');
  assert.throws(held.requireUnchanged, { code: 'ModelInvalid', message: /^the model / });
});
