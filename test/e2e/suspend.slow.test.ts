// Sends commands and signals to a real run: one trainer is asked to leave, the run is suspended and resumed, and then
// all trainers are asked to leave. The weights are bitwise identical to an undisturbed run's, and no trainer is lost.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { slowSteps } from '../support/pacing.ts';
import { stepLog } from '../support/step-log.ts';
import { type Ended, eventsOf, runThaw, startThaw, type ThawProcess, until } from '../support/thaw-process.ts';
import { stepsPerEpoch, writeChaosJob } from './chaos/chaos-job.ts';

const folder = await temporaryFolder({ after });

describe('an active run', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    await writeChaosJob(folder, { epochs: 6 });
  });

  it('ends with bitwise identical weights after it is suspended and resumed', async () => {
    const baseline = runThaw(['run', 'job.yaml', '--trainers', '1', '--out', 'baseline', '--json'], { cwd: folder });
    const args = ['run', 'job.yaml', '--trainers', '2', '--out', 'disturbed', '--json'];
    const { env, release } = await slowSteps(folder);
    const run = await startThaw(args, { cwd: folder, env });
    await waitForEvent(run, 'snapshotStored', 1);
    const steps = await stepsAfterAskedToLeave(run);
    assert.ok(steps < stepsPerEpoch, `found ${steps} steps; expected the trainer to leave within an epoch`);

    const suspended = await thaw('suspend', 'disturbed');
    assert.match(suspended.stdout, /^chaos: suspended after step \d+; .*`.* resume disturbed`\n$/);
    await until(run, async () => (await trainersOf(run)).length === 0);
    assert.match(
      (await thaw('status', 'disturbed')).stdout,
      /^chaos suspended: requested by the user\n[\s\S]*0 of 0 ready/,
    );
    const resumed = await thaw('resume', 'disturbed');
    assert.match(resumed.stdout, /^chaos: resumed after step \d+ with 2 trainers\n$/);
    assert.match((await thaw('resume', 'disturbed')).stderr, /JobInvalid.* not suspended/);
    for (const pid of await bothTraining(run)) process.kill(pid, 'SIGTERM');
    await waitForEvent(run, 'trainerLeaving', 3);
    await release();

    const [disturbed, undisturbed] = await Promise.all([run.ended, baseline]);
    assert.deepEqual([disturbed.status, undisturbed.status], [0, 0], disturbed.said);
    const events = eventsOf(disturbed.stdout);
    const asked = events.filter(({ kind }) => kind === 'trainerLeaving').map(({ pid }) => pid);
    assert.equal(asked.length, 3);
    const lost = events.filter(({ kind }) => kind === 'trainerLost');
    assert.deepEqual(lost, [], 'a trainer that leaves on request is not reported as lost');
    assert.equal(await digestIn('disturbed'), await digestIn('baseline'));
  });

  /**
   * Asks one trainer to leave, and counts its steps until it exits. First waits until both trainers are training,
   * because the only active trainer must stay until the other is ready.
   */
  async function stepsAfterAskedToLeave(run: ThawProcess): Promise<number> {
    const log = stepLog(resultFiles(path.join(folder, 'disturbed')).logs);
    const [leaving = 0] = await bothTraining(run);
    const askedAt = Date.now();
    process.kill(leaving, 'SIGTERM');
    await until(run, async () => !(await trainersOf(run)).includes(leaving));
    await log.read();
    return log.lines.filter(({ pid, at }) => pid === leaving && at > askedAt).length;
  }

  /** Waits until two running trainers have each trained a step, and returns their pids. */
  function bothTraining(run: ThawProcess): Promise<number[]> {
    const log = stepLog(resultFiles(path.join(folder, 'disturbed')).logs);
    return until(run, async () => {
      await log.read();
      const training = (await trainersOf(run)).filter((one) => log.lines.some(({ pid }) => pid === one));
      return training.length === 2 ? training : undefined;
    });
  }

  const thaw = (...args: string[]): Promise<Ended> => runThaw(args, { cwd: folder });

  async function digestIn(out: string): Promise<string> {
    return (await reportIn(folder, out)).weightsDigest;
  }
});

/** Waits for the nth event of a kind. */
async function waitForEvent(run: ThawProcess, kind: string, nth: number): Promise<void> {
  await until(run, () => eventsOf(run.stdout()).filter((event) => event.kind === kind).length >= nth || undefined);
}

async function trainersOf(run: ThawProcess): Promise<number[]> {
  return (await run.family()).filter(({ role }) => role === 'trainer').map(({ pid }) => pid);
}
