// `thaw join`: an external trainer joins a run for a while, then another one joins until the run finishes. Each command
// has its own cache folder, as on separate machines.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readRunAddress } from '@thaw/results/output-folder/run-address.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { slowSteps } from '../support/pacing.ts';
import { eventsOf, runThaw, startThaw, type ThawProcess, until } from '../support/thaw-process.ts';
import { writeChaosJob } from './chaos/chaos-job.ts';

const folder = await temporaryFolder({ after });

describe('a run that extra trainers enter with `thaw join`', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    await writeChaosJob(folder, { epochs: 8 });
  });

  it('ends with weights bitwise identical to those of a single-trainer run', async () => {
    const baseline = runThaw(['run', 'job.yaml', '--trainers', '1', '--out', 'baseline'], { cwd: folder });
    const { env, release } = await slowSteps(folder);
    const run = await startThaw(['run', 'job.yaml', '--trainers', '1', '--out', 'joined', '--json'], {
      cwd: folder,
      env,
    });
    const address = await until(run, async () => (await readRunAddress(path.join(folder, 'joined')))?.address);
    await writeFile(path.join(folder, 'wrong'), 'x'.repeat(64));
    const refused = await runThaw(['join', address, '--token', 'wrong'], { cwd: folder });
    assert.deepEqual([refused.status, /AccessDenied/.test(refused.stderr)], [1, true], refused.stderr);

    const join = ['join', address, '--token', 'joined/.thaw/token'];
    // Waits for training to start, because an earlier joiner would take part from the beginning.
    await trainTogether(run, 1);
    const first = await startThaw(join, { cwd: folder });
    await trainTogether(run, 2);
    first.kill('SIGINT');
    const left = await first.ended;
    assert.deepEqual([left.status, left.stderr], [0, '']);
    const [joins, leaves] = left.stdout.trimEnd().split('\n');
    assert.match(joins ?? '', /^\S+ is joining chaos at /);
    assert.match(leaves ?? '', /^\S+ has left; chaos continues/);
    await trainTogether(run, 1);

    // Simulates a machine without the dataset.
    const second = await startThaw(join, { cwd: folder, env: { THAW_DATA: path.join(folder, 'not-here') } });
    await trainTogether(run, 2);
    await release();
    const [joined, undisturbed, stayed] = await Promise.all([run.ended, baseline, second.ended]);
    assert.deepEqual([joined.status, undisturbed.status, stayed.status], [0, 0, 0], joined.said + stayed.said);
    assert.equal(await digestIn('joined'), await digestIn('baseline'));
    const late = await runThaw(join, { cwd: folder });
    assert.match(late.stderr, /^error \[NotRunning\] .*: no coordinator responds/);
  });

  async function digestIn(out: string): Promise<string> {
    return (await reportIn(folder, out)).weightsDigest;
  }
});

/** Waits until the latest generation has this many trainers. */
async function trainTogether(run: ThawProcess, trainers: number): Promise<void> {
  await until(run, () => {
    const newest = eventsOf(run.stdout()).findLast(({ kind }) => kind === 'generationStarted');
    return (newest?.trainers as readonly string[] | undefined)?.length === trainers || undefined;
  });
}
