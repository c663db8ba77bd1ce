// Uses real one-line shell processes and a manual clock.

import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { overTheWire } from '../view/testing/simulated-run.ts';
import { type Child, startChild } from './child.ts';
import type { LostProcess } from './local-run.ts';
import { superviseTrainers, type TrainersOptions } from './trainers.ts';

const stays = 'exec sleep 1000';
const pollMilliseconds = 5;

interface Waiting {
  readonly milliseconds: number;
  readonly run: () => void;
}

/** `script`: what a trainer does, by its name and how many of that name there were before. */
function keeping(context: TestContext, wanted: number, script: (name: string, before: number) => string = () => stays) {
  const children: Child[] = [];
  const reported: string[] = [];
  const warnings: string[] = [];
  const lost: LostProcess[] = [];
  const waiting = new Set<Waiting>();
  let sequence = 0;
  let isOver = false;
  let now = 0;
  const options: TrainersOptions = {
    wanted,
    min: 1,
    start(name) {
      const args = ['-c', script(name, children.filter((child) => child.name === name).length)];
      const child = startChild({ name, command: '/bin/sh', args, env: {} });
      children.push(child);
      return child;
    },
    isOver: () => isOver,
    report: ({ name }, reason) => reported.push(`${name} ${reason}`),
    warn: (message) => warnings.push(message.replace(/\(pid \d+\) /, '')),
    lose: (one) => lost.push(one),
    monotonic: () => now,
    after(milliseconds, run) {
      const entry = { milliseconds, run };
      waiting.add(entry);
      return () => waiting.delete(entry);
    },
  };
  const trainers = superviseTrainers(options);
  context.after(async () => {
    trainers.close();
    await Promise.all(children.map((child) => child.stop(0)));
  });
  const living = (): string[] => children.filter(({ exit }) => exit === null).map(({ name }) => name);
  return {
    trainers,
    children,
    reported,
    warnings,
    lost,
    living,
    waits: () => [...waiting].map(({ milliseconds }) => milliseconds),
    /** Fires all pending timers. */
    elapse() {
      for (const entry of [...waiting]) {
        waiting.delete(entry);
        entry.run();
      }
    },
    pass(milliseconds: number) {
      now += milliseconds;
    },
    end() {
      isOver = true;
    },
    says(state: string, trainersWanted: number, ...events: readonly object[]) {
      const lines = events.map((event) => JSON.stringify({ sequence: ++sequence, ...event }));
      trainers.update(overTheWire({ status: { state, trainersWanted }, events: lines }));
    },
    async kill(name: string, signal: NodeJS.Signals = 'SIGKILL') {
      const child = children.findLast((one) => one.name === name && one.exit === null);
      assert.ok(child, `${name} lives`);
      process.kill(child.pid, signal);
      await child.exited;
    },
  };
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, pollMilliseconds));
}

const begun = { kind: 'jobStarted' };

it('a killed trainer is restarted under the same name, with a warning and a report to the coordinator', async (context) => {
  const run = keeping(context, 2);
  run.says('Training', 2, begun);
  const [first] = run.children;
  await run.kill('trainer-0');
  assert.deepEqual(run.living(), ['trainer-1', 'trainer-0']);
  assert.notEqual(run.children[2]?.pid, first?.pid);
  assert.deepEqual(run.reported, ['trainer-0 was killed by SIGKILL']);
  assert.deepEqual(run.warnings, ['trainer-0 was killed by SIGKILL; restarting it']);
});

it('a repeatedly crashing trainer fails the run after five restarts with exponential backoff', async (context) => {
  const run = keeping(context, 1, () => 'echo crashed >&2; exit 3');
  const waits: number[] = [];
  for (const restarts of [1, 2, 3, 4, 5]) {
    await until(() => run.children.length === restarts + 1 || run.waits().length === 1);
    waits.push(...run.waits());
    run.elapse();
  }
  await until(() => run.lost.length === 1);
  assert.deepEqual(waits, [1000, 2000, 4000, 8000]);
  assert.equal(run.warnings[1], 'trainer-0 exited with code 3; restarting it in 1.0 s');
  const [lost] = run.lost;
  assert.equal(lost?.code, 'TrainerLost');
  assert.match(lost.message, /^trainer-0 \(pid \d+\) .*code 3, after 5 /);
  assert.deepEqual(lost.child.lastLines(), ['crashed']);
  run.says('Training', 3, begun);
  assert.equal(run.children.length, 6, 'nobody is started for a run that cannot go on');
});

