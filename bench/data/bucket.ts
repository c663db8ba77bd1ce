// Measures the first pass over videos in a bucket, shared by three machines: bytes downloaded by each, duration, and
// peak memory of the coordinator and a trainer. Separate cache folders simulate the machines. By default a tiny model
// processes several augmented views and time ranges. With `resnet18`, an inflated ResNet-18 processes each video once,
// and so does a PyTorch baseline that reads from local disk.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { readRunAddress } from '@thaw/coordinator/output/run-address.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { startS3Server } from '../../test/support/s3/s3-server.ts';
import { type Ended, eventsOf, startThaw, type ThawProcess, until } from '../../test/support/thaw-process.ts';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { watchPass } from './watch-pass.ts';

const videoSeconds = 2;
const piecesMax = 30;
/** The coordinator's port; trainers use the next ones. All are outside the ephemeral range. */
const metricsPort = 19_200;

interface Case {
  readonly network: 'tiny' | 'resnet18';
  readonly views: number;
  /** Number of time ranges per video in the table. */
  readonly timeRanges: number;
}

const plain: Case = { network: 'resnet18', views: 1, timeRanges: 1 };
const casesByModel: Readonly<Record<Case['network'], readonly Case[]>> = {
  tiny: [
    { network: 'tiny', views: 1, timeRanges: 1 },
    { network: 'tiny', views: 6, timeRanges: 1 },
    { network: 'tiny', views: 2, timeRanges: 3 },
  ],
  resnet18: [plain],
};
const resnet = {
  source: 'hf:timm/resnet18.a1_in1k',
  input: { preset: undefined, size: 112, frames: 16, framesPerSecond: 12.5 },
  head: [{ globalAveragePooling: {} }, { dense: { units: 256, activation: 'relu' } }],
};

export async function benchBucket(
  { images: videos = 60, networks = ['tiny'] }: BenchmarkOptions,
  print: Print,
): Promise<object[]> {
  const results: object[] = [];
  for (const [, cases] of namedCases(casesByModel, networks))
    results.push(...(await inFolder((folder) => measure(folder, videos, cases, print))));
  return results;
}

async function measure(folder: string, videos: number, cases: readonly Case[], print: Print): Promise<object[]> {
  await writeTinyModel(path.join(folder, 'model'));
  const films = await manyVideos(folder, videos);
  const server = await startS3Server(path.join(folder, 'buckets'), {
    ...Object.fromEntries(films.map((film, i) => [`videos/${i}.mp4`, film])),
    ...Object.fromEntries(cases.map(({ timeRanges }) => [`videos/${timeRanges}.csv`, listOf(videos, timeRanges)])),
    'features/about.txt': 'what trainers share',
  });
  if (typeof server === 'string') throw new Error(server);
  const bytes = films.reduce((sum, { length }) => sum + length, 0);
  print(`${videos} videos of ${megabytes(bytes)} MB`);
  const { accessKeyId, secretAccessKey } = server.reader;
  const env = {
    AWS_ENDPOINT_URL: server.endpoint,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    THAW_STAGE_BYTES: '0',
  };
  try {
    const results: object[] = [];
    for (const one of cases) results.push(await passOver(folder, one, env, print));
    if (cases.includes(plain)) results.push(await torchPass(folder, print));
    return results;
  } finally {
    await server.stop();
  }
}

/** Repeated excerpts of one video, each made unique by its trailing bytes. */
async function manyVideos(folder: string, videos: number): Promise<readonly Buffer[]> {
  const film = `testsrc2=s=240x180:r=25:d=${piecesMax * videoSeconds},noise=alls=12:allf=t`;
  const cut = ['-f', 'segment', '-segment_time', `${videoSeconds}`, '-reset_timestamps', '1'];
  const keys = ['-preset', 'veryfast', '-force_key_frames', `expr:gte(t,n_forced*${videoSeconds})`];
  await ffmpeg([
    '-f',
    'lavfi',
    '-i',
    film,
    '-c:v',
    'libx264',
    '-pix_fmt',
    'yuv420p',
    ...keys,
    ...cut,
    `${folder}/%d.mp4`,
  ]);
  const pieces = await Promise.all(
    Array.from({ length: piecesMax }, (_, piece) => readFile(path.join(folder, `${piece}.mp4`))),
  );
  return Array.from({ length: videos }, (_, video) => {
    // An MP4 box that players ignore.
    const box = Buffer.alloc(12, 'free');
    box.writeUInt32BE(box.length);
    box.writeUInt32BE(video, 8);
    return Buffer.concat([pieces[video % piecesMax] as Buffer, box]);
  });
}

function listOf(videos: number, timeRanges: number): string {
  const each = videoSeconds / timeRanges;
  const rows = Array.from({ length: videos * timeRanges }, (_, i) => {
    const [video, from] = [Math.floor(i / timeRanges), (i % timeRanges) * each];
    return timeRanges === 1 ? `${video}.mp4,${video % 2}` : `${video}.mp4,${i % 2},${from},${from + each}`;
  });
  return [timeRanges === 1 ? 'path,label' : 'path,label,start,end', ...rows].join('\n');
}

