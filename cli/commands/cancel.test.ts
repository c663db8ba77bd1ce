import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { serveRun } from '../testing/served-run.ts';
import { cancelCommand } from './control.ts';

for (const { what, args, state, event, isRequested, written, complaints, status } of [
  {
    what: 'thaw cancel waits for the run to end, and prints how to resume it',
    args: [],
    state: 'Cancelled',
    event: { kind: 'snapshotStored', step: 7 },
    isRequested: 'cancel: cancelled by the user',
    written: /^digits: cancelled; `thaw run --resume out` resumes after step 7\n$/,
    complaints: /^$/,
    status: 0,
  },
  {
    what: 'thaw cancel forwards --reason, and prints JSON with --json',
    args: ['--reason', 'the data was wrong', '--json'],
    state: 'Cancelled',
    event: { kind: 'jobCancelled', reason: 'the data was wrong' },
    isRequested: 'cancel: the data was wrong',
    written: /"state": "Cancelled",\n.*\n +"message": "the data was wrong"/,
    complaints: /^$/,
    status: 0,
  },
  {
    what: 'thaw cancel reports a run that failed before it could be cancelled',
    args: [],
    state: 'Failed',
    event: { kind: 'jobFailed', code: 'NonFinite', message: 'NaN' },
    isRequested: 'cancel: cancelled by the user',
    written: /^$/,
    complaints: /^digits: not cancelled, because it ended first: failed\n$/,
    status: 1,
  },
  {
    what: 'thaw cancel --json prints the state and exits with 1 if the run failed first',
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

it('thaw cancel reports success even if the run is killed while shutting down', async (context) => {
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
