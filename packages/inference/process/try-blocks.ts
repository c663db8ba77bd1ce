// Checks and times the LoRA step of a few transformer blocks with random weights, for the GPU self-test.

import { keyedStream } from '@thaw/common/random/stream.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { disposeAll } from '@thaw/engine/device/device.ts';
import type { MicroBatch, StageProgram } from '@thaw/engine/engine.ts';
import { adapterKernels } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { initialWeights } from '@thaw/graph/weights/initial-weights.ts';
import type { CompileMode } from '@thaw/job/compilation.ts';
import type { Trial } from '@thaw/training/compile-check/choose-mode.ts';
import { tryStep } from '@thaw/training/compile-check/try-program.ts';

export interface BlocksRequest {
  /** A classifier with adapters, whose input is a sequence of tokens. */
  readonly graph: Graph;
  readonly gpus: number;
  readonly compileMode: CompileMode;
}

export interface BlocksTrial extends Trial {
  /** Absent without a device. */
  readonly sampleSeconds?: number;
}

const labels = [0, 1];
const timedSteps = 10;

export async function tryBlocks({ graph, gpus, compileMode }: BlocksRequest): Promise<BlocksTrial> {
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus, compileMode });
  const model = engine.loadModel(graph, initialWeights(graph.layers, 0), (ops, rows) => ops.tensor(rows));
  const { device } = model;
  const microBatch = labels.length;
  const program = model.stageProgram({
    trainable: (graph.adapters ?? []).flatMap(adapterKernels),
    seed: 0,
    blockSize: microBatch,
    microBatch,
    task: 'videoClassification',
    loss: { kind: 'crossEntropy', labelSmoothing: 0 },
  });
  const shape = [microBatch, program.partition.boundaryFloats] as const;
  const random = keyedStream(0, 'probe', 'tokens');
  const values = Float32Array.from({ length: shape[0] * shape[1] }, () => 2 * random.uniform() - 1);
  const uploaded = device?.upload({ shape, values });
  const batch: MicroBatch = {
    features: device && uploaded ? { assemble: () => device.share(uploaded) } : values,
    labels,
    weights: new Float32Array(microBatch).fill(1),
    sampleIds: labels.map(String),
    epoch: 0,
  };
  const trial = { gpu: engine.engineClass.gpu, quantities: tryStep(model, program, batch) };
  return device ? { ...trial, sampleSeconds: stepSeconds(program, batch) / microBatch } : trial;
}

function stepSeconds(program: StageProgram, batch: MicroBatch): number {
  const startedAt = performance.now();
  const steps = Array.from({ length: timedSteps }, () => program.gradientsOnDevice(batch));
  steps.at(-1)?.sums(); // waits for the device
  disposeAll(steps);
  return (performance.now() - startedAt) / 1000 / timedSteps;
}