/** Runs the job with one local trainer. The other machines' trainers join immediately. */
async function passOver(folder: string, given: Case, env: NodeJS.ProcessEnv, print: Print): Promise<object> {
  const { views, timeRanges } = given;
  const out = `views-${views}-of-${timeRanges}`;
  await writeFile(path.join(folder, `${out}.yaml`), jobFor(given));
  const onMachine = (machine: number, args: readonly string[]): Promise<ThawProcess> => {
    const port = metricsPort + (machine === 0 ? 0 : 1 + machine);
    return startThaw(args, { cwd: folder, env: { ...env, THAW_METRICS_LISTEN: `127.0.0.1:${port}` } });
  };
  const run = await onMachine(0, ['run', `${out}.yaml`, '--out', out, '--json']);
  const address = await until(run, async () => (await readRunAddress(path.join(folder, out)))?.address);
  const join = ['join', address, '--token', `${out}/.thaw/token`];
  const joined = await Promise.all([1, 2].map((machine) => onMachine(machine, join)));
  const most = await watchPass([run, ...joined].map((command, i) => ({ command, port: metricsPort + 1 + i })));
  const ended = await run.ended;
  for (const { status, said } of await Promise.all(joined.map((one) => one.ended))) {
    if (status !== 0) throw new Error(`thaw join exited with ${status}: ${said}`);
  }
  const { trainer, coordinator } = most.memory;
  print(
    `${views} views of ${timeRanges} time ranges: ${most.fetched.map(megabytes).join(', ')} MB; ` +
      `${passSeconds(ended).toFixed(1)} s, CPU time ${most.passSeconds.toFixed(1)} s after ${most.startSeconds.toFixed(1)} s of startup; ` +
      `coordinator ${megabytes(coordinator)} MB, trainer ${megabytes(trainer)} MB`,
  );
  return { ...given, ...most, seconds: passSeconds(ended) };
}

interface TorchPass {
  readonly seconds: readonly number[];
  readonly processorSeconds: readonly number[];
  readonly peakBytes: number;
  readonly version: string;
}

/** One epoch over the same training and validation videos, from the same weights. */
async function torchPass(folder: string, print: Print): Promise<TorchPass> {
  const python = await requirePython(videoPython());
  const baseDir = path.join(folder, 'buckets', 'videos');
  const jobText = jobFor(plain, 'file:1.csv');
  const place = { fileName: 'job.yaml', baseDir, cacheDirectory: cacheDirectory(process.env) };
  const { job, weights, manifest } = await prepareJob({ jobText, ...place });
  const rows = (['train', 'validation'] as const).flatMap((set) => {
    const { paths, labels } = manifest.sets[set];
    return [...paths].map((file, row) => [path.resolve(baseDir, file), manifest.classes[labels[row] as number], set]);
  });
  const [list, start] = [path.join(folder, 'clips.csv'), path.join(folder, 'start.safetensors')];
  await writeFile(list, ['path,label,split', ...rows].join('\n'));
  await writeFile(start, writeSafetensors(weights));
  const { size: side, frames, framesPerSecond } = resnet.input;
  const peer = await runPeer<TorchPass>(python, 'video/clip_epochs.py', folder, {
    list,
    weights: start,
    classes: manifest.classes,
    preprocessing: job.model.preprocessing,
    side,
    frames,
    framesPerSecond,
    epochs: 1,
    batch: 32,
    // Use one thread, like a trainer. More threads would count their spinning as CPU time.
    workers: 1,
    threads: 1,
  });
  const [seconds, processor] = [peer.seconds, peer.processorSeconds].map(([first]) => first?.toFixed(1));
  const memory = `largest process ${megabytes(peer.peakBytes)} MB`;
  print(`PyTorch ${peer.version}, ${rows.length} videos: ${seconds} s, CPU time ${processor} s; ${memory}`);
  return peer;
}

/** Seconds until the first epoch was trained, which takes a moment once the pass is over. */
function passSeconds({ status, stdout, said }: Ended): number {
  const trained = eventsOf(stdout).find(({ kind }) => kind === 'epochTrained');
  if (status !== 0 || !trained) throw new Error(`thaw run exited with ${status}: ${said}`);
  return trained.seconds as number;
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

function jobFor({ network, views, timeRanges }: Case, source = `s3://videos/${timeRanges}.csv`): string {
  return aTinyJob({
    spec: {
      task: 'videoClassification',
      model: network === 'resnet18' ? resnet : { input: { frames: 4, framesPerSecond: 10 } },
      data: {
        source,
        augment: views === 1 ? [] : [{ moment: {} }, { crop: { area: [0.8, 1] } }],
        views,
      },
      train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: views }] } },
      trainers: source.startsWith('s3:') ? { cache: { shared: `s3://features/${views}-${timeRanges}` } } : {},
    },
  });
}
