// Trainers join a job whose state is too large for one message. The state is sent in several parts.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { transferPartBytes } from '@thaw/plan/plan-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { slowSteps } from '../support/pacing.ts';
import { stepLog } from '../support/step-log.ts';
import { eventsOf, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';

/** A million weights with two optimizer slots each: 12 MB. */
const dense = { dense: { units: 1000, activation: 'relu' } };

const folder = await temporaryFolder({ after });

describe('a run with 12 MB of weights and optimizer state', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    await writeTinyJob(folder, {
      images: { perClass: 100 },
      changes: {
        spec: {
          model: { head: [{ globalAveragePooling: {} }, dense, dense] },
          data: { shards: 3 },
          trainers: { max: 3 },
          train: {
            microBatch: 2,
            optimizer: { adam: { learningRate: 1e-4 } },
            gradientClip: { norm: 1 },
            schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] },
          },
        },
      },
    });
  });

  it('ends with bitwise identical weights if trainers are added during training', async (test) => {
    const { env, release } = await slowSteps(folder, { from: 3, milliseconds: 2000 });
    const run = await startThaw(['run', 'job.yaml', '--out', 'scaled', '--json'], { cwd: folder, env });
    const log = stepLog(resultFiles(path.join(folder, 'scaled')).logs);
    await until(run, async () => {
      await log.read();
      return log.newest > 2;
    });
    await runThaw(['scale', 'scaled', '3'], { cwd: folder });
    await until(run, async () => {
      await log.read();
      return new Set(log.lines.map(({ trainer }) => trainer)).size === 3;
    });
    await release();
    const scaled = await run.ended;
    assert.equal(scaled.status, 0, scaled.said);
    await log.read();
    const joined = log.lines.filter(({ trainer }) => trainer !== 'trainer-0');
    test.diagnostic(`joined at step ${Math.min(...joined.map(({ step }) => step))} of ${log.newest}`);
    assert.ok(joined.length > 6, `the new trainers ran ${joined.length} steps`);
    const stored = eventsOf(scaled.stdout).find(({ kind }) => kind === 'stateStored');
    assert.ok(Number(stored?.bytes) > transferPartBytes, `a state of ${stored?.bytes} bytes is sent in one part`);
    await thawOutput(['run', 'job.yaml', '--trainers', '1', '--out', 'baseline', '--fresh'], {
      cwd: folder,
    });
    assert.equal(await digestIn('scaled'), await digestIn('baseline'));
    assert.equal(existsSync(resultFiles(path.join(folder, 'baseline')).blobs), false, 'no training states remain');
  });

  async function digestIn(out: string): Promise<string> {
    return (await reportIn(folder, out)).weightsDigest;
  }
});
