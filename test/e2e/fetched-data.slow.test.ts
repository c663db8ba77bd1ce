// Trainers without the dataset, as on separate machines, fetch samples from the coordinator. The weights match a run
// with local data, even if the coordinator is killed during training.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../support/determinism.ts';
import { oneOf } from '../support/endless-run.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { holdAfterStep } from '../support/pacing.ts';
import { eventsOf, runThaw, startThaw, until } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });

describe('trainers without a local copy of the dataset', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    const data = { augment: [{ flip: { axis: 'horizontal' } }], views: 2, maxBadSamples: 0.2 };
    await writeTinyJob(folder, { changes: { spec: { data } } });
    // Corrupts three images. A sample's id determines its split.
    for (const name of ['007', '019', '031'])
      await writeFile(path.join(folder, 'images', 'square', `${name}.png`), 'bad');
  });

  it('produce the same weights as a local run, even across a coordinator restart', async () => {
    const local = runThaw(['run', 'job.yaml', '--out', 'local'], { cwd: folder });
    const run = ['run', 'job.yaml', '--trainers', '2', '--out', 'remote', '--json'];
    const { env, release } = await holdAfterStep(folder, 1);
    const remote = await startThaw(run, { cwd: folder, env: { ...env, THAW_DATA: path.join(folder, 'not-here') } });
    await until(remote, () => eventsOf(remote.stdout()).find(({ kind }) => kind === 'generationStarted'));
    process.kill(await oneOf(remote, 'coordinator'), 'SIGKILL');
    await release();
    const [here, there] = await Promise.all([local, remote.ended]);
    assert.deepEqual([here.status, there.status], [0, 0], here.said + there.said);
    assert.ok(eventsOf(there.stdout).some(({ kind }) => kind === 'coordinatorReplaced'));
    const [one, other] = await Promise.all([reportIn(folder, 'local'), reportIn(folder, 'remote')]);
    assert.equal(other.weightsDigest, one.weightsDigest);
    assert.ok(one.badSamples.counts.train > 0, 'there is a bad sample to count');
    assert.deepEqual(other.badSamples.counts, one.badSamples.counts);
    assert.deepEqual(reasons(other), reasons(one));
    for (const trainer of ['trainer-0', 'trainer-1']) {
      const log = await readFile(path.join(resultFiles(path.join(folder, 'remote')).logs, `${trainer}.jsonl`), 'utf8');
      assert.match(log, /"sets":\["train","validation","test"\],"msg":"samples that are not on this machine come from/);
    }
  });
});

/** Sorted, because the report lists bad samples in the order in which trainers found them. */
function reasons({ badSamples }: Report): string[] {
  return badSamples.listed.map(({ id, reason }) => `${id}: ${reason}`).sort();
}
