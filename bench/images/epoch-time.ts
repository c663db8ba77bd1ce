// Epoch times of the guides' example (frozen VGG16, pooling, softmax) versus Keras' `fit`, which reads the same JPEG
// files as its guide recommends. Keras runs the frozen backbone in every epoch, Thaw only once. Thaw has two
// single-thread trainers and Keras has all cores; with more than two cores, run under `taskset -c 0,1`.

import { pythonWith } from '../../test/support/python.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { meanOf } from '../harness/statistics.ts';
import { timedRun } from '../harness/thaw-run.ts';
import { weightsFile, writeBenchJob } from './bench-job.ts';
import { writeImages } from './synthetic-images.ts';

export interface EpochTimeResult {
  readonly peer: string;
  readonly images: number;
  readonly size: number;
  /** Training and validation, by epoch. */
  readonly thawSeconds: readonly number[];
  readonly peerSeconds: readonly number[];
  /** Ratio of Thaw's first epoch time to the baseline's. */
  readonly firstRatio: number;
  /** The same for the mean of the later ones. */
  readonly laterRatio: number;
  /** Startup time before the first epoch: processes, model loading and determinism checks. */
  readonly thawStartSeconds: number;
  readonly thawAccuracy: number;
  readonly peerAccuracy: number;
}

const [shards, microBatch] = [4, 8];

export async function benchEpochTime(options: BenchmarkOptions, print: Print): Promise<EpochTimeResult[]> {
  const python = await requirePython(pythonWith(['tensorflow-cpu==2.21.0', 'keras==3.15.1', 'safetensors==0.8.0']));
  const results: EpochTimeResult[] = [];
  for (const size of options.sizes ?? [224]) {
    await inFolder(async (folder) => {
      results.push(await measure(folder, { ...options, size }, python));
    });
  }
  for (const line of results.flatMap(linesOf)) print(line);
  return results;
}

type Python = Exclude<Awaited<ReturnType<typeof pythonWith>>, string>;

async function measure(
  folder: string,
  { images = 256, epochs = 4, size }: BenchmarkOptions & { readonly size: number },
  python: Python,
): Promise<EpochTimeResult> {
  const { classes } = await writeImages(folder, images);
  const stages = [{ name: 'head', blocks: [], epochs, learningRate: 1e-3 }];
  await writeBenchJob(folder, { network: 'vgg16', size, stages, shards, microBatch });
  const peer = await runPeer<{ seconds: number[]; accuracy: number; version: string }>(
    python,
    'images/epoch_time.py',
    folder,
    {
      ...{ images: folder, weights: weightsFile(folder), classes: classes.length },
      ...{ size, epochs, batch: shards * microBatch },
    },
  );
  const { epochSeconds, startSeconds, accuracy } = await timedRun(folder);
  const [thawSeconds = []] = epochSeconds;
  return {
    ...{ peer: `Keras ${peer.version}`, images, size, thawSeconds, peerSeconds: peer.seconds },
    firstRatio: (thawSeconds[0] as number) / (peer.seconds[0] as number),
    laterRatio: meanOf(thawSeconds.slice(1)) / meanOf(peer.seconds.slice(1)),
    ...{ thawStartSeconds: startSeconds, thawAccuracy: accuracy, peerAccuracy: peer.accuracy },
  };
}

function linesOf(result: EpochTimeResult): string[] {
  const { peer, images, size, thawSeconds, peerSeconds, firstRatio, laterRatio } = result;
  const percent = (part: number): string => `${(100 * part).toFixed(1)} %`;
  return [
    `VGG16 at ${size}, frozen; ${images} JPEG files; seconds of training and validation`,
    `epoch   ${peer.padEnd(14)} Thaw   Thaw / Keras`,
    ...thawSeconds.map((seconds, epoch) => {
      const other = peerSeconds[epoch] as number;
      const columns = [String(epoch + 1).padStart(5), other.toFixed(2).padStart(17), seconds.toFixed(2).padStart(8)];
      return `${columns.join('')} ${(seconds / other).toFixed(3).padStart(11)}`;
    }),
    `first ${firstRatio.toFixed(2)}, later ${laterRatio.toFixed(3)}; Thaw startup ` +
      `${result.thawStartSeconds.toFixed(1)} s; accuracy ${percent(result.thawAccuracy)}, Keras ${percent(result.peerAccuracy)}`,
  ];
}
