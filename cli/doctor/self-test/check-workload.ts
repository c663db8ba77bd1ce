// The checks of the GPU self-test for one workload: five runs, compared in pairs.

import { compareDigests, compareResults, compareSpeed, tolerances, type Verdict } from './compare-runs.ts';
import type { Run, RunSettings, Trained } from './run-job.ts';

export interface WorkloadCheck extends Verdict {
  readonly name: string;
  /** The two runs that were compared, with their logs if the check failed. */
  readonly runs: readonly object[];
}

/** Yields each check as soon as its runs have ended. A failed run fails only the checks that need it. */
export async function* checkWorkload(
  gpuIds: readonly string[],
  run: (settings: RunSettings) => Promise<Run>,
): AsyncGenerator<WorkloadCheck> {
  const cpu = await run({ gpuIds: [] });
  const float32 = await run({ gpuIds, products: 'float32' });
  yield check('float32 vs CPU', float32, cpu, (...runs) => compareResults(...runs, tolerances.float32));
  const gpu = await run({ gpuIds });
  yield check('default (TF32) vs CPU', gpu, cpu, (...runs) => compareResults(...runs, tolerances.tf32));
  yield check('repeated run', await run({ gpuIds }), gpu, compareDigests);
  const devices = gpuIds[0] === gpuIds[1] ? 'one GPU' : 'two GPUs';
  yield check(`two trainers, ${devices}`, await run({ gpuIds, trainers: 2 }), gpu, compareDigests);
  yield check('step time', gpu, cpu, compareSpeed);
}

type Compare = (run: Trained, reference: Trained) => Verdict;

function check(name: string, run: Run, reference: Run, compare: Compare): WorkloadCheck {
  const verdict = verdictOf(run, reference, compare);
  const reported = (one: Run): object => ({ ...one, updates: undefined, logs: verdict.ok ? undefined : one.logs });
  return { name, ...verdict, runs: [run, reference].map(reported) };
}

function verdictOf(run: Run, reference: Run, compare: Compare): Verdict {
  if ('error' in run) return { ok: false, found: run.error };
  if ('error' in reference) return { ok: false, found: `the reference run failed: ${reference.error}` };
  return compare(run, reference);
}
