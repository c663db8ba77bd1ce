// The CPU time of the default LoRA step of V-JEPA 2 on one core, against transformers with PEFT. PEFT computes a
// batch of 16 clips at once. Thaw computes it in its default micro-batches. Neither side includes decoding or the optimizer.

import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { cpuCall } from '@thaw/plan/call-size.ts';
import { largeVideoWorkload } from '../../test/gpu/full-size.ts';
import { writeWorkload } from '../../test/gpu/workloads.ts';
import { peftPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { chosenPython, lastJsonLine, runScript } from '../harness/peer.ts';

interface Size {
  readonly blocks: number;
  readonly pixels: number;
}

/** `bfloat16` is Thaw's default and PyTorch's autocast. It is absent if the CPU has no instructions for it. */
interface Times {
  readonly float32: number;
  readonly bfloat16?: number;
}

/** All times are milliseconds per clip, as medians. */
export interface CpuStepResult extends Size {
  readonly thaw: Times;
  readonly peft: Times;
}

const sizes: readonly Size[] = [
  { blocks: 12, pixels: 32 },
  { blocks: 6, pixels: 64 },
  { blocks: 3, pixels: 112 },
];

export async function benchCpuStep(options: BenchmarkOptions, print: Print): Promise<CpuStepResult[]> {
  const python = await chosenPython(options.python, peftPython);
  const results: CpuStepResult[] = [];
  for (const size of sizes) {
    const peft = await runScript<Times>(python, 'compile/cpu_step.py', [`${size.blocks}`, `${size.pixels}`]);
    const float32 = await measureThaw(size, { matmulPrecision: 'float32' });
    const thaw = { float32, ...(peft.bfloat16 && { bfloat16: await measureThaw(size, {}) }) };
    results.push({ ...size, thaw, peft });
    print(JSON.stringify(results.at(-1)));
  }
  return results;
}

function measureThaw({ blocks, pixels }: Size, trainers: object): Promise<number> {
  const model = { cut: `block_${blocks - 1}_add2`, input: { size: pixels, frames: 8, segments: 1 }, head: undefined };
  const workload = largeVideoWorkload({ ...model, pooling: 'mean' });
  const train = { ...workload.train, microBatch: Math.max(2, cpuCall.tokens / (4 * (pixels / 16) ** 2)) };
  return inFolder(async (folder) => {
    await writeWorkload(folder, { ...workload, train, trainers: { gpus: 0, ...trainers } });
    const args = ['--import', 'tsx', path.join(import.meta.dirname, './cpu-step-member.ts'), folder];
    return lastJsonLine((await promisify(execFile)(process.execPath, args)).stdout);
  });
}
