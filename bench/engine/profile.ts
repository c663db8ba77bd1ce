// Profiles one trainer on a keras.applications model at 96 pixels with random weights: time per frozen block and per
// step, memory, and the data that a step copies to and from TensorFlow.
// Usage: `node --import tsx bench/engine/profile.ts MODEL [--gpus 1] [--select SELECTORS]`

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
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

const microBatch = 16;
const classes = 10;
const rounds = 9;
const inputSize = { height: 96, width: 96 };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { gpus: { type: 'string', default: '0' }, select: { type: 'string', default: 'head/**,last(1)' } },
});
const [name = 'mobilenetV2'] = positionals;
const architecture = architectureOf(name);
if (!architecture) throw new Error(`unknown model "${name}"; expected one of ${builtinNames.join(', ')}`);

const trunk = architecture.build(inputSize);
const output = { kind: 'dense', units: classes, activation: 'softmax', useBias: true } as const;
const head = [{ kind: 'globalAveragePooling' }, output] as const;
const graph = replaceHead(trunk, { cut: classifierCut(trunk), head, inputShape: [96, 96, 3] });
const weights = initialWeights(graph.layers, 1);
const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: Number(values.gpus) });
const copies = countCopies();
const model = engine.loadModel(
  graph,
  weights,
  imageInput({ ...inputSize, resize: 'squash', ...architecture.preprocessing }),
);
const trainable = selectTrainable(graph, values.select.split(',')).tensors.map((tensor) => tensor.name);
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
process.stdout.write(
  `${name} on ${engine.engineClass.gpu || engine.engineClass.device}: block of ${blockSize} ${block} ms, step of ` +
    `${microBatch} ${stepped} ms, ${peak.toFixed(0)} MB peak; a step copies ${copied}; digest ${digest.slice(0, 12)}\n`,
);

function median(run: () => unknown): string {
  const times = Array.from({ length: rounds }, () => {
    const start = performance.now();
    run();
    return performance.now() - start;
  });
  return (times.sort((a, b) => a - b)[(rounds - 1) / 2] as number).toFixed(1);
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
