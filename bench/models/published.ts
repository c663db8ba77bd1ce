// Compares published models with timm and transformers: logits on twenty images, losses over 60 SGD steps with the last
// blocks unfrozen, and single-thread CPU time.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { Engine } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { initialHeadWeights, replaceHead } from '@thaw/graph/head.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { startingWeights } from '@thaw/models/sources/pretrained-head.ts';
import { readTorchConfig } from '@thaw/models/torch/read-config.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { ofTimm, writeSyntheticModel } from '../../test/support/fixtures/synthetic-family.ts';
import {
  emojiFiles,
  type HubClassifier,
  hubFolder,
  logitsOf,
  openClassifier,
  pixelsOf,
} from '../../test/support/hub-logits.ts';
import type { Python } from '../../test/support/python.ts';
import { peftPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { requirePython, runScript } from '../harness/peer.ts';
import { cpuMilliseconds } from '../harness/statistics.ts';

const [logitsApartMax, lossesApartMax] = [1e-3, 1e-3];
const [steps, microBatch, classes] = [60, 10, 4];

/** Number of unfrozen blocks and learning rate per model. Without them, only logits are compared. */
const networks: Readonly<Record<string, readonly [blocks: number, rate: number] | null>> = {
  'timm/mobilenetv3_large_100.ra_in1k': [3, 0.003],
  'timm/convnext_tiny.in12k_ft_in1k': [1, 0.001],
  'timm/swin_tiny_patch4_window7_224.ms_in1k': [1, 0.003],
  'google/siglip-base-patch16-224': [1, 0.0003],
  'timm/resnext50_32x4d.a1h_in1k': [1, 0.003],
  'timm/tf_efficientnetv2_b0.in1k': [2, 0.003],
  'timm/deit_tiny_patch16_224.fb_in1k': [1, 0.001],
  'timm/mobilenetv3_small_100.lamb_in1k': null,
  'timm/mobilenetv4_conv_small.e2400_r224_in1k': null,
  'timm/efficientnet_b2.ra_in1k': null,
  'timm/resnet34.a1_in1k': null,
  'timm/densenet121.ra_in1k': null,
  'timm/vit_tiny_patch16_224.augreg_in21k_ft_in1k': null,
  'microsoft/resnet-18': null,
  'microsoft/swin-tiny-patch4-window7-224': null,
};

/** Families whose weights a Hub mirror may lack are built from their config.json with random weights. */
const size = 224;
const made: Readonly<Record<string, object>> = {
  'random/regnety_016': ofTimm('regnety_016', size),
  'random/convnextv2_atto': ofTimm('convnextv2_atto', size),
  'random/vgg11_bn': ofTimm('vgg11_bn', size),
  'random/vit_base_patch16_siglip_224': ofTimm('vit_base_patch16_siglip_224', size),
  'random/convnext': { model_type: 'convnext' },
  'random/convnextv2': { model_type: 'convnextv2' },
};

interface Trained {
  readonly losses: readonly number[];
  /** CPU milliseconds for the frozen prefix on one image, and for one step. */
  readonly frozenMs: number;
  readonly stepMs: number;
}

export interface PublishedResult {
  readonly name: string;
  readonly logitDifference: number;
  /** The largest relative difference of a loss, and Thaw's CPU times divided by PyTorch's. */
  readonly training?: { readonly lossDifference: number; readonly frozenRatio: number; readonly stepRatio: number };
}

export async function benchPublished(options: BenchmarkOptions, print: Print): Promise<PublishedResult[]> {
  const cases = namedCases({ ...networks, ...made }, options.networks);
  const python = await requirePython(peftPython());
  const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const results: PublishedResult[] = [];
  for (const [name] of cases) {
    const result = await inFolder((folder) => compare(name, folder, engine, python));
    const { logitDifference, training } = result;
    const values = Object.entries({ logitDifference, ...training }).map(
      ([key, value]) => `${key} ${value.toPrecision(2)}`,
    );
    print(`${name}: ${values.join(', ')}`);
    if (!(logitDifference <= logitsApartMax)) reportFailure(`the logits of ${name} differ`);
    if (training && !(training.lossDifference <= lossesApartMax)) reportFailure(`the losses of ${name} differ`);
    results.push(result);
  }
  return results;
}

async function compare(name: string, folder: string, engine: Engine, python: Python): Promise<PublishedResult> {
  const [config, training] = [made[name], networks[name]];
  const model = config ? path.join(folder, name) : await hubFolder(name, folder);
  if (config) await writeSyntheticModel(model, config, size);
  const classifier = await openClassifier(config ? `file:${model}` : `hf:${name}`);
  const pixels = await pixelsOf(await emojiFiles(), classifier);
  const own = training && (await trained(engine, classifier, { pixels, model, training }));
  await writeFile(path.join(model, 'pixels'), Buffer.concat(pixels));
  await writeFile(
    path.join(model, 'asked.json'),
    JSON.stringify({ ...classifier.preprocessing, training: own?.recipe }),
  );
  const theirs = await runScript<Trained & { readonly logits: number[][] }>(python, 'models/published.py', [model]);
  const logitDifference = Math.max(
    ...logitsOf(classifier, pixels).map((row, i) =>
      row.reduce((most, value, j) => Math.max(most, Math.abs(value - (theirs.logits[i]?.[j] ?? Number.NaN))), 0),
    ),
  );
  if (!own) return { name, logitDifference };
  const lossDifference = Math.max(...own.losses.map((loss, i) => Math.abs(loss / (theirs.losses[i] as number) - 1)));
  const [frozenRatio, stepRatio] = [own.frozenMs / theirs.frozenMs, own.stepMs / theirs.stepMs];
  return { name, logitDifference, training: { lossDifference, frozenRatio, stepRatio } };
}

interface Training {
  readonly pixels: readonly Uint8Array[];
  /** The folder with the model's files. */
  readonly model: string;
  readonly training: readonly [blocks: number, rate: number];
}

/** Trains a new head and the last blocks, alternating between two halves of the images. Python follows `recipe`. */
async function trained(
  engine: Engine,
  { model: source, preprocessing }: HubClassifier,
  { pixels, model, training: [blocks, rate] }: Training,
) {
  const { height, width } = preprocessing;
  const isMap =
    source.graph.layers.find((layer) => layer.path === `backbone/${source.defaultCut}`)?.outputShape.length === 3;
  const output = { kind: 'dense', units: classes, activation: 'softmax', useBias: true } as const;
  const head = isMap ? [{ kind: 'globalAveragePooling' } as const, output] : [output];
  const graph = replaceHead(source.graph, { cut: source.defaultCut, head, inputShape: [height, width, 3] });
  const weights = startingWeights(graph, source, initialHeadWeights(graph, 1));
  const trainable = selectTrainable(graph, [`last(${blocks})`, 'head/**']).tensors.map((tensor) => tensor.name);
  const loaded = engine.loadModel(graph, weights, imageInput(preprocessing));
  const task = 'imageClassification';
  const program = loaded.stageProgram({ trainable, seed: 1, blockSize, microBatch, task, loss: plainCrossEntropy });
  const block = Buffer.concat(Array.from({ length: blockSize }, (_, i) => pixels[i % pixels.length] as Uint8Array));
  const features = program.features(block);
  const frozenMs = cpuMilliseconds(() => program.features(block)) / blockSize;
  const values = new Map(trainable.map((one) => [one, Float32Array.from((weights.get(one) as Tensor).data)]));
  const losses: number[] = [];
  const times = Array.from({ length: steps }, (_, step) => {
    const [first, floats] = [(step % 2) * microBatch, program.partition.boundaryFloats];
    const batch = {
      features: features.subarray(first * floats, (first + microBatch) * floats),
      labels: Float32Array.from({ length: microBatch }, (_, i) => (first + i) % classes),
      weights: new Float32Array(microBatch).fill(1),
      sampleIds: Array(microBatch).fill(''),
      epoch: 0,
    };
    const gradient = new Float32Array(program.layout.length);
    const time = cpuMilliseconds(() => losses.push(program.gradients(batch, gradient).loss / microBatch));
    for (const { name, shape, offset } of program.layout.entries) {
      const data = values.get(name) as Float32Array;
      for (let i = 0; i < data.length; i++)
        data[i] = (data[i] as number) - (rate * (gradient[offset + i] as number)) / microBatch;
      loaded.writeWeights(new Map([[name, { shape, data }]]));
    }
    return time;
  });
  program.dispose();
  loaded.dispose();
  const { stored } = readTorchConfig(JSON.parse(await readFile(path.join(model, 'config.json'), 'utf8')), model).build({
    height,
    width,
  });
  const tensors = trainable.flatMap((one) => stored.get(one)?.tensors.map((tensor) => tensor.name) ?? []);
  const kernel = [...(weights.get('head/output/kernel') as Tensor).data];
  const stepMs = times.toSorted((a, b) => a - b)[steps / 2] as number;
  return { losses, frozenMs, stepMs, recipe: { tensors, kernel, rate, steps, microBatch, classes, blockSize } };
}
