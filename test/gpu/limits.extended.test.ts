// What TensorFlow would do differently on a real machine: its choice of compiler, its dependence on free memory, and its
// 32-bit offsets.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { runThaw } from '../support/thaw-process.ts';
import { aGpuJob, logsPeaks, peakBytes, trainerLog, trainOnGpu } from './train-workload.ts';
import { longContextWorkload, taskWorkload } from './workloads.ts';

it('GPU training ignores a CUDA compiler (ptxas) that the user has on PATH', async (context) => {
  const stages = [{ name: 'all', trainable: ['**'], steps: 2 }];
  const logging = { TF_CPP_MIN_LOG_LEVEL: '0', TF_CPP_VMODULE: 'meta_optimizer=1' };
  const job = await aGpuJob(context, { ...taskWorkload('imageClassification'), stages }, logging);
  const [toolkit, started] = [path.join(job.cwd, 'toolkit'), path.join(job.cwd, 'started')];
  await mkdir(toolkit);
  const decoy = `#!/bin/sh\necho "$0 $*" >> '${started}'\necho 'Cuda compilation tools, release 12.4, V12.4.131'\n`;
  await writeFile(path.join(toolkit, 'ptxas'), decoy, { mode: 0o755 });
  await trainOnGpu({ ...job, env: { ...job.env, PATH: `${toolkit}${path.delimiter}${job.env.PATH}` } });
  assert.ok(!existsSync(started), 'the decoy was started');
  const log = await trainerLog(job);
  assert.match(log, /arithmetic_optimizer/);
  assert.doesNotMatch(log, /memory_optimizer/);
});

it('a model with 4,096 tokens of context and a 262,144-token vocabulary trains within planned GPU memory', async (context) => {
  const job = await aGpuJob(context, longContextWorkload, logsPeaks);
  const plan = JSON.parse((await runThaw(['plan', 'job.yaml', '--json'], job)).stdout);
  await trainOnGpu(job);
  assert.ok((await peakBytes(job)) < plan.stages[0].gpuMemoryBytes);
  const larger = await runThaw(['plan', 'job.yaml', '--set', 'train.microBatch=8'], job);
  assert.equal(larger.status, 1);
  assert.match(larger.said.replace(/\s+/g, ' '), /job\.yaml:.*found 2,147,483,648 elements in .*Lower microBatch to 7/);
});
