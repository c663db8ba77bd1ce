import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { readLayersModel } from '@thaw/models/keras/layers-model.ts';
import { convolution, functional, kerasInput } from '../../../test/support/fixtures/keras-topology.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { matchWeights, weightMismatchError } from './match-weights.ts';

const golden = goldenFile(import.meta.url);

const inner = functional([kerasInput([8, 8, 3], 'in'), convolution('conv', ['in'])]);
const nested = { ...inner, name: 'outer', config: { ...(inner.config as object), name: 'outer' } };
const graph = readLayersModel(
  functional([kerasInput(), { ...nested, inbound_nodes: [[['input', 0, 0, {}]]] }, convolution('last', ['outer'])]),
  { prefix: 'backbone' },
).graph;

const tensor = (...shape: number[]): Tensor => ({ shape, data: new Float32Array(shape.reduce((a, b) => a * b, 1)) });
const whole = (): Map<string, Tensor> =>
  new Map([
    ['conv/kernel', tensor(3, 3, 3, 4)],
    ['conv/bias', tensor(4)],
    ['last/kernel', tensor(3, 3, 4, 4)],
    ['last/bias', tensor(4)],
  ]);

test("a nested model's weights are matched whether or not their names include the outer model's name", () => {
  const stored = whole();
  const names = [
    'backbone/outer/conv/kernel',
    'backbone/outer/conv/bias',
    'backbone/last/kernel',
    'backbone/last/bias',
  ];
  assert.deepEqual([...matchWeights(graph, stored, 'w').keys()], names);
  const kernel = stored.get('conv/kernel') as Tensor;
  stored.delete('conv/kernel');
  stored.set('outer/conv/kernel', kernel);
  assert.equal(matchWeights(graph, stored, 'w').get('backbone/outer/conv/kernel'), kernel);
});

test('missing, unexpected and mismatched weights are reported together', () => {
  const stored = whole();
  stored.delete('conv/bias');
  stored.set('last/bias', tensor(5));
  stored.set('other/kernel', tensor(1));
  assert.throws(
    () => matchWeights(graph, stored, 'weights.bin'),
    (thrown) => {
      assert.ok(thrown instanceof ThawError && thrown.code === 'ModelInvalid');
      golden('missing, mismatched and unexpected weights', thrown.message);
      return true;
    },
  );
});

test('a long list of weight mismatches is cut short and ends with "and N more"', () => {
  const stored = new Map(Array.from({ length: 10 }, (_, i) => [`other${i}/kernel`, tensor(1)]));
  assert.match(String(new Error(messageOf(stored))), /\n {2}and 9 more$/);
});

test('a weight mismatch error lists five problems and counts the rest', () => {
  const linesOf = (problems: string) =>
    weightMismatchError('w', [...problems])
      .message.split('\n  ')
      .slice(1);
  assert.deepEqual([linesOf('abcde'), linesOf('abcdef')], [[...'abcde'], [...'abcde', 'and 1 more']]);
});

test('a stored weight is not matched to a layer if its name has a missing or extra prefix', () => {
  for (const name of ['bias', 'backbone/last/bias']) {
    const stored = whole().set(name, tensor(4));
    stored.delete('last/bias');
    assert.match(messageOf(stored), /backbone\/last\/bias is missing/);
  }
});

function messageOf(stored: Map<string, Tensor>): string {
  try {
    matchWeights(graph, stored, 'w');
    return '';
  } catch (thrown) {
    return (thrown as Error).message;
  }
}
