// Epoch times of the guides' video example (inflated frozen ResNet-18, pooling, 256 units, softmax) versus PyTorch with
// a torchcodec DataLoader. PyTorch decodes and runs the backbone in every epoch, Thaw only once. Both use all cores;
// with more than two, run under `taskset -c 0,1`.

import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { meanOf } from '../harness/statistics.ts';
import { timedRun } from '../harness/thaw-run.ts';

export interface ClipEpochs {
  readonly peer: string;
  /** Videos to train on. */
  readonly clips: number;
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
const classes = ['blue', 'green', 'red'] as const;
const input = { size: 112, frames: 16, framesPerSecond: 12.5 } as const;

export async function clipEpochs(
  { images: clips = 200, epochs = 3 }: BenchmarkOptions,
  print: Print,
): Promise<ClipEpochs> {
  const python = await requirePython(videoPython());
  return inFolder(async (folder) => {
    await writeVideos(folder, clips);
    const jobText = jobOf(epochs);
    await writeFile(path.join(folder, 'job.yaml'), jobText);
    const cache = cacheDirectory(process.env);
    const { job, weights } = await prepareJob({
      jobText,
      fileName: 'job.yaml',
      baseDir: folder,
      cacheDirectory: cache,
    });
    const start = path.join(folder, 'start.safetensors');
    await writeFile(start, writeSafetensors(weights));
    const peer = await runPeer<{ seconds: number[]; accuracy: number; version: string }>(
      python,
      'video/clip_epochs.py',
      folder,
      {
        ...{ list: path.join(folder, 'clips.csv'), weights: start, classes, preprocessing: job.model.preprocessing },
        ...{ side: input.size, frames: input.frames, framesPerSecond: input.framesPerSecond },
        ...{ epochs, batch: shards * microBatch, workers: availableParallelism(), threads: availableParallelism() },
      },
    );
    const thaw = await timedRun(folder);
    const [thawSeconds = []] = thaw.epochSeconds;
    const result: ClipEpochs = {
      ...{ peer: `PyTorch ${peer.version}`, clips, thawSeconds, peerSeconds: peer.seconds },
      firstRatio: (thawSeconds[0] as number) / (peer.seconds[0] as number),
      laterRatio: meanOf(thawSeconds.slice(1)) / meanOf(peer.seconds.slice(1)),
      ...{ thawStartSeconds: thaw.startSeconds, thawAccuracy: thaw.accuracy, peerAccuracy: peer.accuracy },
    };
    for (const line of linesOf(result)) print(line);
    return result;
  });
}

function jobOf(epochs: number): string {
  return JSON.stringify({
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name: 'clips' },
    spec: {
      task: 'videoClassification',
      model: {
        source: 'hf:timm/resnet18.a1_in1k',
        input,
        head: [{ globalAveragePooling: {} }, { dense: { units: 256, activation: 'relu' } }],
      },
      data: { source: 'file:clips.csv', shards },
      train: {
        microBatch,
        optimizer: { adam: { learningRate: 1e-3 } },
        schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs }] },
      },
      output: { weights: 'last' },
    },
  });
}

const videoSeconds = 10;
/** Number of videos per class that are encoded. The others are copies with a different embedded name. */
const encoded = 3;

/** Writes 340 x 256 videos and their table. The validation and test sets each have a fifth of `clips`. */
export async function writeVideos(folder: string, clips: number): Promise<void> {
  await mkdir(path.join(folder, 'videos'));
  const held = Math.max(classes.length, Math.round(clips / 5));
  const rows = [['path', 'label', 'split']];
  const made = new Map<string, Buffer>();
  for (let i = 0; i < clips + 2 * held; i++) {
    const label = classes[i % classes.length] as string;
    const kind = `${label}${Math.floor(i / classes.length) % encoded}`;
    const video = made.get(kind) ?? (await encodedVideo(folder, { label, shift: made.size }));
    made.set(kind, video);
    const file = path.join(folder, 'videos', `${i}.mp4`);
    await writeFile(file, uniqueMp4(video, i));
    rows.push([file, label, i < clips ? 'train' : i < clips + held ? 'validation' : 'test']);
  }
  await writeFile(path.join(folder, 'clips.csv'), `${rows.map((row) => row.join()).join('\n')}\n`);
}

/** Makes a file unique with an MP4 box that players ignore. */
export function uniqueMp4(video: Buffer, number: number): Buffer {
  return Buffer.concat([video, Buffer.from(`\0\0\0\x10free${String(number).padStart(8, '0')}`, 'latin1')]);
}

async function encodedVideo(folder: string, { label, shift }: { label: string; shift: number }): Promise<Buffer> {
  const file = path.join(folder, 'one.mp4');
  const tinted = `drawbox=w=${120 + 20 * shift}:h=100:color=${label}:t=fill,noise=alls=4:allf=t`;
  const pattern = `testsrc2=s=340x256:r=25:d=${videoSeconds},${tinted}`;
  await ffmpeg(['-f', 'lavfi', '-i', pattern, '-pix_fmt', 'yuv420p', '-c:v', 'libx264', file]);
  return readFile(file);
}

function linesOf(result: ClipEpochs): string[] {
  const { peer, clips, thawSeconds, peerSeconds, firstRatio, laterRatio, thawStartSeconds } = result;
  const percent = (part: number): string => `${(100 * part).toFixed(1)} %`;
  const seconds = (of: readonly number[]): string => of.map((one) => one.toFixed(1)).join(', ');
  return [
    `${clips} videos of ${videoSeconds} s, seconds per epoch: ${peer} ${seconds(peerSeconds)}; Thaw ${seconds(thawSeconds)}`,
    `first ${firstRatio.toFixed(2)}, later ${laterRatio.toFixed(3)}; Thaw startup ` +
      `${thawStartSeconds.toFixed(1)} s; accuracy ${percent(result.thawAccuracy)}, ${peer} ${percent(result.peerAccuracy)}`,
  ];
}
