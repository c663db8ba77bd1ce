// Jobs with defaults 1 to 5 resolve as in release 0.5.0, which recorded the golden file; it must never be recorded again.
// Every eleventh job runs, or with CORPUS=all each one.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { it } from 'node:test';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { corpusJobs, corpusWorkloads, openCorpus, outcomeOf } from '../support/job-corpus.ts';

const released = JSON.parse(await readFile(new URL('released-digests.golden.json', import.meta.url), 'utf8'));
const stride = process.env.CORPUS === 'all' ? 1 : 11;

for (const [name, workload] of Object.entries(corpusWorkloads)) {
  it(`jobs of ${name} keep their released digests`, { timeout: 600_000 }, async (context) => {
    const prepare = await openCorpus(await temporaryFolder(context), workload);
    const digests: string[] = released[name].split(' ');
    for (const [index, job] of corpusJobs(name, [1, 2, 3, 4, 5]).entries())
      if (index % stride === 0) assert.equal(await outcomeOf(prepare(job)), digests[index], JSON.stringify(job));
  });
}
