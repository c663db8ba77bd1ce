// Builds GPU jobs of a realistic size for tests of the estimates, by inflating the tiny job without changing its files.

import path from 'node:path';
import { aTinyJob, type Fields } from '../../../test/support/fixtures/tiny-job.ts';
import { prepareJob } from '../prepare-job.ts';
import type { PreparedJob } from '../prepared-job.ts';

export interface JobSize {
  readonly stepsPerEpoch?: number;
  readonly epochs?: number;
  /** Trainable parameters of each stage. */
  readonly parameters?: readonly number[];
  /** Factor on the outputs of the convolutions, and so on their time and memory. */
  readonly width?: number;
  readonly trainable?: readonly string[];
  /** Merged into the job's spec. */
  readonly train?: Fields;
  readonly shards?: number;
}

/** `folder` contains the tiny job's model and images. The batch size is 128. */
export async function aLargeGpuJob(folder: string, size: JobSize = {}): Promise<PreparedJob> {
  const {
    stepsPerEpoch = 1024,
    epochs = 10,
    parameters = [25e6],
    width = 15_000,
    trainable = ['**'],
    shards = 8,
  } = size;
  const stages = parameters.map((_, index) => ({ name: `stage-${index + 1}`, trainable, epochs }));
  const train = { microBatch: 128 / shards, schedule: { stages }, ...size.train };
  const jobText = aTinyJob({ spec: { data: { shards }, train, trainers: { gpus: 1, max: undefined } } });
  const cacheDirectory = path.join(folder, 'cache');
  const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory });
  const { graph, plan } = prepared;
  const layers = graph.layers.map((layer) =>
    layer.kind.includes('Conv')
      ? { ...layer, outputShape: layer.outputShape.map((length, axis) => (axis === 0 ? width * length : length)) }
      : layer,
  );
  return {
    ...prepared,
    graph: { ...graph, layers },
    plan: { ...plan, samples: { ...plan.samples, train: 128 * stepsPerEpoch } },
    stages: prepared.stages.map((one, index) => ({
      ...one,
      plan: { ...one.plan, stepsPerEpoch, steps: epochs * stepsPerEpoch },
      trainable: one.trainable.map((weight, i) => ({ ...weight, shape: [i === 0 ? (parameters[index] ?? 0) : 0] })),
    })),
  };
}
