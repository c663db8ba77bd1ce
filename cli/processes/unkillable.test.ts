// Processes that outlive SIGKILL, as they do when they are blocked in a driver.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { exitSeconds } from '@thaw/common/failures/time-limits.ts';
import { withProcess } from '@thaw/inference/process/inference-process.ts';
import { runTrialProcess, type TrialRequest } from '@thaw/trainer/compile-check/trial-process.ts';
import { createKubectl } from '../cluster/kubectl.ts';
import { type ScriptedProcess, scriptedModels, scriptedPrograms } from '../testing/scripted-processes.ts';
import { describeExit, startChild } from './child.ts';

const realTimeout = setTimeout;

function makeUnkillable(child: ScriptedProcess | undefined): void {
  Object.assign(child ?? assert.fail('no process was started'), { kill: () => undefined, pid: undefined, stdio: [] });
}

/** Lets the limit expire, and returns the outcome. Fails instead of waiting if there is none. */
async function afterLimit(context: TestContext, waiting: Promise<unknown>): Promise<unknown> {
  const outcome = waiting.catch((thrown: unknown) => thrown);
  for (let i = 0; i < 40; i++) await turn().then(() => context.mock.timers.tick(1000 * exitSeconds));
  return Promise.race([outcome, turn().then(() => assert.fail('still waiting'))]);
}

test('a compilation check gives up on a trial that cannot be killed', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const [children, stopping] = [scriptedModels(context), new AbortController()];
  const trial = runTrialProcess({} as TrialRequest, stopping.signal);
  makeUnkillable(children[0]);
  stopping.abort();
  assert.match(String(await afterLimit(context, trial)), /TrainerHung.*after SIGKILL/);
});

test('an inference command keeps its result if its process cannot be killed', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const children = scriptedModels(context);
  const result = withProcess({ env: {}, weights: new Map() }, async () => {
    makeUnkillable(children[0]);
    return 'done';
  });
  assert.equal(await afterLimit(context, result), 'done');
});

for (const [what, hasExited, expected] of [
  ['a trainer that cannot be killed', false, /did not exit after SIGKILL/],
  ['the pipes that a dead trainer has left to such a process', true, /exited with code 1/],
] as const) {
  test(`a local run gives up on ${what}`, async (context) => {
    context.mock.timers.enable({ apis: ['setTimeout'] });
    const spawned = scriptedPrograms(context, ({ child }) => makeUnkillable(child));
    const child = startChild({ name: 'trainer-0', command: 'trainer', args: [], env: {} });
    if (hasExited) spawned[0]?.child.emit('exit', 1, null);
    else await Promise.race([child.stop(0), new Promise((resolve) => realTimeout(resolve, 20))]);
    await afterLimit(context, child.exited);
    assert.match(describeExit(child.exit ?? assert.fail()), expected);
  });
}

test('a kubectl command that never ends fails', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  scriptedPrograms(context, ({ child }) => makeUnkillable(child));
  const output = createKubectl({ env: {}, stderr: process.stderr }, {}).run(['get', 'pods']);
  assert.match(String(await afterLimit(context, output)), /ClusterFailed.*did not finish/);
});
