// Measures the first pass over videos in a bucket, shared by three machines: bytes downloaded by each, duration, and
// peak memory of the coordinator and a trainer. Separate cache folders simulate the machines. By default a tiny model
// processes several augmented views and time ranges. With `resnet18`, an inflated ResNet-18 processes each video once,
// and so does a PyTorch baseline that reads from local disk.
// Usage: `node --import tsx bench/data/bucket.ts [VIDEOS] [resnet18]`

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { readRunAddress } from '@thaw/coordinator/output/run-address.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { startS3Server } from '../../test/support/s3/s3-server.ts';
import { type Ended, eventsOf, startThaw, type ThawProcess, until } from '../../test/support/thaw-process.ts';
import { videoPython } from '../../test/support/torch.ts';
import { runPeer } from '../harness/peer.ts';
import { watchPass } from './watch-pass.ts';

const videos = Number(process.argv[2] ?? 60);
const network = process.argv[3];
assert.ok(network === undefined || network === 'resnet18', `unknown model ${network}; expected resnet18, or none`);
const videoSeconds = 2;
const piecesMax = 30;
/** The coordinator's port; trainers use the next ones. All are outside the ephemeral range. */
const metricsPort = 19_200;

interface Case {
  readonly views: number;
  /** Number of time ranges per video in the table. */
  readonly stretches: number;
}

const plain: Case = { views: 1, stretches: 1 };
const cases: readonly Case[] = network ? [plain] : [plain, { views: 6, stretches: 1 }, { views: 2, stretches: 3 }];
const resnet = {
  source: 'hf:timm/resnet18.a1_in1k',
  input: { preset: undefined, size: 112, frames: 16, framesPerSecond: 12.5 },
  head: [{ globalAveragePooling: {} }, { dense: { units: 256, activation: 'relu' } }],
};

const endings: (() => Promise<void>)[] = [];
try {
  await prove(await temporaryFolder({ after: (ending) => endings.push(ending) }));
} finally {
  for (const ending of endings.reverse()) await ending();
}

async function prove(folder: string): Promise<void> {
  await writeTinyModel(path.join(folder, 'model'));
  const films = await manyVideos(folder);
  const server = await startS3Server(path.join(folder, 'buckets'), {
    ...Object.fromEntries(films.map((film, i) => [`videos/${i}.mp4`, film])),
    ...Object.fromEntries(cases.map(({ stretches }) => [`videos/${stretches}.csv`, listOf(stretches)])),
    'features/about.txt': 'what trainers share',
  });
  if (typeof server === 'string') throw new Error(server);
  endings.push(() => server.stop());
  const bytes = films.reduce((sum, { length }) => sum + length, 0);
  process.stdout.write(`${videos} videos of ${megabytes(bytes)} MB\n`);
  const { accessKeyId, secretAccessKey } = server.reader;
  const env = {
    AWS_ENDPOINT_URL: server.endpoint,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    THAW_STAGE_BYTES: '0',
  };
  for (const one of cases) process.stdout.write(`${await passOver(folder, one, env)}\n`);
  if (network) process.stdout.write(`${await torchPass(folder)}\n`);
}

/** Repeated excerpts of one video, each made unique by its trailing bytes. */
async function manyVideos(folder: string): Promise<readonly Buffer[]> {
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

function listOf(stretches: number): string {
  const each = videoSeconds / stretches;
  const rows = Array.from({ length: videos * stretches }, (_, i) => {
    const [video, from] = [Math.floor(i / stretches), (i % stretches) * each];
    return stretches === 1 ? `${video}.mp4,${video % 2}` : `${video}.mp4,${i % 2},${from},${from + each}`;
  });
  return [stretches === 1 ? 'path,label' : 'path,label,start,end', ...rows].join('\n');
}

/** Runs the job with one local trainer. The other machines' trainers join immediately. */
async function passOver(folder: string, { views, stretches }: Case, env: NodeJS.ProcessEnv): Promise<string> {
  const out = `views-${views}-of-${stretches}`;
  await writeFile(path.join(folder, `${out}.yaml`), jobFor({ views, stretches }));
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
  return (
    `${views} views of ${stretches} time ranges: ${most.fetched.map(megabytes).join(', ')} MB; ` +
    `${passSeconds(ended).toFixed(1)} s, CPU time ${most.passSeconds.toFixed(1)} s after ${most.startSeconds.toFixed(1)} s of startup; ` +
    `coordinator ${megabytes(coordinator)} MB, trainer ${megabytes(trainer)} MB`
  );
}

interface TorchPass {
  readonly seconds: readonly number[];
  readonly processorSeconds: readonly number[];
  readonly peakBytes: number;
  readonly version: string;
}

/** One epoch over the same training and validation videos, from the same weights. */
async function torchPass(folder: string): Promise<string> {
  const python = await videoPython();
  if (typeof python === 'string') throw new Error(python);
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
    ...{ list, weights: start, classes: manifest.classes, preprocessing: job.model.preprocessing },
    ...{ side, frames, framesPerSecond, epochs: 1, batch: 32 },
    // Use one thread, like a trainer. More threads would count their spinning as CPU time.
    ...{ workers: 1, threads: 1 },
  });
  const [seconds, processor] = [peer.seconds, peer.processorSeconds].map(([first]) => first?.toFixed(1));
  const memory = `largest process ${megabytes(peer.peakBytes)} MB`;
  return `PyTorch ${peer.version}, ${rows.length} videos: ${seconds} s, CPU time ${processor} s; ${memory}`;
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

function jobFor({ views, stretches }: Case, source = `s3://videos/${stretches}.csv`): string {
  return aTinyJob({
    spec: {
      task: 'videoClassification',
      model: network ? resnet : { input: { frames: 4, framesPerSecond: 10 } },
      data: {
        source,
        augment: views === 1 ? [] : [{ moment: {} }, { crop: { area: [0.8, 1] } }],
        views,
      },
      train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: views }] } },
      trainers: source.startsWith('s3:') ? { cache: { shared: `s3://features/${views}-${stretches}` } } : {},
    },
  });
}
