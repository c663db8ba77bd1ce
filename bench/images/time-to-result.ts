// Wall time from files to a tested model: `thaw run` with two trainers versus a typical staged PyTorch script with two
// processes (DistributedDataParallel over Gloo, torchvision's ImageFolder). Model, weights, JPEG files, stages, epochs
// and batches are the same, and startup, training, validation and testing all count. With more than two cores, run
// under `taskset -c 0,1`. Each side runs once, so noise is not measured.

import { freePorts } from '../../test/support/free-ports.ts';
import type { Python } from '../../test/support/python.ts';
import { torchPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, chosenCases, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { timedRun } from '../harness/thaw-run.ts';
import { type BenchStage, type NetworkName, weightsFile, writeBenchJob } from './bench-job.ts';
import { writeImages } from './synthetic-images.ts';

export interface TimeToResult {
  readonly network: NetworkName;
  readonly size: number;
  readonly images: number;
  readonly peer: string;
  readonly thawSeconds: number;
  readonly peerSeconds: number;
  /** Ratio of Thaw's time to the baseline's. */
  readonly ratio: number;
  readonly thawAccuracy: number;
  readonly peerAccuracy: number;
}

interface Case {
  readonly network: NetworkName;
  readonly size: number;
  readonly stages: readonly BenchStage[];
}

const processes = 2;
const [shards, microBatch] = [4, 8];

export async function benchTimeToResult(options: BenchmarkOptions, print: Print): Promise<TimeToResult[]> {
  const python = await requirePython(torchPython());
  const { images = 256 } = options;
  const chosen = chosenCases(casesOf(options), options);
  print('model          size  images   PyTorch s    Thaw s   Thaw / PyTorch   accuracy: PyTorch    Thaw');
  for (const one of chosen) {
    await inFolder(async (folder) => {
      const result = await measure(folder, one, { images, workers: options.workers ?? 1, python });
      print(lineOf(result));
      await saveResult('time-to-result', { ...result, options }, ['network', 'size']);
    });
  }
  return readResults('time-to-result');
}

function casesOf({ epochs }: BenchmarkOptions): Case[] {
  const head = { name: 'head', blocks: [], learningRate: 1e-3 };
  const half = epochs === undefined ? 5 : Math.ceil(epochs / 2);
  const vgg16: readonly BenchStage[] = [
    { ...head, epochs: epochs ?? 10 },
    { name: 'block5', blocks: ['block5'], epochs: half, learningRate: 1e-4 },
  ];
  const mobilenet: readonly BenchStage[] = [
    { ...head, epochs: half },
    { name: 'last', blocks: ['Conv_1', 'block_16'], epochs: half, learningRate: 1e-4 },
    { name: 'more', blocks: ['Conv_1', 'block_16', 'block_15'], epochs: half, learningRate: 1e-4 },
  ];
  return [
    { network: 'vgg16', size: 224, stages: vgg16 },
    { network: 'mobilenetV2', size: 96, stages: mobilenet },
    { network: 'mobilenetV2', size: 224, stages: mobilenet },
  ];
}

interface Measuring {
  readonly images: number;
  readonly workers: number;
  readonly python: Python;
}

async function measure(
  folder: string,
  { network, size, stages }: Case,
  { images, workers, python }: Measuring,
): Promise<TimeToResult> {
  const { classes } = await writeImages(folder, images);
  await writeBenchJob(folder, { network, size, stages, shards, microBatch });
  const options = {
    network,
    size,
    stages,
    processes,
    workers,
    port: await freePorts(),
    images: folder,
    weights: weightsFile(folder),
    classes: classes.length,
    batch: shards * microBatch,
  };
  const start = performance.now();
  const peer = await runPeer<{ accuracy: number; version: string }>(
    python,
    'images/time_to_result.py',
    folder,
    options,
  );
  const peerSeconds = (performance.now() - start) / 1000;
  const thaw = await timedRun(folder);
  return {
    network,
    size,
    images,
    peer: `PyTorch ${peer.version}`,
    thawSeconds: thaw.seconds,
    peerSeconds,
    ratio: thaw.seconds / peerSeconds,
    thawAccuracy: thaw.accuracy,
    peerAccuracy: peer.accuracy,
  };
}

function lineOf(result: TimeToResult): string {
  const { network, size, images, thawSeconds, peerSeconds, ratio } = result;
  const columns = [
    network.padEnd(14),
    String(size).padStart(4),
    String(images).padStart(7),
    peerSeconds.toFixed(1).padStart(11),
    thawSeconds.toFixed(1).padStart(9),
    ratio.toFixed(2).padStart(16),
    `${(100 * result.peerAccuracy).toFixed(1)} %`.padStart(19),
    `${(100 * result.thawAccuracy).toFixed(1)} %`.padStart(7),
  ];
  return columns.join(' ');
}
