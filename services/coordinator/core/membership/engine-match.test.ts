import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Ready__Output } from '@thaw/proto/gen/thaw/v1/Ready.ts';
import { aHello, aPlan, aReady, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { logged } from '../../testing/driver-actions.ts';
import { welcomeMessage } from './welcome.ts';

const first = aReady({ runtimeDigest: 'math' });
const withClass = (changes: object) =>
  ({ engineClass: { ...first.engineClass, ...changes } }) as Partial<Ready__Output>;

/** Lets a trainer join, and returns whether it was accepted. */
function joins(play: JobDriver, index: number, changes: Partial<Ready__Output> = {}, isGuest = false): boolean {
  play.dispatch({ kind: 'hello', hello: aHello(index, { isGuest }) });
  const effects = play.dispatch({ kind: 'ready', from: incarnationOf(index), ready: { ...first, ...changes } });
  return !effects.some(({ kind }) => kind === 'refuse');
}

/** A job whose engine is known, but whose only trainer is gone. */
function abandoned(plan: object, changes: Partial<Ready__Output> = {}): JobDriver {
  const play = new JobDriver(aPlan(plan));
  joins(play, 0, changes);
  play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'silent' });
  return play;
}

const differing = {
  'another CPU': withClass({ cpuFeatures: 'avx512f' }),
  'another GPU driver': withClass({ gpu: 'driver 600' }),
  'another determinism check digest': { probeDigest: 'other' },
  'other math functions': { runtimeDigest: 'other' },
};

it('a trainer with other library versions is accepted if its numerical results are identical', () => {
  const play = abandoned({});
  assert.ok(joins(play, 1, withClass({ version: 'node 24' })));
  assert.deepEqual([play.state.engine?.engineClass, play.state.engineChange], [first.engineClass, undefined]);
});

it('a GPU job that recorded CPU features accepts a trainer with others, and passes its own on for the cache keys', () => {
  const onGpu = (cpuFeatures: string) => withClass({ device: 'GPU', gpu: 'A100', cpuFeatures });
  const inherited = ({ state }: JobDriver) => welcomeMessage(state, '', '').inheritedCpuFeatures;
  const play = abandoned({}, onGpu('avx2'));
  assert.deepEqual([joins(play, 1, onGpu('')), joins(play, 2, { ...onGpu(''), probeDigest: 'other' })], [true, false]);
  assert.deepEqual([play.state.engineChange, inherited(play)], [undefined, 'avx2']);
  const others = [abandoned({}), abandoned({}, onGpu('')), abandoned({ allowsEngineChange: true }, onGpu('avx2'))];
  assert.deepEqual(others.map(inherited), [undefined, undefined, undefined]);
});

it("a job that has not recorded its trainers' math functions requires all trainers to match the next one", () => {
  const play = abandoned({}, { runtimeDigest: '' });
  assert.deepEqual([joins(play, 1), joins(play, 2, { runtimeDigest: 'other' })], [true, false]);
});

for (const [what, changes] of Object.entries(differing)) {
  describe(`a trainer with ${what}`, () => {
    it('is refused', () => assert.equal(joins(abandoned({}), 1, changes), false));

    it('is accepted if allowEngineChange is set, and later trainers must match it', () => {
      const play = abandoned({ allowsEngineChange: true });
      assert.deepEqual([joins(play, 1, changes), joins(play, 2), joins(play, 3, changes)], [true, false, true]);
      assert.equal(play.state.engineChange?.step, 1);
      assert.deepEqual(logged(play, 'engineChanged'), [{ kind: 'engineChanged', ...play.state.engineChange }]);
    });

    it('is refused despite allowEngineChange if it was started manually', () => {
      assert.equal(joins(abandoned({ allowsEngineChange: true }), 1, changes, true), false);
    });
  });
}

it('a job caches no stages after a switch to a numerically different engine', () => {
  const cachedAfter = (changes: Partial<Ready__Output>): number => {
    const play = abandoned({ allowsEngineChange: true });
    for (const index of [1, 2]) joins(play, index, changes);
    assert.equal(play.runToEnd().state.phase, 'Exporting');
    return play.cachedStages().length;
  };
  assert.deepEqual([cachedAfter({}), cachedAfter({ probeDigest: 'other' })], [1, 0]);
});
