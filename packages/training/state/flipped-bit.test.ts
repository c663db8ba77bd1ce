import assert from 'node:assert/strict';
import { it } from 'node:test';
import { flipBit, flipBitAfter } from './flipped-bit.ts';
import { stateDigest, type TrainState } from './train-state.ts';

const inTests = { THAW_TEST_RUN: 'a run' };

it('bit-flip fault injection affects only the trainer named in THAW_TEST_FLIP_BIT', () => {
  const env = { ...inTests, THAW_TEST_FLIP_BIT: 'trainer-1@40' };
  assert.equal(flipBitAfter(env, 'trainer-1'), 40);
  assert.equal(flipBitAfter(env, 'trainer-0'), null);
  assert.equal(flipBitAfter(inTests, 'trainer-1'), null);
});

const refused: readonly (readonly [NodeJS.ProcessEnv, RegExp])[] = [
  [{ THAW_TEST_FLIP_BIT: 'trainer-1@40' }, /found "trainer-1@40"; .*unset/],
  [{ ...inTests, THAW_TEST_FLIP_BIT: 'trainer-1' }, /found "trainer-1"; .*trainer-1@40/],
];
for (const [env, message] of refused) {
  it(`bit-flip fault injection is rejected if malformed or used outside tests: ${JSON.stringify(env)}`, () =>
    assert.throws(() => flipBitAfter(env, 'trainer-0'), { code: 'SettingInvalid', message }));
}

it("bit-flip fault injection changes one bit of a trained tensor, and so the training state's hash", () => {
  const tensor = (updates: number) => ({ shape: [2], value: Float32Array.of(1, 2), slots: new Map(), updates });
  const state: TrainState = new Map([
    ['held', tensor(0)],
    ['trained', tensor(5)],
  ]);
  const before = stateDigest(state);
  flipBit(state);
  assert.deepEqual(state.get('held')?.value, Float32Array.of(1, 2));
  assert.deepEqual(state.get('trained')?.value, Float32Array.of(1 + 2 ** -20, 2));
  assert.notEqual(stateDigest(state), before);
});
