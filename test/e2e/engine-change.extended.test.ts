// Resumes a stopped run after simulated updates of Node.js: one with equal results, and one whose cosine differs.

import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { slowSteps } from '../support/pacing.ts';
import { eventsOf, runThaw, startThaw, until } from '../support/thaw-process.ts';

const stages = [{ name: 'head', trainable: ['head/**'], epochs: 20, curve: 'cosine' }];
const updates = {
  patch: "Object.defineProperty(process.versions, 'node', { value: process.versions.node + '1' });",
  // The trainer's program only, so that the head's initial weights stay the same.
  cosine: 'if (/trainer/.test(process.argv[1])) { const { cos } = Math; Math.cos = (x) => cos(x) * (1 + 2 ** -52); }',
};

it('resuming after a Node.js update needs --allow-engine-change only if the numerics changed', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd, { changes: { spec: { train: { schedule: { stages } } } } });
  const { env } = await slowSteps(cwd, { milliseconds: 100 });
  const first = await startThaw(['run', 'job.yaml', '--out', 'patch', '--fresh', '--json'], { cwd, env });
  await until(first, () => eventsOf(first.stdout()).find(({ kind }) => kind === 'epochTrained'));
  first.kill('SIGINT');
  await first.ended;
  await cp(path.join(cwd, 'patch'), path.join(cwd, 'cosine'), { recursive: true });
  const resume = async (update: keyof typeof updates, ...flags: string[]) => {
    const script = path.join(cwd, `${update}.cjs`);
    await writeFile(script, updates[update]);
    return runThaw(['run', '--resume', update, '--json', ...flags], {
      cwd,
      env: { NODE_OPTIONS: `--require ${script}` },
    });
  };

  const patched = await resume('patch');
  assert.equal(patched.status, 0, patched.said);
  await runThaw(['run', 'job.yaml', '--out', 'whole', '--fresh'], { cwd });
  const [whole, resumed] = [await reportIn(path.join(cwd, 'whole')), await reportIn(path.join(cwd, 'patch'))];
  assert.deepEqual([resumed.weightsDigest, resumed.engineChange], [whole.weightsDigest, undefined]);
  const ready = eventsOf(patched.stdout).find(({ kind }) => kind === 'trainerReady');
  assert.notDeepEqual(ready?.engineClass, whole.engineClass);

  const refused = await resume('cosine');
  assert.equal(refused.status, 1);
  assert.match(refused.said, /EngineClassMismatch/);

  const allowed = await resume('cosine', '--allow-engine-change');
  assert.equal(allowed.status, 0, allowed.said);
  const stoppedAt = Number(eventsOf(allowed.stdout).findLast(({ kind }) => kind === 'jobResumed')?.step);
  const { engineChange } = await reportIn(path.join(cwd, 'cosine'));
  assert.ok(stoppedAt > 0);
  assert.equal(engineChange?.step, stoppedAt + 1);
  assert.match(engineChange.reason, /math functions/);
});
