// The default LoRA stage in Thaw on GRID's words, at pinned depths: with too high a learning rate, with the head stage and the
// shards of a large dataset, and compiled in bfloat16. Each result is saved when it is measured.

import path from 'node:path';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { testMetric } from '../harness/thaw-run.ts';
import { datasetNamed, fetchDataset } from './datasets.ts';
import { trainNewDomain } from './new-domain.ts';

export interface VideoLoraResult {
  readonly method: string;
  /** Validation accuracies of the LoRA stage's initial model and of its best epoch. Absent without that stage. */
  readonly validation?: { readonly start: number; readonly best: number };
  readonly test: number;
  readonly restarts: number;
  readonly weightsDigest: string;
}

const [headOnly, bfloat16] = ['train.schedule.preset=linear-probe', 'trainers.compile=true'];
const shallow = ['model.cut=block_0_add2', 'model.pooling=ordered'];
const thirdHead = ['train.schedule.preset=lp-lora', 'train.schedule.headSamples=700'];
const deep = ['model.cut=patch_grid', 'model.pooling=ordered'];

export const videoLoraCases: Readonly<Record<string, readonly [title: string, ...set: string[]]>> = {
  'shallow-head': ['1 block, head only', ...shallow, headOnly],
  shallow: ['1 block', ...shallow],
  'third-head': ['1 block with the head on a third of the clips', ...shallow, ...thirdHead],
  'five-times': ['1 block at five times the rate', ...shallow, 'train.optimizer.adam.learningRate=0.005'],
  ...Object.fromEntries(
    [1, 2, 3].map((seed) => [
      `synchronous-${seed}`,
      [`1 block, 16 shards, seed ${seed}`, ...shallow, 'data.shards=16', `train.seed=${seed}`],
    ]),
  ),
  'deep-head': ['24 blocks, head only', ...deep, headOnly],
  deep: ['24 blocks, 2 epochs', ...deep, 'epochs=2'],
  'deep-bfloat16': ['24 blocks, 2 epochs, compiled in bfloat16', ...deep, 'epochs=2', bfloat16],
};

export async function benchVideoLora(options: BenchmarkOptions, print: Print): Promise<VideoLoraResult[]> {
  const grid = datasetNamed('grid');
  const data = path.join(await fetchDataset(grid, await requirePython(videoPython())), grid.data);
  await inFolder(async (cwd) => {
    for (const [method, [, ...set]] of namedCases(videoLoraCases, options.methods)) {
      const compiles = set.includes(bfloat16);
      // A CPU compiles only when it takes a GPU's role.
      const env = compiles ? { THAW_TEST_DEVICE_PATH: '1' } : {};
      const report = await trainNewDomain({ data, cwd, out: `out-${method}`, set, env });
      if (compiles && report.compilation?.mode !== 'bfloat16') throw new Error(`${method} did not run in bfloat16`);
      const { start, best, restarts = [] } = report.stages[1] ?? {};
      const result = {
        method,
        ...(start && best && { validation: { start: Number(start.accuracy), best: best.value } }),
        test: testMetric(report, 'accuracy'),
        restarts: restarts.length,
        weightsDigest: report.weightsDigest,
      };
      print(JSON.stringify(result));
      await saveResult<VideoLoraResult>('video-lora', result, ['method']);
    }
  }, options.folder);
  return readResults('video-lora');
}
