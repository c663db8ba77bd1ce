// Speedup and numerical error of bfloat16 matmuls on published models: the frozen forward pass on a block of samples,
// and the gradients of the last two blocks for a micro-batch. Measures single-thread CPU time, alternating both
// precisions in one process.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { contextOfJob } from '@thaw/inference/process/measure-times.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { programOptions } from '@thaw/training/stage/job-context.ts';
import { loadJobModel } from '@thaw/training/stage/load-job-model.ts';
import { microBatchOf } from '@thaw/training/stage/micro-batch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { cpuMilliseconds, spreadOf } from '../harness/statistics.ts';
import { type ProductsCase, productsCases, writeProductsJob } from './products-cases.ts';

interface Compared {
  /** Ratio of the median CPU time in bfloat16 to that in float32. */
  readonly ratio: number;
  /** Norm of the difference between the two results, relative to the float32 result. */
  readonly distance: number;
}

export interface ProductsResult {
  readonly network: string;
  readonly frozen: Compared;
  readonly gradients: Compared;
}

export async function benchProducts(options: BenchmarkOptions, print: Print): Promise<ProductsResult[]> {
  const { networks = ['mobilenetV2', 'resnet50', 'distilbert', 'vjepa2'], passes = 5 } = options;
  const results: ProductsResult[] = [];
  for (const one of productsCases.filter(({ network }) => networks.includes(network))) {
    await inFolder(async (folder) => {
      await writeProductsJob(folder, one);
      const [wide, narrow] = [await worksOf(folder, one, 'float32'), await worksOf(folder, one, 'bfloat16')];
      const [frozen, gradients] = [
        compared(wide.frozen, narrow.frozen, passes),
        compared(wide.gradients, narrow.gradients, passes),
      ];
      results.push({ network: one.network, frozen, gradients });
      print(JSON.stringify(results.at(-1)));
      for (const { dispose } of [wide, narrow]) dispose();
    });
  }
  return results;
}

async function worksOf(folder: string, { batch }: ProductsCase, products: string) {
  const jobText = await readFile(path.join(folder, 'job.yaml'), 'utf8');
  const places = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: cacheDirectory(process.env) };
  const prepared = await prepareJob({ jobText, set: [`trainers.matmulPrecision=${products}`], ...places });
  const context = contextOfJob({ ...prepared, manifest: writeManifest(prepared.manifest) });
  const { model, loadBlock } = await loadJobModel(context, { onBad: () => undefined });
  const refs = Array.from(
    { length: blockSizeOf(context.graph) },
    (_, index) => ({ set: 'train', index, view: 0 }) as const,
  );
  const { input } = await loadBlock(refs);
  const microBatch = Math.min(refs.length, batch / 2);
  const trainable = selectTrainable(context.graph, ['head/**', 'last(2)']).tensors.map(({ name }) => name);
  const program = model.stageProgram(programOptions(context, { trainable, microBatch }));
  const features = program.features(input).slice(0, microBatch * program.partition.boundaryFloats);
  const rows = refs.slice(0, microBatch);
  const samples = microBatchOf(context, { refs: rows, present: rows.map(() => true), features, microBatch, epoch: 0 });
  return {
    frozen: () => program.features(input),
    gradients: () => program.gradients(samples).gradient,
    dispose: model.dispose,
  };
}

function compared(wide: () => Float32Array, narrow: () => Float32Array, passes: number): Compared {
  const [known, found] = [wide(), narrow()];
  const squares = (of: (value: number, i: number) => number): number =>
    known.reduce((sum, value, i) => sum + of(value, i) ** 2, 0);
  // Text features include the token IDs, which are large and identical in both precisions.
  const distance = Math.sqrt(
    squares((value, i) => value - (found[i] as number)) / squares((value, i) => (value === found[i] ? 0 : value)),
  );
  const times = Array.from({ length: passes }, () => [wide, narrow].map(cpuMilliseconds));
  const median = (kind: number): number => spreadOf(times.map((pair) => pair[kind] as number)).median;
  return { ratio: median(1) / median(0), distance };
}
