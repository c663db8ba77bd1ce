import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { type SamplingParams, sampleToken } from './sample-token.ts';

const probabilities = [0.05, 0.5, 0.15, 0.3];
const logits = Float32Array.from(probabilities, Math.log);

/** How often each token is chosen in 4000 draws, as a share. */
function shares(choice: SamplingParams): number[] {
  const stream = keyedStream(1, 'generate', 'test');
  const drawn = Array.from({ length: 4000 }, () => sampleToken(logits, choice, stream));
  return probabilities.map((_, token) => drawn.filter((one) => one === token).length / drawn.length);
}

for (const [what, choice, expected] of [
  ["follows the model's probabilities at temperature 1", { temperature: 1, topP: 1 }, [0.05, 0.5, 0.15, 0.3]],
  ['is restricted to the top-p nucleus', { temperature: 1, topP: 0.7 }, [0, 0.625, 0, 0.375]],
  ['picks the most probable token if top-p is small', { temperature: 1, topP: 0.01 }, [0, 1, 0, 0]],
  ['is greedier at a low temperature', { temperature: 0.5, topP: 1 }, [0.0068, 0.6849, 0.0616, 0.2466]],
  ['picks the most probable token at temperature 0', { temperature: 0, topP: 1 }, [0, 1, 0, 0]],
] as const) {
  it(`next-token sampling ${what}`, () => {
    for (const [token, share] of shares(choice).entries()) {
      const wanted = expected[token] as number;
      assert.ok(Math.abs(share - wanted) < 0.025, `token ${token}: ${share}, expected ${wanted}`);
    }
  });
}

it('greedy sampling picks the first of tied tokens, and uses no randomness at temperature 0', () => {
  const even = Float32Array.of(0, 2, 2, 2, 1);
  const stream = keyedStream(1, 'generate', 'test');
  assert.equal(sampleToken(even, { temperature: 1, topP: 0.01 }, stream), 1);
  assert.equal(sampleToken(even, { temperature: 0, topP: 1 }, { ...stream, uniform: () => assert.fail('drawn') }), 1);
});
