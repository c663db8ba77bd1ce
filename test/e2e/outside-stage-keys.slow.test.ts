// Fields outside the stage keys do not affect a stage's weights. A run that changes all of them is compared with a run
// that changes none, and a run that shares the first one's stage cache trains nothing.
// packages/job/every-field.test.ts checks the list of these fields against the schema.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import { aTinyJob, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { eventsOf, thawOutput } from '../support/thaw-process.ts';

const stages = [
  { name: 'head', trainable: ['head/**'], epochs: 2 },
  { name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 1, learningRate: 0.002 },
];

const changes = {
  metadata: { name: 'other', namespace: 'team', labels: { a: 'b' }, annotations: { c: 'd' } },
  spec: {
    model: { source: 'file:elsewhere/model' },
    data: { source: 'file:elsewhere/images', format: 'imageFolder', maxBadSamples: 0.5 },
    train: { schedule: { stages: stages.map((stage) => ({ ...stage, name: `${stage.name}-again` })) } },
    trainers: { replicas: 2, min: 2, max: 8, cache: { memory: '1k', disk: '8Ki' } },
    output: { uri: 'file:other-out', formats: ['safetensors'], calibrate: 'temperature' },
    snapshot: { everySeconds: 0.1 },
  },
};

const folder = await temporaryFolder({ after });

describe('a job that changes only fields that do not affect training', { skip: await skipWithoutEngine() }, () => {
  let first: Run;

  before(async () => {
    await writeTinyJob(folder, { changes: { spec: { train: { schedule: { stages } } } } });
    await writeTinyModel(path.join(folder, 'elsewhere', 'model'));
    await writeImages(path.join(folder, 'elsewhere', 'images'));
    const { spec } = changes;
    await writeFile(path.join(folder, 'changed.yaml'), aTinyJob(changes));
    const last = { ...changes, spec: { ...spec, output: { ...spec.output, weights: 'last' } } };
    await writeFile(path.join(folder, 'last.yaml'), aTinyJob(last));
    await ownCache(path.join(folder, 'cache'));
    first = await finished('job.yaml', path.join(folder, 'cache'));
  });

  interface Run {
    readonly report: Report;
    readonly reused: number;
  }

  async function finished(job: string, cache?: string): Promise<Run> {
    const out = path.join(folder, `out-${job}`);
    const env = cache === undefined ? {} : { THAW_CACHE: cache };
    const stdout = await thawOutput(['run', job, '--out', out, '--json'], { cwd: folder, env });
    const report = await reportIn(out);
    return { report, reused: eventsOf(stdout).filter(({ kind }) => kind === 'stageReused').length };
  }

  it('is bitwise identical to the unchanged job in every epoch', async () => {
    const { report, reused } = await finished('changed.yaml');
    assert.equal(reused, 0);
    assert.equal(report.weightsDigest, first.report.weightsDigest);
    assert.deepEqual(statesOf(report), statesOf(first.report));
    assert.equal(report.trainers.length, 2);
  });

  it('reuses all cached training stages of the original job', async () => {
    const { report, reused } = await finished('last.yaml', path.join(folder, 'cache'));
    assert.equal(reused, stages.length);
    assert.deepEqual(statesOf(report), statesOf(first.report));
  });
});

function statesOf({ stages: trained }: Report): string[] {
  return trained.flatMap(({ history }) => history.map(({ stateDigest }) => stateDigest));
}
