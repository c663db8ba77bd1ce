import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { evaluated } from '../testing/evaluated.ts';
import { chat } from './chat.ts';

const network = { outputs: 50, scale };
const learning = (...classes: number[]) =>
  ({ kind: 'mask', width: classes.length, height: 1, classes: Uint8Array.from(classes) }) as const;
const answers = [
  { label: learning(0, 1, 1, 1), outputs: [1], loss: 1 },
  { label: learning(0, 0, 0, 1), outputs: [0.5], loss: 5 },
];

test('chat perplexity is computed over all target tokens, and is 1 if there are none', () => {
  const metricsOf = (given: typeof answers) => evaluated(chat, network, given).metrics;
  assert.deepEqual(metricsOf(answers), { loss: 2, perplexity: Math.exp(2), nextTokens: 3.5 / 4, count: 2 });
  assert.deepEqual(metricsOf([]), { loss: 0, perplexity: 1, nextTokens: 0, count: 0 });
});

test('test evaluation lists the replies with the highest loss', () => {
  assert.deepEqual(evaluated(chat, network, answers).details([], { ids: ['a'] }).worstMistakes, [
    { id: 'sample 1', figures: { perplexity: Math.exp(5), nextTokens: 0.5 } },
    { id: 'a', figures: { perplexity: Math.exp(1), nextTokens: 1 } },
  ]);
  assert.deepEqual(evaluated(chat, { ...network, isTest: false }, answers).sums.kept, {});
});

test('chat evaluation fails on a NaN output, and names the sample', () => {
  assert.throws(() => evaluated(chat, network, [...answers, { label: learning(0, 1), outputs: [Number.NaN] }]), {
    code: 'NonFinite',
    message: 'the output for sample 2 is NaN',
  });
});
