import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { writeJobMarker } from '@thaw/coordinator/output/output-folder.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { runOfJob } from './run-of-job.ts';

interface Told {
  readonly what: string;
  /** Folders with runs, the oldest first; those in progress are marked with `*`, those of another job with `!`. */
  readonly runs: readonly string[];
  readonly chosen: string;
}

const told: readonly Told[] = [
  { what: 'the second run while it is under way', runs: ['films', 'films-2*', 'films-3'], chosen: 'films-2' },
  { what: 'the newest where none is under way', runs: ['films', 'films-2'], chosen: 'films-2' },
  { what: 'the folder that the job names where several are under way', runs: ['films*', 'films-2*'], chosen: 'films' },
  { what: 'no run of another job', runs: ['films', 'pets*!'], chosen: 'films' },
  { what: 'a run of any name in the folder that the job names', runs: ['films-2', 'films*!'], chosen: 'films' },
  { what: 'the folder that the job names where there is no run', runs: [], chosen: 'films' },
];

for (const { what, runs, chosen } of told) {
  it(`takes ${what}`, async (context) => {
    const folder = await temporaryFolder(context);
    for (const run of runs) {
      const out = path.join(folder, run.replaceAll(/\W+$/g, ''));
      const isUnderWay = run.includes('*');
      const name = run.includes('!') ? 'pets' : 'films';
      const state = isUnderWay ? 'Running' : 'Succeeded';
      await writeJobMarker(out, { uid: run, name, jobDigest: 'sha256:0', pid: isUnderWay ? process.pid : null, state });
      await writeFile(resultFiles(out).givenJob, '{}');
      // Files that are made in one tick of the file system's clock have the same age.
      await delay(20);
    }
    assert.equal(await runOfJob(path.join(folder, 'films'), 'films'), path.join(folder, chosen));
  });
}
