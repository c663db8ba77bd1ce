import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { withoutPauses } from '../testing/scripted-processes.ts';
import { type ServedOptions, serveRun } from '../testing/served-run.ts';
import { localRun } from './local-run.ts';
import { findRun } from './running-job.ts';

async function aRun(context: TestContext, options: ServedOptions = {}) {
  const cwd = await temporaryFolder(context);
  const served = await serveRun(context, cwd, options);
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  return { served, run: localRun(world, await findRun(world, 'out')), pauses: withoutPauses(context) };
}

it('suspending or resuming a local run polls until the coordinator has applied the request', async (context) => {
  // The first call finds the coordinator, and the second one sends the request.
  const states = ['Training', 'Training', 'Storing', 'Suspended', 'Suspended', 'Suspended', 'Suspended', 'Gathering'];
  const status = () => ({ uid: '01TEST', state: states.shift() ?? '', trainersWanted: 3, progress: { step: 7 } });
  const { run, pauses } = await aRun(context, { view: { status } });
  assert.deepEqual([run.name, run.typed], ['digits', 'out']);
  assert.deepEqual([await run.suspend(''), states.length], [{ step: 7 }, 4]);
  assert.deepEqual([await run.resume(), states.length], [{ step: 7, trainersWanted: 3 }, 0]);
  assert.deepEqual(pauses, [100, 100]);
});

it('waiting for a local run to suspend times out after ten minutes', async (context) => {
  const { run, pauses } = await aRun(context);
  context.mock.method(performance, 'now', () => 300_000 * pauses.length);
  await assert.rejects(run.suspend(''), {
    code: 'CoordinatorLost',
    message: 'the job was not suspended within 10 minutes; see its log',
  });
  assert.equal(pauses.length, 2);
});

it('watching a run that is still starting waits for the coordinator, then shows the training status', async (context) => {
  const { served, run, pauses } = await aRun(context, { view: { ended: () => true } });
  const { coordinator: address } = resultFiles(served.out);
  await rename(address, `${address}.later`);
  const shown: string[] = [];
  const watching = run.watch(({ facts }) => shown.push(facts.state));
  while (pauses.length === 0) await turn();
  await rename(`${address}.later`, address);
  // A poll in progress may still miss the address. The next one finds it.
  const looks = pauses.length;
  while (pauses.length < looks + 2) await turn();
  await served.end('Cancelled');
  assert.deepEqual([(await watching)?.facts.state, shown], ['Cancelled', ['Training']]);
});

it('thaw logs waits for new lines only if --follow is given and the run is in progress', async (context) => {
  const { served, run, pauses } = await aRun(context);
  const logs = (follow: boolean, trainer?: string) => run.logs({ follow, trainer }, () => assert.deepEqual(pauses, []));
  await logs(false);
  await assert.rejects(logs(false, 'trainer-7'), { code: 'SourceNotFound' });
  await served.end('Cancelled');
  await assert.rejects(logs(true, 'trainer-7'), { code: 'SourceNotFound' });
});

it('suspending a local run fails immediately if the job has already ended', async (context) => {
  let state = '';
  const { run } = await aRun(context, { view: { status: () => ({ uid: '01TEST', state }) } });
  for (state of ['Succeeded', 'Failed', 'Cancelled']) {
    await assert.rejects(run.suspend(''), { message: new RegExp(`^not suspended, .*: ${state}$`) });
  }
});
