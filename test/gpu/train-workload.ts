// Trains a workload under the null driver, and asserts that the whole job ran on the GPU.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { type Ended, eventsOf, runThaw } from '../support/thaw-process.ts';
import { type NullGpu, nullGpu, type Observed } from './null-gpu.ts';
import { type Workload, writeWorkload } from './workloads.ts';

/** A folder with `job.yaml` on a machine with simulated GPUs. It serves as the options of runThaw(). */
export interface GpuJob extends NullGpu {
  readonly cwd: string;
  readonly out: string;
}

export const runArgs = ['run', 'job.yaml', '--out', 'out', '--json'];

export async function aGpuJob(context: TestContext, workload: Workload, settings?: NodeJS.ProcessEnv): Promise<GpuJob> {
  const cwd = await temporaryFolder(context);
  await writeWorkload(cwd, workload);
  return { cwd, out: path.join(cwd, 'out'), ...(await nullGpu(cwd, settings)) };
}

export async function trainOnGpu(job: GpuJob, ...args: readonly string[]) {
  return assertRanOnGpu(job, await runThaw([...runArgs, ...args], job));
}

/** Returns what the driver observed, and `gpu` of the engine class. */
export async function assertRanOnGpu(
  job: GpuJob,
  { status, said, stdout }: Ended,
): Promise<Observed & { readonly gpu: string }> {
  assert.equal(status, 0, said);
  const observed = await job.observed();
  assert.deepEqual(observed.problems, []);
  assert.ok(observed.counters.launch, 'no kernel was launched');
  // If ptxas fails, TensorFlow only warns and passes the kernel to the driver, and the null driver accepts anything.
  assert.doesNotMatch(await trainerLog(job), /Falling back to compilation by driver/);
  const ready = eventsOf(stdout).find(({ kind }) => kind === 'trainerReady');
  const { gpu } = (ready ?? assert.fail('no trainer was ready')).engineClass as { readonly gpu: string };
  assert.match(gpu, /^Null GPU,/);
  return { ...observed, gpu };
}

/** TensorFlow's log in the first trainer. */
export function trainerLog({ out }: GpuJob): Promise<string> {
  return readFile(path.join(resultFiles(out).logs, 'trainer-0.stderr.log'), 'utf8');
}

/** The settings that peakBytes() needs. */
export const logsPeaks = { TF_CPP_MIN_LOG_LEVEL: '0', TF_CPP_VMODULE: 'bfc_allocator=2' };

/** The peak of TensorFlow's GPU allocator in the first trainer. */
export async function peakBytes(job: GpuJob): Promise<number> {
  const peaks = (await trainerLog(job)).matchAll(/New Peak memory usage of (\d+) bytes for GPU_0_bfc/g);
  return Number([...peaks].at(-1)?.[1]);
}