it("a trainer's crash count is reset once it has been ready for 30 seconds", async (context) => {
  const run = keeping(context, 1);
  for (const wait of [0, 1000]) {
    const { pid = 0 } = run.children.at(-1) ?? {};
    run.says('Training', 1, begun, joined(pid), ready);
    run.pass(wait === 0 ? 40_000 : 20_000);
    await run.kill('trainer-0');
    assert.deepEqual(run.waits(), wait === 0 ? [] : [wait]);
  }
  run.elapse();
  const { pid = 0 } = run.children.at(-1) ?? {};
  run.says('Training', 1, joined(pid), ready);
  run.pass(30_000);
  await run.kill('trainer-0');
  assert.deepEqual(run.waits(), []);
});

it('a late "ready" event from a killed trainer does not reset the restart backoff', async (context) => {
  const run = keeping(context, 1);
  const [first] = run.children;
  run.says('Training', 1, begun, joined(first?.pid ?? 0));
  await run.kill('trainer-0');
  run.says('Training', 1, ready);
  run.pass(60_000);
  await run.kill('trainer-0');
  assert.deepEqual(run.waits(), [1000]);
});

it('the supervisor scales up and down without restarting the other trainers', async (context) => {
  const run = keeping(context, 1);
  run.says('Training', 3);
  assert.deepEqual(run.living(), ['trainer-0'], 'that was the status of the run before');
  run.says('Training', 3, begun);
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1', 'trainer-2']);
  run.says('Training', 1);
  await run.kill('trainer-1', 'SIGTERM');
  await run.kill('trainer-2', 'SIGTERM');
  assert.deepEqual(run.living(), ['trainer-0']);
  run.says('Training', 2);
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1']);
  assert.deepEqual(run.warnings, []);
});

it('scaling down cancels the pending restart of a trainer that is no longer needed', async (context) => {
  const run = keeping(context, 2, (name, before) => (name === 'trainer-1' && before < 2 ? 'exit 1' : stays));
  run.says('Training', 2, begun);
  await until(() => run.waits().length === 1);
  run.says('Training', 1);
  assert.deepEqual(run.waits(), []);
  assert.deepEqual(run.living(), ['trainer-0']);
});

it('a trainer that exits cleanly just before the job ends is not restarted', async (context) => {
  const run = keeping(context, 1, () => 'read -r _');
  run.says('Training', 1, begun);
  run.children[0]?.writeLine('finish');
  await run.children[0]?.exited;
  assert.deepEqual(run.waits(), [1000]);
  run.says('Succeeded', 1);
  run.elapse();
  assert.equal(run.children.length, 1);
  assert.deepEqual(run.warnings, []);
});

const outOfMemory = "echo 'error [OutOfMemory] 3 GiB are missing' >&2; exit 1";

it('a trainer that runs out of memory during training stays down until the job is scaled', async (context) => {
  const run = keeping(context, 1, (name, before) => (name === 'trainer-1' && before === 0 ? outOfMemory : stays));
  run.says('Training', 2, begun);
  await until(() => run.warnings.length === 1);
  assert.match(run.warnings[0] ?? '', /^trainer-1 .*: \[OutOfMemory\] trainer-1: 3 GiB .*; not restarting it$/);
  run.says('Training', 2);
  assert.deepEqual(run.living(), ['trainer-0']);
  run.says('Training', 3);
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1', 'trainer-2']);
  assert.deepEqual(run.lost, []);
});

it('a trainer that ran out of memory is restarted if the job is blocked waiting for more trainers', async (context) => {
  const run = keeping(context, 2, (name, before) => (name === 'trainer-1' && before === 0 ? outOfMemory : stays));
  run.says('Training', 2, begun);
  await until(() => run.warnings.length === 1);
  run.says('Gathering', 2);
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1']);
});

it('a run continues without a trainer that the coordinator rejected', async (context) => {
  const run = keeping(context, 2);
  run.says('Training', 2, begun, {
    kind: 'trainerRefused',
    trainer: 'trainer-1',
    code: 'EngineClassMismatch',
    message: 'other bits',
  });
  await run.kill('trainer-1');
  assert.deepEqual(run.living(), ['trainer-0']);
  assert.deepEqual(run.warnings, [
    'trainer-1 was killed by SIGKILL: [EngineClassMismatch] other bits; not restarting it',
  ]);
});

