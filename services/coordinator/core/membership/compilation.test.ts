import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import { aHello, aPlan, aReady, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { logged } from '../../testing/driver-actions.ts';
import { welcomeMessage } from './welcome.ts';

const fused: CompileChoice = { mode: 'fusedAttention', gpu: 'A100', rejected: [] };
const plain: CompileChoice = { ...fused, mode: 'bfloat16', rejected: [{ mode: 'fusedAttention', reason: 'crashed' }] };

/** Three trainers have joined, and the first ones have sent these results. */
function checkedJob(plan: object = {}, results = [plain, plain], isGuest = false) {
  const play = new JobDriver(aPlan({ replicas: 3, ...plan }));
  for (const index of [0, 1, 2]) play.dispatch({ kind: 'hello', hello: aHello(index, { isGuest }) });
  const effects = results.flatMap((choice, i) =>
    play.dispatch({ kind: 'compileChecked', from: incarnationOf(i), choice }),
  );
  return { play, effects };
}

/** A trainer with another GPU than the checked one reports only its engine class. Returns whether it is accepted. */
function reports(play: JobDriver, index: number, gpu: string): boolean {
  const { engineClass, probeDigest } = aReady();
  const ready = aReady({
    engineClass: engineClass && { ...engineClass, gpu, compileMode: plain.mode },
    probeDigest: gpu === plain.gpu ? probeDigest : '',
  });
  return play.dispatch({ kind: 'ready', from: incarnationOf(index), ready }).every(({ kind }) => kind !== 'refuse');
}

it('the first successful compilation check is sent to all waiting trainers, and later results are ignored', () => {
  const { play, effects } = checkedJob({}, [fused, plain]);
  assert.deepEqual(
    effects,
    [0, 1, 2].map((index) => ({ kind: 'welcome', to: incarnationOf(index) })),
  );
  assert.deepEqual([welcomeMessage(play.state, '').compilation, logged(play, 'compileChecked').length], [fused, 1]);
});

it('one trainer cannot make a job fall back, unless it is the only one left', () => {
  assert.deepEqual(checkedJob({}, [plain, fused]).play.state.compilation, fused);
  const { play } = checkedJob({}, [plain]);
  const choices = [1, 2].map((index) => {
    play.dispatch({ kind: 'lost', from: incarnationOf(index), reason: 'preempted' });
    return play.state.compilation;
  });
  assert.deepEqual(choices, [undefined, plain]);
});

it('a trainer that was started manually does not choose the compile mode', () => {
  assert.equal(checkedJob({}, [fused], true).play.state.compilation, undefined);
});

it('a trainer with another GPU than the checked one is refused, even if it is the first to report', () => {
  const { play } = checkedJob();
  assert.deepEqual([reports(play, 0, 'T4'), reports(play, 1, 'A100')], [false, true]);
  assert.deepEqual([play.state.engine?.engineClass.gpu, play.state.compilation], ['A100', plain]);
});

for (const allowsEngineChange of [false, true]) {
  const [expected, verb] = allowsEngineChange ? [undefined, 'forgets'] : [plain, 'keeps'];
  const job = `a job ${allowsEngineChange ? 'with' : 'without'} allowEngineChange`;

  it(`${job} ${verb} its compile mode when it is resumed`, () => {
    const { play } = checkedJob({ allowsEngineChange });
    reports(play, 0, 'A100');
    const read = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
    play.dispatch({ kind: 'restored', plan: play.state.plan, runToken: 'e'.repeat(16), isSameProcess: false, ...read });
    assert.deepEqual(play.state.compilation, expected);
  });

  it(`${job} ${verb} its compile mode when only another GPU is left`, () => {
    const { play } = checkedJob({ allowsEngineChange });
    reports(play, 0, 'A100');
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'preempted' });
    assert.deepEqual(
      [reports(play, 1, 'T4'), reports(play, 2, 'T4'), play.state.compilation],
      [false, false, expected],
    );
  });
}
