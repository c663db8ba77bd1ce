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

/** The same job after an upgrade. */
function upgraded(plan: object = {}): JobDriver {
  const play = abandoned(plan);
  play.state = { ...play.state, plan: { ...play.state.plan, release: 'next' } };
  return play;
}

it('an upgraded job accepts other results once, on the same hardware', () => {
  const [play, other] = [upgraded(), { probeDigest: 'other' }];
  assert.equal(welcomeMessage(play.state, '', '').checkDigests, undefined);
  assert.deepEqual([joins(play, 1, differing['another CPU']), joins(play, 2, other)], [false, true]);
  assert.equal(logged(play, 'engineChanged').length, 1);
  play.dispatch({ kind: 'lost', from: incarnationOf(2), reason: 'silent' });
  assert.deepEqual([joins(play, 3), joins(play, 4, other)], [false, true]);
});

it('an upgrade with the same results is no engine change, and allows none later', () => {
  const play = upgraded();
  assert.ok(joins(play, 1));
  play.dispatch({ kind: 'lost', from: incarnationOf(1), reason: 'silent' });
  assert.deepEqual([joins(play, 2, { probeDigest: 'other' }), play.state.engineChange], [false, undefined]);
});

it('an upgraded job whose pretrained model could not be verified requires the same results', () => {
  assert.equal(joins(upgraded({ isModelUnverified: true }), 1, { probeDigest: 'other' }), false);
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
