// Runs a workload's stages on the CPU's device path, where results are real, and compares a compiled mode with TensorFlow's
// own kernels.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { tryStages } from '@thaw/trainer/compile-check/try-job.ts';
import { type Deviation, worstDeviation } from '@thaw/training/compile-check/quantities.ts';
import { loadJobModel } from '@thaw/training/stage/load-job-model.ts';
import { cacheDirectory } from '../../../packages/setup/locations.mjs';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { type Workload, writeWorkload } from '../workloads.ts';

/** Returns the largest relative error of any feature, loss or gradient. `offset` selects other samples. */
export async function deviationOf(
  test: TestContext,
  workload: Workload,
  mode: CompileMode,
  offset = 0,
): Promise<Deviation> {
  process.env.THAW_TEST_DEVICE_PATH = '1';
  const baseDir = await temporaryFolder(test);
  await writeWorkload(baseDir, { ...workload, trainers: { gpus: 0 } });
  const jobText = await readFile(path.join(baseDir, 'job.yaml'), 'utf8');
  const prepared = await prepareJob({
    jobText,
    fileName: 'job.yaml',
    baseDir,
    cacheDirectory: cacheDirectory(process.env),
  });
  const context = {
    ...prepared,
    source: prepared.weights,
    shards: shardTrainSet(prepared.manifest, prepared.job.data.shards),
  };
  const quantitiesIn = async (compileMode: CompileMode) => {
    const { model, loadBlock } = await loadJobModel(context, { onBad: () => undefined }, compileMode);
    const { length } = prepared.manifest.sets.train.ids;
    const shifted: typeof loadBlock = (refs) =>
      loadBlock(refs.map((ref) => ({ ...ref, index: (ref.index + offset) % length })));
    return tryStages({ context, model }, shifted).finally(model.dispose);
  };
  const deviation = worstDeviation(await quantitiesIn(mode), await quantitiesIn('off'), { forward: 1, gradient: 1 });
  test.diagnostic(`${deviation.name}: ${deviation.error.toPrecision(2)}`);
  return deviation;
}

/** Other orders of summation explain this much. */
export const float32ErrorMax = 1e-3;
