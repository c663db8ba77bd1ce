// Simulates faulty memory by flipping one bit in a trainer's weights. The digest comparison detects it at the next
// checkpoint or epoch end. The job then stops, identifies the trainer, and saves no state from after the flip.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type Digest, fileNameOf } from '@thaw/common/data/digest.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../../support/needed-parts.ts';
import { eventsOf, runThaw } from '../../support/thaw-process.ts';
import { writeChaosJob } from './chaos-job.ts';

const flippedAfter = 20;

const folder = await temporaryFolder({ after });

describe('a trainer whose training state has a flipped bit', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    await writeChaosJob(folder, { epochs: 12 });
  });

  it('is detected, and the job stops without saving the corrupt state', async () => {
    const env = { THAW_TEST_FLIP_BIT: `trainer-1@${flippedAfter}` };
    const { status, stdout } = await runThaw(['run', 'job.yaml', '--trainers', '3', '--json'], { cwd: folder, env });
    const events = eventsOf(stdout);
    const failed = events.find(({ kind }) => kind === 'jobFailed');
    assert.deepEqual([status, failed?.code], [1, 'StateDiverged']);
    assert.match(String(failed?.message), /trainer-1 differs from the others: trainer-1: /);
    const stored = events.filter(({ kind }) => kind === 'snapshotStored').map(({ step }) => Number(step));
    assert.ok(stored.length > 0 && Math.max(...stored) < flippedAfter, `checkpoints after steps ${stored}`);
    const { blobs, report } = resultFiles(path.join(folder, 'out'));
    const digests = String(failed?.message).match(/sha256:[0-9a-f]{64}/g) ?? [];
    for (const digest of digests) assert.ok(!existsSync(path.join(blobs, fileNameOf(digest as Digest))), digest);
    assert.ok(!existsSync(report));
  });
});