it('a run fails if a trainer reports a fatal error before training starts', async (context) => {
  const run = keeping(context, 2, (name) => (name === 'trainer-1' ? outOfMemory : stays));
  run.says('Gathering', 2, begun);
  await until(() => run.lost.length === 1);
  assert.equal(run.lost[0]?.child.name, 'trainer-1');
});

it('no trainer is restarted or reported as lost after the user has asked the run to stop', async (context) => {
  const run = keeping(context, 2);
  run.says('Training', 2, begun);
  run.end();
  await run.kill('trainer-0');
  run.says('Training', 3);
  assert.deepEqual([run.living(), run.reported, run.warnings], [['trainer-1'], [], []]);
});

const ready = { kind: 'trainerReady', trainer: 'trainer-0' };

function joined(pid: number): object {
  return { kind: 'trainerJoined', trainer: 'trainer-0', pid };
}

it('a trainer that the coordinator declares lost is killed and replaced', async (context) => {
  const run = keeping(context, 2);
  const [, second] = run.children;
  run.says('Training', 2, begun, { kind: 'trainerLost', trainer: 'trainer-1', pid: second?.pid });
  await second?.exited;
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1']);
  assert.equal(run.children.length, 3);
});

it('local trainers keep running when the coordinator rejects a remote trainer', (context) => {
  const run = keeping(context, 1);
  const refused = { kind: 'trainerRefused', trainer: 'far-0', code: 'EngineClassMismatch', message: 'other bits' };
  run.says('Training', 2, { kind: 'jobResumed' }, refused);
  run.trainers.update(overTheWire({ events: [] }));
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1']);
});

it('a replacement trainer gets the lowest unused trainer number in its name', async (context) => {
  const run = keeping(context, 2);
  run.says('Training', 1, begun);
  await run.kill('trainer-0');
  await run.kill('trainer-1');
  assert.deepEqual(run.living(), ['trainer-0']);
  assert.deepEqual(run.warnings, ['trainer-1 was killed by SIGKILL; starting trainer-0 in its place']);
});

it('closing the supervisor cancels a pending trainer restart', async (context) => {
  const run = keeping(context, 1);
  await run.kill('trainer-0');
  await run.kill('trainer-0');
  run.says('Training', 1, begun);
  assert.deepEqual([run.living(), run.waits()], [[], [1000]]);
  run.trainers.close();
  assert.deepEqual(run.waits(), []);
});

for (const state of ['Exporting', 'Succeeded', 'Failed', 'Cancelled']) {
  it(`no trainer is started for a job in the state ${state}`, (context) => {
    const run = keeping(context, 0);
    run.says(state, 1, begun);
    assert.deepEqual(run.children, []);
  });
}

it("a trainer's restart delay keeps growing if the trainer crashes again before it is ready to train", async (context) => {
  const run = keeping(context, 1);
  await run.kill('trainer-0');
  run.says('Training', 1, begun, joined(run.children[1]?.pid ?? 0));
  run.pass(60_000);
  await run.kill('trainer-0');
  assert.deepEqual(run.waits(), [1000]);
});

it('an old "trainer rejected" event that is delivered twice does not block that trainer\'s restart', async (context) => {
  const run = keeping(context, 1);
  const refused = { kind: 'trainerRefused', trainer: 'trainer-1', code: 'EngineClassMismatch', message: 'other bits' };
  run.says('Training', 1, refused);
  run.says('Training', 2, begun);
  run.trainers.update(overTheWire({ events: [JSON.stringify({ sequence: 1, ...refused })] }));
  await run.kill('trainer-1');
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1']);
});

it('scaling down while trainers are waiting to restart brings back only as many as are still needed', async (context) => {
  const run = keeping(context, 2);
  for (const name of ['trainer-0', 'trainer-0', 'trainer-1', 'trainer-1']) await run.kill(name);
  run.says('Training', 1, begun);
  run.elapse();
  assert.deepEqual(run.living(), ['trainer-0']);
  run.says('Training', 2);
  assert.deepEqual(run.living(), ['trainer-0', 'trainer-1']);
});

it('a run fails if a trainer runs out of memory right after launch', async (context) => {
  const run = keeping(context, 2, (name) => (name === 'trainer-1' ? outOfMemory : stays));
  await run.children[1]?.exited;
  assert.deepEqual(
    run.lost.map(({ child }) => child.name),
    ['trainer-1'],
  );
});
