// The time of a training step and of the frozen pass on an A100 at its roofline, op by op and compiled. Nothing runs on a
// GPU: the null driver charges each kernel the longer of its FLOPs at the peak rate and its bytes at the memory's bandwidth.
// roofline.py applies the same model to PyTorch.

import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { referenceGpu } from '@thaw/schedule/cost-constants.ts';
import { fullSizeWorkloads, largeVideoWorkload, withModel } from '../../test/gpu/full-size.ts';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { type Workload, writeWorkload } from '../../test/gpu/workloads.ts';
import { peftPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { lastJsonLine, requirePython, runPeer } from '../harness/peer.ts';
import { saveResult } from '../harness/result-file.ts';

export interface Work {
  /** Per sample, like `flops`. */
  readonly milliseconds: number;
  /** Without recomputation. */
  readonly flops: number;
  /** Per batch. */
  readonly kernels: number;
  /** The estimate of `thaw plan`, which includes the host's overhead. */
  readonly plannedMilliseconds?: number;
}

export interface RooflineResult {
  readonly model: string;
  readonly method: CompileMode | 'torch';
  readonly frozen: Work;
  readonly step: Work;
  /** The step's share of the peak rate in 16 bits. */
  readonly mfu: number;
}

const images = fullSizeWorkloads['ResNet-50, all layers, frozen statistics'];
const cases: Readonly<Record<string, readonly [title: string, Workload]>> = {
  vjepa2: ['V-JEPA 2, LoRA', largeVideoWorkload()],
  xclip: ['X-CLIP, LoRA', withModel(largeVideoWorkload(), 'microsoft/xclip-base-patch32')],
  vit: ['ViT-B, all layers', withModel(images, 'google/vit-base-patch16-224')],
  resnet50: ['ResNet-50, all layers', images],
  distilbert: ['DistilBERT, all layers', fullSizeWorkloads['DistilBERT, all layers']],
  smollm2: ['SmolLM2-135M, LoRA', fullSizeWorkloads['SmolLM2-135M, adapters']],
};

type Measured = Pick<RooflineResult, 'frozen' | 'step'>;

export function benchRoofline({ networks, methods }: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  return inFolder(async (folder) => {
    for (const [name, [model, workload]] of namedCases(cases, networks)) {
      const cwd = path.join(folder, name);
      await mkdir(cwd);
      await writeWorkload(cwd, workload);
      const others = name === 'vjepa2' ? (['float32', 'bfloat16', 'torch'] as const) : [];
      const all = ['off', name === 'resnet50' ? 'bfloat16' : 'fusedAttention', ...others] as const;
      for (const method of all.filter((one) => methods?.includes(one) ?? true)) {
        const measured = await (method === 'torch' ? measureTorch(cwd) : measureThaw(cwd, method));
        const mfu = (1000 * measured.step.flops) / measured.step.milliseconds / referenceGpu.matmulFlops.bfloat16;
        const result: RooflineResult = { model, method, ...measured, mfu };
        print(JSON.stringify(result));
        await saveResult('roofline', result, ['model', 'method']);
      }
    }
    return [];
  });
}

async function measureThaw(cwd: string, mode: CompileMode): Promise<Measured> {
  const timing = { NULL_GPU_TIMING: '1', NULL_GPU_LAUNCH_US: '0', NULL_GPU_KERNEL_US: '0' };
  const gpu = await nullGpu(cwd, { ...timing, NULL_GPU_MULTIPROCESSORS: '65535', NODE_OPTIONS: '' });
  const args = ['--import', 'tsx', path.join(import.meta.dirname, './roofline-member.ts'), cwd, mode];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...gpu.env } });
  return lastJsonLine(stdout);
}

async function measureTorch(cwd: string): Promise<Measured> {
  return runPeer(await requirePython(peftPython()), 'compile/roofline.py', cwd, referenceGpu);
}
