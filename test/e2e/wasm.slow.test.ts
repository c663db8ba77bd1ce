// A complete job on the WebAssembly engine, the fallback without TensorFlow. The job prints a warning, and its weights
// are also bitwise identical for any number of trainers.

import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutNatsServer } from '../support/needed-parts.ts';
import { runThaw } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });

describe('a job on the WebAssembly engine', { skip: skipWithoutNatsServer() }, () => {
  let first: Report | null = null;

  before(async () => {
    await writeTinyJob(folder, { changes: { spec: { trainers: { engine: 'wasm' } } } });
  });

  for (const trainers of [1, 3]) {
    it(`gives bitwise reproducible weights and a slow-engine warning with ${trainers} trainers`, async () => {
      const out = path.join(folder, `out-${trainers}`);
      const { status, stderr, said } = await runThaw(['run', 'job.yaml', '--trainers', `${trainers}`, '--out', out], {
        cwd: folder,
      });
      assert.equal(status, 0, said);
      assert.match(stderr.replace(/\s+/g, ' '), /warning: engine wasm: expect /);
      const report = await reportIn(out);
      first ??= report;
      assert.equal(report.weightsDigest, first.weightsDigest);
      assert.deepEqual(report.test, first.test);
      assert.deepEqual([report.engineClass.engine, report.engineClass.threads], ['wasm', 1]);
      assert.match(report.engineClass.version, /^tfjs-backend-wasm 4\.22\.0, node /);
      assert.match(report.warnings?.[0] ?? '', /^engine wasm: expect /);
    });
  }
});
