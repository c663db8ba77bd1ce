import assert from 'node:assert/strict';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { newestRunFolder, nextRunFolder } from './run.ts';

const now = Date.UTC(2030, 0, 31, 2);

/** Runs of a recurring job, each with its process; null for one that is over. */
async function withRuns(context: TestContext, runs: Readonly<Record<string, number | null>>) {
  const cwd = await temporaryFolder(context);
  const prepared = aPreparedJob({ stages: [aStage()] });
  const repeating = { ...prepared, job: { ...prepared.job, repeat: {} as never } };
  for (const [name, pid] of Object.entries(runs)) {
    const out = path.join(cwd, name);
    await writeJobMarker(out, { uid: name, name, jobDigest: 'sha256:0', pid, state: pid ? 'Running' : 'Succeeded' });
    await writeSavedJob(out, { jobText: '', fileName: 'job.yaml', baseDir: '/' }, repeating);
  }
  return { world: capturedWorld({ cwd, cacheDirectory: cwd }), link: path.join(cwd, 'films') };
}

it('the first run folder of a recurring job is named after its start time', async (context) => {
  const { world, link } = await withRuns(context, {});
  assert.deepEqual(
    [await nextRunFolder(world, link, now), await newestRunFolder(link)],
    [`${link}-300131-020000`, link],
  );
});

it('a new run folder gets a later timestamp in its name if that name is already taken', async (context) => {
  const { world, link } = await withRuns(context, { 'films-300131-020000': null, 'films-300131-020001': null });
  assert.equal(await nextRunFolder(world, link, now), `${link}-300131-020002`);
  assert.equal(await newestRunFolder(link), `${link}-300131-020001`);
});

for (const run of ['films', 'films-300130-020000']) {
  it(`a recurring job starts no new run while ${run} is in progress`, async (context) => {
    const { world, link } = await withRuns(context, { [run]: process.pid });
    await assert.rejects(nextRunFolder(world, link, now), {
      code: 'OutputConflict',
      message: new RegExp(`^${run} .*process ${process.pid}.*\`thaw cancel ${run}\`$`),
    });
  });
}
