import assert from 'node:assert/strict';
import { it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { serveRun } from '../testing/served-run.ts';
import { scaleCommand } from './control.ts';

for (const [state, to, said] of [
  ['Training', '8', 'scaling from 2 trainers to 8'],
  ['Training', '2', 'already has 2 trainers'],
  ['Training', '9', 'has 2 trainers; at most 8 can be used now'],
  ['Suspended', '3', 'will resume with 3 trainers'],
] as const) {
  it(`thaw scale says what will happen if a ${state} run with 2 trainers is scaled to ${to}`, async (context) => {
    const cwd = await temporaryFolder(context);
    const { isRequested } = await serveRun(context, cwd, { status: { state } });
    const world = capturedWorld({ cwd, cacheDirectory: cwd });
    await scaleCommand(world).parseAsync(['out', to], { from: 'user' });
    assert.deepEqual([world.stdoutText(), isRequested], [`digits: ${said}\n`, [`scale: ${to}`]]);
  });
}

it('thaw scale --json prints the run and its old and new trainer counts', async (context) => {
  const cwd = await temporaryFolder(context);
  const { out } = await serveRun(context, cwd);
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  await scaleCommand(world).parseAsync(['out', '5', '--json'], { from: 'user' });
  assert.deepEqual(JSON.parse(world.stdoutText()), { out, name: 'digits', from: 2, to: 5 });
});
