import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failureRules } from '@thaw/common/failures/policy.ts';
import { aHello, aPlan, aReady, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { logged, membersOf } from '../../testing/driver-actions.ts';
import { jobStatus } from '../progress/status.ts';

/** A job with one trainer for each letter, which names its node. A trainer with `-` has not connected yet. */
function onNodes(nodes: string, isReplaced = true) {
  const play = new JobDriver(aPlan({ replicas: nodes.length }));
  const hello = (i: number, node: string) => play.dispatch({ kind: 'hello', hello: aHello(i, { node }) });
  const report = (i: number, code: string) => {
    const failure = { code, message: 'it broke', stage: 0, step: 0, tensor: '' };
    return play.dispatch({ kind: 'failure', from: incarnationOf(i), failure, isReplaced });
  };
  play.dispatch({ kind: 'started' });
  for (const [i, node] of [...nodes].entries()) if (node !== '-') hello(i, node);
  const ready = (...indices: number[]) => {
    for (const i of indices) play.dispatch({ kind: 'ready', from: incarnationOf(i), ready: aReady() });
  };
  return { play, hello, report, ready, start: () => ready(...[...nodes].keys()) };
}

const [disk, hung] = ['StorageFailed', 'TrainerHung'];

for (const [what, nodes, isReplaced, codes, failure] of [
  [
    'different errors of different nodes remove their trainers',
    'abcd',
    true,
    [disk, 'Internal', 'BucketUnavailable'],
    undefined,
  ],
  ['the same error of all trainers of one node removes them', 'aaab', true, [disk, disk, disk], undefined],
  ['two faulty GPUs of the only node remove their trainers', 'aaa', true, ['Internal', 'Internal'], undefined],
  ['the same error of two nodes removes their trainers while others work', 'abcd', true, [disk, disk], undefined],
  ['the same error of all nodes fails the job', 'abc', true, [disk, disk, disk], disk],
  [
    'a bucket outage that outlasts two nodes fails the job',
    'abcd',
    true,
    ['BucketUnavailable', 'BucketUnavailable'],
    'BucketUnavailable',
  ],
  ['a local run continues after two of its trainers hang', 'aaa', false, [hung, hung], undefined],
  ['an error that would recur on any node fails the job at once', 'abcd', true, ['NonFinite'], 'NonFinite'],
  [
    'a bucket outage that outlasts the only trainer fails the job',
    'a',
    true,
    ['BucketUnavailable'],
    'BucketUnavailable',
  ],
  ['a local run continues without one faulty trainer', 'aaa', false, ['Internal'], undefined],
  ['a local run fails if two trainers report the same error', 'aaa', false, [disk, disk], disk],
  ['a local run fails with the error of its only trainer', 'a', false, [disk], disk],
] as const) {
  test(what, () => {
    const { play, report, start } = onNodes(nodes, isReplaced);
    start();
    for (const [i, code] of codes.entries()) report(i, code);
    assert.equal(play.state.failure?.code, failure);
    if (!failure) assert.deepEqual(membersOf(play), [...[...nodes].keys()].slice(codes.length));
  });
}

test('the status names the node and its error', () => {
  const { play, report, start } = onNodes('ab');
  start();
  report(1, disk);
  assert.deepEqual(jobStatus(play.state, [], 0).faults, [
    { trainer: 'trainer-1', node: 'b', code: disk, message: 'it broke' },
  ]);
});

test('the same error of another node does not fail a job that has stored a checkpoint in between', () => {
  const { play, report, start } = onNodes('ab');
  start();
  report(0, disk);
  play.state = { ...play.state, restorePoints: [{ digest: 'sha256:0', stage: 0, epoch: 0, step: 5, states: [] }] };
  report(1, disk);
  assert.equal(play.state.failure, null);
});

test("the trainers of a job's only node are replaced once, and a replacement's error fails the job", () => {
  const { play, report, hello, start } = onNodes('aa');
  start();
  report(0, disk);
  report(1, disk);
  assert.equal(play.state.phase, 'Gathering');
  hello(2, 'a');
  report(2, disk);
  assert.equal(play.state.failure?.code, disk);
});

test('a cluster job starts without a trainer that fails while it loads the model', () => {
  const { play, report, ready } = onNodes('ab');
  report(0, 'EngineUnavailable');
  ready(1);
  assert.deepEqual([play.kind(), membersOf(play)], ['train', [1]]);
});

test('a trainer whose determinism check lacked a deleted sample joins only with the same library versions', () => {
  const { play, hello, start } = onNodes('a');
  start();
  const { engine } = play.state;
  const ready = aReady({ probeDigest: 'other', runtimeDigest: 'other', uncheckedSamples: 'train/3' });
  for (const [i, version] of [
    [1, ready.engineClass?.version ?? ''],
    [2, 'newer'],
  ] as const) {
    hello(i, 'b');
    const engineClass = ready.engineClass && { ...ready.engineClass, version };
    const effects = play.dispatch({ kind: 'ready', from: incarnationOf(i), ready: { ...ready, engineClass } });
    assert.equal(
      effects.some(({ kind }) => kind === 'refuse'),
      version === 'newer',
    );
  }
  assert.deepEqual(play.state.engine, engine);
});

test('a trainer that reconnects after its fault is not admitted again', () => {
  const { play, report, hello, start } = onNodes('ab');
  start();
  report(1, disk);
  assert.deepEqual([hello(1, 'b'), play.state.members.length], [[{ kind: 'disconnect', to: incarnationOf(1) }], 1]);
});

for (const [nodes, what] of [
  ['abc', 'loads the model'],
  ['ab-', 'pulls its image'],
] as const) {
  test(`two bad nodes do not fail a job while another trainer ${what}`, () => {
    const { play, report, hello, ready } = onNodes(nodes);
    for (const i of [0, 1]) report(i, 'EngineUnavailable');
    hello(2, 'c');
    ready(2);
    assert.deepEqual([play.kind(), membersOf(play)], ['train', [2]]);
  });
}

test('an error that follows the trainers to ever new nodes fails the job on the sixteenth', () => {
  const { play, report, hello } = onNodes('ab');
  let failed = 0;
  for (; failed < 40 && !play.state.failure; failed++) {
    report(failed, 'EngineUnavailable');
    hello(failed + 2, `node-${failed}`);
  }
  assert.equal(failed, 16);
});

for (const [where, isReplaced] of [
  ['on a cluster', true],
  ['locally', false],
] as const) {
  test(`a job's only trainer is told to exit when it hangs ${where}, and its successor's hang fails the job`, () => {
    const { play, report, hello, start } = onNodes('a', isReplaced);
    start();
    const refusal = { kind: 'refuse', to: incarnationOf(0), code: hung, message: 'it broke' };
    assert.deepEqual([report(0, hung)[0], hello(0, 'a'), play.state.phase], [refusal, [refusal], 'Gathering']);
    hello(1, 'a');
    report(1, hung);
    assert.equal(play.state.failure?.code, hung);
  });
}

test('a local run that has not started outlasts repeated hangs of one trainer, but not of all', () => {
  const { play, report } = onNodes('aa', false);
  const restart = (i: number, name: string) => play.dispatch({ kind: 'hello', hello: aHello(i, { node: 'a', name }) });
  report(0, hung);
  restart(2, 'trainer-0');
  report(2, hung);
  restart(3, 'trainer-0');
  assert.equal(play.state.phase, 'Gathering');
  report(1, hung);
  assert.equal(play.state.failure?.code, hung);
});

test('the event log gives the reason for each verdict', () => {
  const { play, report, start } = onNodes('ab');
  start();
  for (const i of [0, 1]) report(i, disk);
  assert.match(logged(play, 'trainerLost')[0]?.verdict ?? '', /continues, because enough/);
  assert.match(logged(play, 'jobFailed')[0]?.verdict ?? '', /fails, because .* 2 trainers/);
});

test('no error has two rules', () => {
  const codes = failureRules.flatMap((rule) => rule.codes);
  assert.equal(new Set(codes).size, codes.length);
});
