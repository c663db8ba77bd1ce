import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { EngineModel } from '../engine.ts';
import { generateTokens } from './generate-tokens.ts';
import { withKvCache } from './kv-cache.ts';

/** A model with the given context length that always predicts the last token plus one. */
function counting(sequenceLength: number) {
  const did: string[] = [];
  const graph = { layers: [{ kind: 'Positions', config: { input_dim: sequenceLength } }] };
  const generator = (options: { readonly sequenceLength: number }) => {
    did.push(`open ${options.sequenceLength}`);
    return {
      read(tokens: readonly number[]) {
        did.push(tokens.join(' '));
        return Float32Array.from({ length: 50 }, (_, token) => Number(token === (tokens.at(-1) ?? 0) + 1));
      },
      restart: (common = 0) => did.push(common === 0 ? 'restart' : `keep ${common}`),
      dispose: () => did.push('close'),
    };
  };
  return { did, model: { graph, generator } as unknown as EngineModel };
}

const greedy = (tokens: number) => ({ tokens, temperature: 0, topP: 1, stream: keyedStream(1, 'generate') });

test('generation processes the prompt once, and then only the newest token in each step', () => {
  const { did, model } = counting(100);
  assert.deepEqual([...generateTokens(model, [3, 4], greedy(3))], [5, 6, 7]);
  assert.deepEqual(did, ['open 5', '3 4', '5', '6', 'close']);
});

test('when the context window is full, generation continues from the most recent half of the tokens', () => {
  const { did, model } = counting(4);
  assert.deepEqual([...generateTokens(model, [1, 2, 3], greedy(4))], [4, 5, 6, 7]);
  assert.deepEqual(did, ['open 4', '1 2 3', '4', 'restart', '3 4 5', '6', 'close']);
});

test('the KV cache is reallocated when a new text no longer fits, not for every text', () => {
  const { did, model } = counting(300);
  const keeping = withKvCache(model, { isChat: false });
  for (const sequenceLength of [5, 128, 129, 299]) keeping.generator({ sequenceLength }).read([1, 2]);
  const read = ['restart', '1 2'];
  assert.deepEqual(did, ['open 128', ...read, ...read, 'close', 'open 256', ...read, 'close', 'open 300', ...read]);
});

test('a chat turn processes only the tokens that are not already in the KV cache', () => {
  const { did, model } = counting(8192);
  const keeping = withKvCache(model, { isChat: true });
  const readFor = (given: readonly number[]) => {
    did.length = 0;
    Array.from(generateTokens(keeping, given, greedy(2)));
    return [keeping.cachedTokens(), ...did];
  };
  assert.deepEqual(readFor([1, 2]), [0, 'open 512', 'restart', '1 2', 'keep 2', '3']);
  assert.deepEqual(readFor([1, 2, 3, 4, 9]), [3, 'keep 3', '4 9', 'keep 5', '10']);
  assert.deepEqual(readFor([1, 2, 7]), [2, 'keep 2', '7', 'keep 3', '8']);
  assert.deepEqual(readFor([1, 2]), [1, 'keep 1', '2', 'keep 2', '3'], 'the last token is read for its logits');
  const long = Array<number>(512).fill(5);
  const grown = ['close', 'open 1024', 'restart', `${long.join(' ')} 6`];
  assert.deepEqual(readFor(long), [0, 'restart', long.join(' '), ...grown]);
  assert.deepEqual(readFor([5, 7]), [1, 'keep 1', '7', 'keep 2', '8'], 'a short one takes over the larger reader');
});

test('an oversized KV cache is reallocated at a smaller size for a short text', () => {
  const cases = [
    [false, [256, 128], ['open 256', 'open 128']],
    [true, [2048, 1], ['open 2048']],
    [true, [2049, 1], ['open 4096', 'open 512']],
  ] as const;
  for (const [isChat, lengths, opened] of cases) {
    const { did, model } = counting(8192);
    const keeping = withKvCache(model, { isChat });
    for (const sequenceLength of lengths)
      keeping.generator({ sequenceLength }).read(Array<number>(sequenceLength).fill(1));
    assert.deepEqual(
      did.filter((one) => one.startsWith('open')),
      opened,
    );
  }
});

test('rewinding generation to an earlier token keeps the KV cache up to that token', () => {
  const { did, model } = counting(100);
  const reader = withKvCache(model, { isChat: false }).generator({ sequenceLength: 4 });
  reader.read([1, 2, 3]);
  reader.restart(1);
  reader.read([7]);
  reader.restart();
  reader.read([8]);
  assert.deepEqual(did, ['open 100', 'restart', '1 2 3', 'keep 1', '7', 'restart', '8']);
});

test('a failed forward pass leaves no stale tokens in the KV cache for the next prompt', () => {
  const { model } = counting(100);
  const generator: EngineModel['generator'] = (options) => {
    const reader = model.generator(options);
    return { ...reader, read: (tokens) => (tokens.includes(9) ? assert.fail('no memory') : reader.read(tokens)) };
  };
  const keeping = withKvCache({ ...model, generator }, { isChat: true });
  const read = (...tokens: number[]) => keeping.generator({ sequenceLength: 10 }).read(tokens);
  read(1, 2, 3);
  assert.throws(() => read(1, 2, 4, 9), /no memory/);
  read(1, 2, 3, 5);
  assert.equal(keeping.cachedTokens(), 2);
});
