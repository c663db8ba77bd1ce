import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { runOfJob } from './running-job.ts';

interface Told {
  readonly what: string;
  /** Folders with runs, the oldest first; those in progress are marked with `*`, those of another job with `!`. */
  readonly runs: readonly string[];
  readonly chosen: string;
}

const told: readonly Told[] = [
  {
    what: 'the run in progress, even if it is not the newest',
    runs: ['films', 'films-2*', 'films-3'],
    chosen: 'films-2',
  },
  { what: 'the newest run if none is in progress', runs: ['films', 'films-2'], chosen: 'films-2' },
  { what: 'its own output folder if several runs are in progress', runs: ['films*', 'films-2*'], chosen: 'films' },
  { what: "its own finished run, not another job's active run", runs: ['films', 'pets*!'], chosen: 'films' },
  { what: "the run in its output folder, whatever that run's name", runs: ['films-2', 'films*!'], chosen: 'films' },
  { what: 'its own output folder if there is no run', runs: [], chosen: 'films' },
];

for (const { what, runs, chosen } of told) {
  it(`a command that is given a job file instead of a run folder acts on ${what}`, async (context) => {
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
