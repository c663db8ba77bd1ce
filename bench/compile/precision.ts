// How far the compiled bfloat16 step is from float32, beside PyTorch's autocast. Both run V-JEPA 2 with the same adapters
// and head on two real clips, on the CPU, where XLA rounds as on a GPU but has no fused attention.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { PreparedJob, PreparedStage } from '@thaw/plan/prepared-job.ts';
import { fillZeroMatrices } from '@thaw/training/compile-check/try-program.ts';
import { peftPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print, UsageError } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { openStages, prepareFolder } from './prepared-step.ts';

/** Relative errors against the same framework's float32. `gradient` covers all adapters. */
type Errors = Readonly<Record<'loss' | 'gradient' | 'worstTensor', number>>;

export interface PrecisionResult {
  readonly seed: number;
  readonly thaw: Errors;
  readonly torch: Errors;
  /** Thaw's float32 against PyTorch's, which shows that both compute the same step. */
  readonly float32: Errors;
}

const checkpoint = 'facebook/vjepa2-vitl-fpc64-256';

export async function benchPrecision({ datasets: [videos] = [], passes = 4 }: BenchmarkOptions, print: Print) {
  if (videos === undefined) throw new UsageError('--datasets must name a folder of videos, with a subfolder per class');
  process.env.THAW_TEST_DEVICE_PATH = '1';
  const python = await requirePython(peftPython());
  const results: PrecisionResult[] = [];
  for (let seed = 1; seed <= passes; seed++) {
    await inFolder(async (folder) => {
      await writeFile(path.join(folder, 'job.yaml'), JSON.stringify(jobOf(path.resolve(videos), seed)));
      const prepared = await prepareFolder(folder);
      // XLA reads its flags once, so the compiled mode comes first.
      for (const mode of ['bfloat16', 'off'] as const) await writeStep(prepared, mode, folder);
      const errors = await runPeer<Omit<PrecisionResult, 'seed'>>(python, 'compile/precision.py', folder, {
        folder,
        checkpoint,
      });
      results.push({ seed, ...errors });
      print(JSON.stringify(results.at(-1)));
    });
  }
  return results;
}

function jobOf(videos: string, seed: number): object {
  const layers = ['query', 'key', 'value', 'output'].map((name) => `block_*_${name}`);
  return {
    task: 'videoClassification',
    model: {
      source: `hf:${checkpoint}`,
      input: { size: 128, frames: 8, segments: 1 },
      head: [{ globalAveragePooling: {} }],
      adapters: { rank: 16, alpha: 16, layers },
    },
    data: { source: videos, shards: 1 },
    train: {
      seed,
      microBatch: 2,
      schedule: { stages: [{ name: 'lora', trainable: ['head/**', 'adapters'], epochs: 1 }] },
    },
  };
}

/** Writes the step's inputs, trainable weights, loss and gradients. */
async function writeStep(prepared: PreparedJob, mode: CompileMode, folder: string): Promise<void> {
  const { model, open } = await openStages(prepared, mode);
  const stage = prepared.stages[0] as PreparedStage;
  const names = stage.trainable.map(({ name }) => name);
  fillZeroMatrices(model, names);
  const { program, batch } = open(stage);
  const { gradient, loss } = program.gradients(batch);
  const vector = (values: ArrayLike<number>) => ({ shape: [values.length], data: Float32Array.from(values) });
  const tensors = new Map(model.readWeights(names))
    .set('clips', { shape: [2, ...inputShapeOf(prepared.graph)], data: batch.features as Float32Array })
    .set('labels', vector(batch.labels as number[]))
    .set('loss', vector([loss]));
  for (const { name, offset, length } of program.layout.entries)
    tensors.set(`gradient ${name}`, vector(gradient.subarray(offset, offset + length)));
  await writeFile(path.join(folder, `${mode}.safetensors`), writeSafetensors(tensors));
  program.dispose();
  model.dispose();
}
