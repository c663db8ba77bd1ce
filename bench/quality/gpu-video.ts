// Video jobs with the whole V-JEPA 2 on one GPU, on GRID's words. Each result is saved when it is measured.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { reportIn } from '../../test/support/determinism.ts';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { runCommand, testMetric } from '../harness/thaw-run.ts';
import { cachedDataset, datasetNamed, fetchDataset } from './datasets.ts';

export interface GpuVideoResult {
  readonly method: string;
  readonly gpu: string;
  readonly compileMode: string;
  /** The last layer of the backbone, as the head search has chosen it. */
  readonly cut: string;
  /** Validation accuracies of the LoRA stage's initial model and of its best epoch. */
  readonly validation: { readonly start: number; readonly best: number };
  readonly test: number;
  readonly restarts: number;
  readonly weightsDigest: string;
}

interface Case {
  readonly title: string;
  readonly set: readonly string[];
  /** They share the GPU. */
  readonly trainers?: number;
}

const large = ['model.input.size=224', 'trainers.compile=true'];

export const gpuVideoCases: Readonly<Record<string, Case>> = {
  default: { title: 'default, 112 px', set: [] },
  'local-steps': {
    title: '112 px, 64 local steps',
    set: ['data.shards=4', 'train.microBatch=4', 'train.localSteps=64'],
  },
  large: { title: '224 px, compiled', set: large },
  'large-shared': { title: '224 px, compiled, two trainers', set: large, trainers: 2 },
};

export async function benchGpuVideo(options: BenchmarkOptions, print: Print): Promise<GpuVideoResult[]> {
  const grid = datasetNamed('grid');
  const folder = cachedDataset(grid) ?? (await fetchDataset(grid, await requirePython(videoPython())));
  const job = {
    task: 'videoClassification',
    model: 'hf:facebook/vjepa2-vitl-fpc64-256',
    data: path.join(folder, grid.data),
    trainers: { gpus: 1 },
  };
  await inFolder(async (cwd) => {
    await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
    for (const [method, { set, trainers = 1 }] of namedCases(gpuVideoCases, options.methods)) {
      const args = ['--trainers', `${trainers}`, '--out', method, ...set.flatMap((field) => ['--set', field])];
      const env = { CUDA_VISIBLE_DEVICES: Array(trainers).fill(0).join(',') };
      await runCommand(['run', 'job.yaml', '--overwrite', ...args], { cwd, env, isolated: true });
      const report = await reportIn(cwd, method);
      const { start, best, restarts = [] } = report.stages[1] ?? {};
      const result = {
        method,
        gpu: report.engineClass.gpu,
        compileMode: report.compilation?.mode ?? 'off',
        cut: String(report.head?.cut),
        validation: { start: Number(start?.accuracy), best: Number(best?.value) },
        test: testMetric(report, 'accuracy'),
        restarts: restarts.length,
        weightsDigest: report.weightsDigest,
      };
      print(JSON.stringify(result));
      await saveResult<GpuVideoResult>('gpu-video', result, ['method']);
    }
  }, options.folder);
  return readResults('gpu-video');
}
