import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { h100, scriptGpus } from '../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { localTrainers } from './run.ts';

const jobWith = (trainers: object) => parseJobFile(aTinyJob({ spec: { trainers } }), 'job.yaml');

it('a new local run warns about an unused GPU, unless the user explicitly chose the CPU', async (context) => {
  const env = { PATH: await scriptGpus(await temporaryFolder(context), [h100]) };
  assert.match(localTrainers(jobWith({}), {}, env).warning ?? '', /--gpus 1.*NVIDIA H100/);
  assert.deepEqual(localTrainers(jobWith({}), { gpus: 0 }, env), {});
  assert.deepEqual(localTrainers(jobWith({}), { resume: 'out' }, env), {});
  assert.deepEqual(localTrainers(jobWith({ engine: 'wasm' }), {}, env), {});
  assert.deepEqual(localTrainers(jobWith({}), {}, {}), {});
});

it('a local run starts only two trainers if the job file asks for four but the machine has two GPUs', async (context) => {
  const env = { PATH: await scriptGpus(await temporaryFolder(context), [h100, h100]) };
  const job = jobWith({ gpus: 1, replicas: 4 });
  assert.equal(localTrainers(job, {}, env).trainers, 2);
  assert.deepEqual(localTrainers(job, { trainers: 1 }, env), {});
  assert.throws(() => localTrainers(job, { trainers: 3 }, env), {
    code: 'EngineUnavailable',
    message: /^job\.yaml:\d+:\d+: spec\.trainers\.gpus: /,
  });
});
