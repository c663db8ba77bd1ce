import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { serveRun } from '../testing/served-run.ts';
import { cancelCommand } from './control.ts';

for (const { what, args, state, event, isRequested, written, complaints, status } of [
  {
    what: 'waits until the run has ended, and says how it goes on',
    args: [],
    state: 'Cancelled',
    event: { kind: 'snapshotStored', step: 7 },
    isRequested: 'cancel: cancelled by the user',
    written: /^digits: cancelled; `thaw run --resume out` resumes after step 7\n$/,
    complaints: /^$/,
    status: 0,
  },
  {
    what: 'gives the reason, and answers in JSON',
    args: ['--reason', 'the data was wrong', '--json'],
    state: 'Cancelled',
    event: { kind: 'jobCancelled', reason: 'the data was wrong' },
    isRequested: 'cancel: the data was wrong',
    written: /"state": "Cancelled",\n.*\n +"message": "the data was wrong"/,
    complaints: /^$/,
    status: 0,
  },
  {
    what: 'says when the run had ended otherwise first',
    args: [],
    state: 'Failed',
    event: { kind: 'jobFailed', code: 'NonFinite', message: 'NaN' },
    isRequested: 'cancel: cancelled by the user',
    written: /^$/,
    complaints: /^digits: not cancelled, because it ended first: failed\n$/,
    status: 1,
  },
  {
    what: 'answers in JSON how the run had ended otherwise first, and fails',
    args: ['--json'],
    state: 'Failed',
    event: { kind: 'jobFailed', code: 'NonFinite', message: 'NaN' },
    isRequested: 'cancel: cancelled by the user',
    written: /^\{\n.*"state": "Failed",\n.*\}\n$/s,
    complaints: /^$/,
    status: 1,
  },
]) {
  it(what, async (context) => {
    const folder = await temporaryFolder(context);
    const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
    const told: string[] = [];
    let ending: Promise<void> | undefined;
    const run = await serveRun(context, folder, {
      view: {
        cancel(reason) {
          told.push(`cancel: ${reason}`);
          ending = turn().then(() => run.end(state, event));
        },
      },
    });
    await cancelCommand(world)
      .exitOverride()
      .parseAsync(['out', ...args], { from: 'user' });
    // The marker is visible before its folder is synced.
    await ending;
    assert.deepEqual(told, [isRequested]);
    assert.match(world.stdoutText(), written);
    assert.match(world.stderrText(), complaints);
    assert.equal(world.status(), status);
  });
}

it('calls a run cancelled that was killed while it ended', async (context) => {
  const folder = await temporaryFolder(context);
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  let ending: Promise<void> | undefined;
  const run = await serveRun(context, folder, {
    view: {
      cancel() {
        ending = turn().then(() => run.kill());
      },
    },
  });
  await cancelCommand(world).exitOverride().parseAsync(['out'], { from: 'user' });
  await ending;
  assert.match(world.stdoutText(), /^digits: cancelled; /);
  assert.deepEqual([world.stderrText(), world.status()], ['', 0]);
});
