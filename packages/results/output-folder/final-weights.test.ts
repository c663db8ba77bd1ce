import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { readFloatTensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { finalWeights, trainedTensors, weightsDigest } from './final-weights.ts';

const { graph, weights } = aPreparedJob({ stages: [] });
const bias = 'head/output/bias';
const tensor = (value: number) => ({ shape: [2], data: new Float32Array(2).fill(value) });

/** The final bias for a state with these tensors, in this order. */
function exportedBias(stored: Readonly<Record<string, number>>): number | undefined {
  const tensors = new Map(Object.entries(stored).map(([name, value]) => [name, tensor(value)]));
  return finalWeights(graph, weights, tensors, 'the state').get(bias)?.data[0];
}

test("the export prefers a tensor's moving average (EMA) to its raw trained value", () => {
  assert.equal(exportedBias({}), 0.5);
  assert.equal(exportedBias({ [bias]: 7, [`slot/m/${bias}`]: 9 }), 7);
  assert.equal(exportedBias({ [bias]: 7, [`average/${bias}`]: 8 }), 8);
  assert.equal(exportedBias({ [`average/${bias}`]: 8, [bias]: 7 }), 8);
});

test('finalWeights rejects a tensor that the model lacks, and names it', () => {
  assert.throws(() => exportedBias({ 'average/head/other': 1 }), /the state: found average\/head\/other \[2\]/);
});

test('exporting weights fails if a tensor is missing or has the wrong shape or dtype', () => {
  const exported =
    (stored: Parameters<typeof writeSafetensors>[0], source = weights) =>
    () =>
      finalWeights(graph, source, readFloatTensors(writeSafetensors(stored, {}), 'the state'), 'the state');
  const message = `the state: found ${bias} [1x2]; expected 2`;
  assert.throws(exported(new Map([[bias, { ...tensor(1), shape: [1, 2] }]])), { code: 'ModelInvalid', message });
  assert.throws(exported(new Map([[bias, { shape: [2], data: Int32Array.of(1, 2) }]])), { code: 'ModelInvalid' });
  const lacking = new Map([...weights].filter(([name]) => name !== bias));
  assert.throws(exported(new Map(), lacking), { message: new RegExp(`^${bias} is missing`) });
});

test('a layer whose name resembles optimizer or EMA state is still treated as trained weights', () => {
  const state = new Map([['head/slot/kernel', 1], ['head/average/kernel', 2]]); // biome-ignore format: a table
  assert.deepEqual(trainedTensors(state), state);
});

test("the hash of the final weights covers each tensor's name, shape and values, in name order", () => {
  const hashed = (head: string, value: number) => [Buffer.from(head), Buffer.from(tensor(value).data.buffer)];
  const bytes = Buffer.concat([...hashed('["a",[2]]', 1), ...hashed('["b",[2]]', 2)]);
  assert.equal(weightsDigest(new Map(Object.entries({ b: tensor(2), a: tensor(1) }))), digestOf(bytes));
});
