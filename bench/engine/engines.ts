// Single-thread CPU time of the wasm engine versus TensorFlow, alternating in one process. Workloads use a pretrained
// MobileNetV2 at 96 x 96: the frozen prefix on a block of images, and a micro-batch forward and backward through the
// last two blocks and through the whole model. Decoding and gradient exchange are not measured.

import { createEngine } from '@thaw/engine/create-engine.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { digitsJob } from '../../test/support/digits-job.ts';
import { imageSettingsOf } from '../../test/support/fixtures/image-settings.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { cpuMilliseconds, type Spread, spreadOf } from '../harness/statistics.ts';

export interface EngineResult {
  readonly work: string;
  /** CPU time. */
  readonly milliseconds: { readonly tensorflow: Spread; readonly wasm: Spread };
  /** Ratio of wasm's median time to TensorFlow's. */
  readonly ratio: number;
}

const engines = ['tensorflow', 'wasm'] as const;
type Engine = (typeof engines)[number];

const microBatch = 16;
const roundsPerPass = 5;
const suffixes = { 'last two blocks': ['head/**', 'last(2)'], 'all layers': ['**'] } as const;

export async function benchEngines({ passes = 3 }: BenchmarkOptions, print: Print): Promise<EngineResult[]> {
  const prepared = await digitsJob();
  const measured = new Map<string, Record<Engine, number[]>>();
  for (let pass = 0; pass < passes; pass++) {
    for (const kind of engines) {
      const engine = await createEngine({ kind, threads: 1, gpus: 0 });
      const model = engine.loadModel(prepared.graph, prepared.weights, imageInput(imageSettingsOf(prepared.job)));
      for (const [work, run] of worksOf(prepared, model)) {
        const times = measured.get(work) ?? { tensorflow: [], wasm: [] };
        measured.set(work, times);
        run(); // warms up
        for (let round = 0; round < roundsPerPass; round++) times[kind].push(cpuMilliseconds(run));
      }
      model.dispose();
    }
  }
  return Array.from(measured, ([work, times]) => {
    const milliseconds = { tensorflow: spreadOf(times.tensorflow), wasm: spreadOf(times.wasm) };
    const ratio = milliseconds.wasm.median / milliseconds.tensorflow.median;
    print(
      `${work}: tensorflow ${milliseconds.tensorflow.median.toFixed(1)} ms, wasm ${milliseconds.wasm.median.toFixed(1)} ms, ` +
        `ratio ${ratio.toFixed(2)}`,
    );
    return { work, milliseconds, ratio };
  });
}

/** Each workload opens its program lazily and closes it when the next one is requested. */
function* worksOf({ graph, job }: PreparedJob, model: EngineModel): Generator<[work: string, run: () => void]> {
  const { height, width } = imageSettingsOf(job);
  const pixels = Uint8Array.from({ length: blockSize * height * width * 3 }, (_, i) => (i * 31) % 256);
  const open = (select: readonly string[]) => {
    const trainable = selectTrainable(graph, select).tensors.map(({ name }) => name);
    return model.stageProgram({
      trainable,
      seed: 1,
      blockSize,
      microBatch,
      task: 'imageClassification',
      loss: plainCrossEntropy,
    });
  };
  const head = open(['head/**']);
  yield [`frozen part, ${blockSize} pictures`, () => void head.features(pixels)];
  head.dispose();
  for (const [what, select] of Object.entries(suffixes)) {
    const program = open(select);
    const features = program.features(pixels).slice(0, microBatch * program.partition.boundaryFloats);
    const sampleIds = Array.from({ length: microBatch }, (_, i) => `sample ${i}`);
    const weights = new Float32Array(microBatch).fill(1);
    const batch = { features, labels: new Float32Array(microBatch), weights, sampleIds, epoch: 0 };
    yield [`gradients of ${what}, ${microBatch} pictures`, () => program.gradients(batch)];
    program.dispose();
  }
}
