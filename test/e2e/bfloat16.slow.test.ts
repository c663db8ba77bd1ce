// A job with bfloat16 matmuls.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { reportIn, trainedBy } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { thawOutput } from '../support/thaw-process.ts';

const unsupported = !readFileSync('/proc/cpuinfo', 'utf8').includes('_bf16') && 'the CPU has no bfloat16';
const skip = (await skipWithoutEngine()) || unsupported;

test('bfloat16 training is deterministic and reaches a loss close to that of float32', {
  skip,
}, async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder);
  const args = ['--set', 'trainers.products=bfloat16'];
  const known = await trainedBy([1, 3], folder, { args });
  const options = { cwd: folder, env: { THAW_CACHE: await ownCache(path.join(folder, 'cache')) } };
  const run = async (out: string, ...more: string[]) => {
    await thawOutput(['run', 'job.yaml', '--out', out, ...more], options);
    return reportIn(path.join(folder, out));
  };
  const [wide, narrow] = [await run('wide'), await run('narrow', ...args)];
  assert.equal(narrow.weightsDigest, known.weightsDigest);
  assert.notEqual(narrow.weightsDigest, wide.weightsDigest);
  const [one = 0, other = 0] = [wide, narrow].map((report) => report.test?.loss);
  assert.ok(Math.abs(one - other) < 0.05, `losses ${one} and ${other}`);
});
