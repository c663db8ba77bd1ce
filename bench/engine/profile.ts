// Profiles one trainer on a keras.applications model at 96 pixels with random weights: time per frozen block and per
// step, memory, and the data that a step copies to and from TensorFlow.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { imageInput } from '@thaw/common/modalities/images/to-input.ts';
import { blockSize } from '@thaw/common/model/block-size.ts';
import { builtinNames } from '@thaw/common/model/builtin-models.ts';
import { replaceHead } from '@thaw/common/model/head.ts';
import { selectTrainable } from '@thaw/common/model/stages/select.ts';
import { initialWeights } from '@thaw/common/model/weights/initial-weights.ts';
import { plainCrossEntropy } from '@thaw/common/objectives/classification/losses.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { architectureOf } from '@thaw/models/builtin/architectures.ts';
import { classifierCut } from '@thaw/models/sources/classifier-cut.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { tensorflowBackend } from '@thaw/trainer/engine/tensorflow/load-tensorflow.ts';
import { type BenchmarkOptions, type Print, UsageError } from '../harness/benchmark.ts';
import { spreadOf } from '../harness/statistics.ts';

const microBatch = 16;
const classes = 10;
const rounds = 9;
const inputSize = { height: 96, width: 96 };

export async function benchProfile(options: BenchmarkOptions, print: Print): Promise<object[]> {
  const { networks: [name = 'mobilenetV2', ...others] = [], gpus = 0, select = 'head/**,last(1)' } = options;
  if (others.length > 0) throw new UsageError('--networks takes one model here, because peak memory is per process');
  const architecture = architectureOf(name);
  if (!architecture) throw new UsageError(`unknown model "${name}"; expected one of ${builtinNames.join(', ')}`);

  const trunk = architecture.build(inputSize);
  const output = { kind: 'dense', units: classes, activation: 'softmax', useBias: true } as const;
  const head = [{ kind: 'globalAveragePooling' }, output] as const;
  const graph = replaceHead(trunk, { cut: classifierCut(trunk), head, inputShape: [96, 96, 3] });
  const weights = initialWeights(graph.layers, 1);
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus });
  const copies = countCopies();
  const model = engine.loadModel(
    graph,
    weights,
    imageInput({ ...inputSize, resize: 'squash', ...architecture.preprocessing }),
  );
  const trainable = selectTrainable(graph, select.split(',')).tensors.map((tensor) => tensor.name);
  const program = model.stageProgram({
    trainable,
    seed: 1,
    blockSize,
    microBatch,
    task: 'imageClassification',
    loss: plainCrossEntropy,
  });
  const pixels = Uint8Array.from({ length: blockSize * 96 * 96 * 3 }, (_, i) => (i * 31) % 256);
  const features = program.features(pixels);
  const batch = {
    features: features.slice(0, microBatch * program.partition.boundaryFloats),
    labels: new Float32Array(microBatch),
    weights: new Float32Array(microBatch).fill(1),
    sampleIds: Array.from({ length: microBatch }, (_, i) => `sample ${i}`),
    epoch: 0,
  };
  const gradient = new Float32Array(program.layout.length);
  const updated = new Map(trainable.map((tensor) => [tensor, weights.get(tensor) as Tensor]));
  const step = (): void => {
    program.gradients(batch, gradient);
    model.writeWeights(updated);
  };
  step();
  copies.begin();
  step();
  const copied = copies.text();
  const block = median(() => program.features(pixels));
  const stepped = median(step);
  const digest = createHash('sha256')
    .update(new Uint8Array(features.buffer, features.byteOffset, features.byteLength))
    .update(new Uint8Array(gradient.buffer))
    .digest('hex');
  const peak = Number(/VmHWM:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) / 1000;
  print(
    `${name} on ${engine.engineClass.gpu || engine.engineClass.device}: block of ${blockSize} ${block.toFixed(1)} ms, step of ` +
      `${microBatch} ${stepped.toFixed(1)} ms, ${peak.toFixed(0)} MB peak; a step copies ${copied}; digest ${digest.slice(0, 12)}`,
  );
  return [{ network: name, blockMilliseconds: block, stepMilliseconds: stepped, peakMegabytes: peak, digest }];
}

function median(run: () => unknown): number {
  const times = Array.from({ length: rounds }, () => {
    const start = performance.now();
    run();
    return performance.now() - start;
  });
  return spreadOf(times).median;
}

/** Tracks every tensor that is copied into or out of TensorFlow's memory. */
function countCopies() {
  const { library } = tensorflowBackend();
  const { TF_AllocateTensor: allocate, TF_SessionRun: run } = library;
  let [made, bytes, read] = [0, 0, 0];
  Object.assign(library, {
    TF_AllocateTensor(...given: Parameters<typeof allocate>) {
      made += 1;
      bytes += given[3];
      return allocate(...given);
    },
    TF_SessionRun(...given: Parameters<typeof run>) {
      read += given[7];
      run(...given);
    },
  });
  return {
    begin() {
      [made, bytes, read] = [0, 0, 0];
    },
    text: () => `${made} tensors to TensorFlow (${(bytes / 1e6).toFixed(2)} MB), ${read} back`,
  };
}
