// The wall time of the main job's LoRA step and frozen pass on this machine's GPU. Both sides queue micro-batches of four
// clips that are already on the GPU, and wait only for the last one. Neither side includes the optimizer. Only Thaw's frozen
// pass includes the copies to and from the GPU.

import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { listGpus } from '../../packages/setup/gpus.mjs';
import { largeVideoWorkload } from '../../test/gpu/full-size.ts';
import { writeWorkload } from '../../test/gpu/workloads.ts';
import { peftPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, UsageError } from '../harness/benchmark.ts';
import { chosenPython, lastJsonLine, runScript } from '../harness/peer.ts';
import { saveResult } from '../harness/result-file.ts';

/** All times are milliseconds per clip, as medians. */
export interface GpuTimes {
  readonly frozen: number;
  readonly step: number;
  /** The CPU time of all threads during the steps. */
  readonly stepCpu: number;
  /** The libraries that computed the step. */
  readonly libraries: string;
}

export interface GpuStepResult extends GpuTimes {
  readonly gpu: string;
  readonly driver: string;
  readonly method: string;
}

const methods = { fusedAttention: 'thaw', bfloat16: 'thaw', off: 'thaw', eager: 'torch', compiled: 'torch' } as const;

export function benchGpuStep(options: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  const [gpu] = listGpus(process.env);
  if (!gpu) throw new UsageError('nvidia-smi lists no GPU');
  return inFolder(async (folder) => {
    await writeWorkload(folder, largeVideoWorkload());
    for (const [method, side] of namedCases(methods, options.methods)) {
      const times =
        side === 'thaw'
          ? await measureThaw(folder, method)
          : await runScript<GpuTimes>(await chosenPython(options.python, peftPython), 'compile/gpu_step.py', [method]);
      const result: GpuStepResult = { gpu: gpu.name, driver: gpu.driver, method, ...times };
      print(JSON.stringify(result));
      await saveResult('gpu-step', result, ['gpu', 'method']);
    }
    return [];
  });
}

async function measureThaw(folder: string, mode: string): Promise<GpuTimes> {
  const args = ['--import', 'tsx', path.join(import.meta.dirname, './gpu-step-member.ts'), folder, mode];
  return lastJsonLine((await promisify(execFile)(process.execPath, args)).stdout);
}
