import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineModel } from '../engine.ts';
import { topLogprobs } from './top-logprobs.ts';

/** The top log probabilities from a model that returns these probabilities in turn, and the calls it received. */
function listsOf(rows: readonly (readonly number[])[], listed: number, constant = 800) {
  const did: string[] = [];
  const left = [...rows];
  const generator = ({ sequenceLength }: { readonly sequenceLength: number }) => {
    did.push(`open ${sequenceLength}`);
    return {
      read(tokens: readonly number[]) {
        did.push(tokens.join(' '));
        // Logits have an arbitrary offset, which may be too large for exp().
        return Float32Array.from(left.shift() ?? [], (probability) => Math.log(probability) + constant);
      },
      dispose: () => did.push('close'),
    };
  };
  const graph = { layers: [{ kind: 'Positions', config: { input_dim: 100 } }] };
  const answer = rows.map((_, place) => 20 + place);
  const lists = topLogprobs({ graph, generator } as unknown as EngineModel, { question: [7, 8], answer, listed });
  return { did, lists: lists.map((list) => list.map(([token, log]) => `${token}: ${Math.exp(log).toFixed(2)}`)) };
}

test('top logprobs list the most probable tokens at each position, with ties broken by token ID', () => {
  const rows = [[0.1, 0.3, 0.6], [0.25, 0.5, 0.25], [0.7, 0.1, 0.2]]; // biome-ignore format: a table
  const { did, lists } = listsOf(rows, 2);
  assert.deepEqual(lists, [
    ['2: 0.60', '1: 0.30'],
    ['1: 0.50', '0: 0.25'],
    ['0: 0.70', '2: 0.20'],
  ]);
  assert.deepEqual(did, ['open 5', '7 8', '20', '21', 'close']);
});

test('top logprobs are limited to the vocabulary size', () => {
  assert.deepEqual(listsOf([[0.2, 0.8]], 5).lists, [['1: 0.80', '0: 0.20']]);
  assert.deepEqual(listsOf([[0.2, 0.8]], 5, -800).lists, [['1: 0.80', '0: 0.20']]);
});
