// Single-thread CPU time of an inflated ResNet's forward pass on a 16 x 112 x 112 clip. Three variants alternate:
// frozen layers (computed as 2D convolutions), the same layers unfrozen, and Keras' Conv3D on Thaw's export.
// clip-epochs.ts then measures decoding and training.

import path from 'node:path';
import * as tf from '@tensorflow/tfjs-core';
import { type InflatedModel, inflate } from '@thaw/common/model/inflate.ts';
import { initialWeights } from '@thaw/common/model/weights/initial-weights.ts';
import { writeKerasArchive } from '@thaw/models/keras/write-archive.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { compileGraphs } from '@thaw/trainer/engine/tensorflow/compile-graph.ts';
import { tensorflowBackend } from '@thaw/trainer/engine/tensorflow/load-tensorflow.ts';
import { compile, execute } from '@thaw/trainer/model/execute.ts';
import { disposeFolded, foldWeights } from '@thaw/trainer/model/folded-weights.ts';
import { kerasPython } from '../../test/support/keras.ts';
import { timmGraph } from '../../test/support/synthetic-timm.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { cpuMilliseconds, type Spread, spreadOf } from '../harness/statistics.ts';
import { type ClipEpochs, clipEpochs } from './clip-epochs.ts';

export interface ClipsResult {
  readonly network: string;
  /** CPU time per clip. */
  readonly seconds: { readonly frozen: Spread; readonly thawed: Spread; readonly keras: Spread };
  /** Ratio of Keras' median time to Thaw's. */
  readonly ratio: { readonly frozen: number; readonly thawed: number };
}

const builders = { resnet18: timmGraph('resnet18'), resnet50: timmGraph('resnet50') } as const;
const clips = 2;
const shape = [clips, 16, 112, 112, 3];
const roundsPerPass = 3;

/** With `passes` 0, only the epochs run; with `images` 0, only the forward passes. */
export async function benchClips(options: BenchmarkOptions, print: Print): Promise<(ClipsResult | ClipEpochs)[]> {
  const forward = options.passes === 0 ? [] : await forwardPasses(options, print);
  return options.images === 0 ? forward : [...forward, await clipEpochs(options, print)];
}

async function forwardPasses(
  { networks = Object.keys(builders), passes = 3 }: BenchmarkOptions,
  print: Print,
): Promise<ClipsResult[]> {
  const python = await requirePython(kerasPython());
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const results: ClipsResult[] = [];
  await inFolder(async (folder) => {
    for (const [network, build] of Object.entries(builders).filter(([name]) => networks.includes(name))) {
      const images = build({ height: 112, width: 112 });
      const inflated = inflate(images, initialWeights(images.layers, 1), 16);
      const file = path.join(folder, `${network}.keras`);
      await writeKerasArchive(file, { ...inflated, metadata: {} }, new Date(0));
      const [frozen, thawed, keras]: number[][] = [[], [], []];
      for (let pass = 0; pass < passes; pass++) {
        frozen?.push(...secondsOf(inflated, { isFrozen: true }));
        thawed?.push(...secondsOf(inflated, { isFrozen: false }));
        keras?.push(
          ...(await runPeer<number[]>(python, 'video/clips.py', folder, { file, shape, rounds: roundsPerPass })),
        );
      }
      results.push(resultOf(network, { frozen, thawed, keras } as Record<keyof ClipsResult['seconds'], number[]>));
      print(lineOf(results.at(-1) as ClipsResult));
    }
  });
  return results;
}

function resultOf(
  network: string,
  { frozen, thawed, keras }: Record<keyof ClipsResult['seconds'], number[]>,
): ClipsResult {
  const seconds = { frozen: spreadOf(frozen), thawed: spreadOf(thawed), keras: spreadOf(keras) };
  const ratio = (of: Spread): number => seconds.keras.median / of.median;
  return { network, seconds, ratio: { frozen: ratio(seconds.frozen), thawed: ratio(seconds.thawed) } };
}

function lineOf({ network, seconds: { frozen, thawed, keras }, ratio }: ClipsResult): string {
  const text = (of: Spread): string => `${of.median.toFixed(3)} s`;
  const [fast, slow] = [ratio.frozen.toFixed(1), ratio.thawed.toFixed(1)];
  return `${network}: frozen ${text(frozen)}, unfrozen ${text(thawed)}, Keras ${text(keras)} per clip; ${fast} and ${slow} times as fast`;
}

/** CPU time per clip in each round. */
function secondsOf({ graph, weights }: InflatedModel, { isFrozen }: { readonly isFrozen: boolean }): number[] {
  const compileGraph = compileGraphs(tensorflowBackend());
  const held = new Map([...weights].map(([name, { data, shape: of }]) => [name, tf.tensor(data, [...of])]));
  const value = (name: string): tf.Tensor => held.get(name) as tf.Tensor;
  const paths = graph.layers.map(({ path: layer }) => layer);
  const operations = compile(graph, paths, [graph.output]);
  const constants = isFrozen ? foldWeights(operations, { value, compile: compileGraph }) : undefined;
  const program = compileGraph<null>((feed) => {
    const given = new Map([[graph.input, feed(() => tf.fill(shape, 0.5))]]);
    const outputs = execute(operations, given, { value, mask: null, constants, inference: true });
    return [tf.mean(outputs.get(graph.output) as tf.Tensor)];
  });
  program.run(null); // warms up
  const seconds = Array.from({ length: roundsPerPass }, () => cpuMilliseconds(() => program.run(null)) / 1000 / clips);
  program.dispose();
  if (constants) disposeFolded(constants);
  tf.dispose([...held.values()]);
  return seconds;
}
