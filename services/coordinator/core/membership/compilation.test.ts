import assert from 'node:assert/strict';
import { it } from 'node:test';
import { secondCheckSeconds } from '@thaw/common/failures/time-limits.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import { fallbackTimer } from '../../runtime/fallback-timer.ts';
import { aHello, aPlan, aReady, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { logged } from '../../testing/driver-actions.ts';
import { stillGathering } from '../pauses/gathering.ts';
import { decodeState, encodeState } from '../state/stored-form.ts';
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
  assert.deepEqual([welcomeMessage(play.state, '', '').compilation, logged(play, 'compileChecked').length], [fused, 1]);
});

/** One trainer for each letter, which names its node. A trainer with `-` has not connected yet. */
function onNodes(nodes: string) {
  const play = new JobDriver(aPlan({ replicas: nodes.length }));
  const hello = (i: number, node: string) => play.dispatch({ kind: 'hello', hello: aHello(i, { node }) });
  const report = (i: number, choice = plain) =>
    play.dispatch({ kind: 'compileChecked', from: incarnationOf(i), choice });
  play.dispatch({ kind: 'started' });
  for (const [i, node] of [...nodes].entries()) if (node !== '-') hello(i, node);
  return { play, hello, report };
}

for (const [what, nodes, results, expected] of [
  ['waits for another node after two results of one node', 'aab', [plain, plain], undefined],
  ['waits for a pod that is still starting', 'aa-', [plain, plain], undefined],
  ['is dropped if another node passes', 'aab', [plain, plain, fused], fused],
  ['is accepted from two nodes', 'ab-', [plain, plain], plain],
  ['is accepted at once from the only trainer', 'a', [plain], plain],
  ['waits for a second GPU of the only node', 'aaa', [plain], undefined],
  ['is accepted from two GPUs of the only node', 'aaa', [plain, plain], plain],
] as const) {
  it(`a fallback ${what}`, () => {
    const { play, report } = onNodes(nodes);
    for (const [i, choice] of results.entries()) report(i, choice);
    assert.deepEqual(play.state.compilation, expected);
    assert.equal(/must confirm/.test(stillGathering(play.state).reason), expected === undefined);
  });
}

it('a fallback waits for the replacement of a lost trainer, but not after the job is scaled to one', () => {
  const { play, report } = onNodes('ab');
  report(0);
  play.dispatch({ kind: 'lost', from: incarnationOf(1), reason: 'preempted' });
  const before = play.state.compilation;
  play.dispatch({ kind: 'scale', replicas: 1 });
  assert.deepEqual([before, play.state.compilation], [undefined, plain]);
});

for (const kind of ['tookOver', 'restored'] as const) {
  it(`a fallback is accepted at its deadline, which a new coordinator keeps (${kind})`, () => {
    const { play, hello, report } = onNodes('a-');
    const wait = (seconds: number): void => {
      const tick = fallbackTimer();
      for (let second = 0; second <= seconds; second++)
        for (const event of tick(play.state, 1000 * second)) play.dispatch(event);
    };
    wait(secondCheckSeconds);
    report(0);
    wait(secondCheckSeconds - 10);
    play.state = decodeState(encodeState(play.state));
    const { plan, runToken } = play.state;
    const read = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
    play.dispatch(kind === 'tookOver' ? { kind } : { kind, plan, runToken, isSameProcess: false, ...read });
    hello(0, 'a');
    report(0);
    const before = play.state.compilation;
    wait(10);
    assert.deepEqual([before, play.state.compilation], [undefined, plain]);
  });
}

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
