// Jobs resolve as in the releases that recorded the golden files, which must never be recorded again: 0.5.0 for defaults 1
// to 5, and 0.6.0 for defaults 6. Every eleventh job runs, and the last release's with LoRA; with CORPUS=all, each one.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { it } from 'node:test';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { corpusJobs, corpusWorkloads, openCorpus, outcomeOf } from '../support/job-corpus.ts';

const recorded = async (file: string) => JSON.parse(await readFile(new URL(file, import.meta.url), 'utf8'));
const releases = [await recorded('released-digests.golden.json'), await recorded('released-digests-6.golden.json')];
const stride = process.env.CORPUS === 'all' ? 1 : 11;

for (const [name, workload] of Object.entries(corpusWorkloads)) {
  it(`jobs of ${name} keep their released digests`, { timeout: 600_000 }, async (context) => {
    const prepare = await openCorpus(await temporaryFolder(context), workload);
    const digests: string[] = releases.flatMap((released) => released[name].split(' '));
    for (const [index, job] of corpusJobs(name, [1, 2, 3, 4, 5, 6]).entries()) {
      const isLatestLora = job.defaults === 6 && job.set.includes('train.schedule.preset=lp-lora');
      if (index % stride === 0 || isLatestLora)
        assert.equal(await outcomeOf(prepare(job)), digests[index], JSON.stringify(job));
    }
  });
}
