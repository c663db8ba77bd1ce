// Times `thaw predict`, `thaw embed` and `thaw serve` on short and long videos against transformers with torchcodec.
// Both sides run the same weights on the same frames, in turns, and are pinned to the same core. Times are wall times.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import { hubFolder } from '../../test/support/hub-logits.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { startThaw, until } from '../../test/support/thaw-process.ts';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { lastJsonLine, requirePython } from '../harness/peer.ts';
import { saveResult } from '../harness/result-file.ts';
import { spreadOf } from '../harness/statistics.ts';
import { runCommand } from '../harness/thaw-run.ts';
import { uniqueMp4, writeVideos } from '../video/synthetic-videos.ts';

interface Model {
  readonly title: string;
  readonly hubName: string;
  /** The number of blocks that are kept; by default all. */
  readonly blocks?: number;
}

const models: Readonly<Record<string, Model>> = {
  vjepa2: { title: 'V-JEPA 2, 4 blocks', hubName: 'facebook/vjepa2-vitl-fpc64-256', blocks: 4 },
  xclip: { title: 'X-CLIP', hubName: 'microsoft/xclip-base-patch32' },
};

/** Each video repeats a pattern of ten seconds. Phones and streaming services write a keyframe about every two. */
const videoKinds = [
  { name: 'short', size: '340x256', repeats: 1, keyframeInterval: 250 },
  { name: 'long', size: '1280x720', repeats: 30, keyframeInterval: 50 },
] as const;

/** The two sides scale colors differently, so their outputs are close but not equal. */
const cosineMin = 0.98;

/** Seconds from the start of a command to its end, or of a server to a response. */
interface Times {
  readonly one: number;
  readonly all: number;
}

export interface VideoInferenceResult {
  readonly model: string;
  readonly video: (typeof videoKinds)[number]['name'];
  readonly command: string;
  readonly videos: number;
  readonly thaw: Times;
  readonly peer: Times;
  /** The cosine similarity of both sides' outputs for the first video. */
  readonly cosine: number;
}

interface Case {
  /** The name of the trained model's folder, and of the baseline's options. */
  readonly model: string;
  readonly files: readonly string[];
  readonly cwd: string;
  /** Selects Thaw's cache and the baseline's packages. */
  readonly env: NodeJS.ProcessEnv & { readonly THAW_CACHE: string };
}

type Measured = Times & { readonly output: readonly number[] };
type Measure = (one: Case) => Promise<{ readonly thaw: Measured; readonly peer: Measured }>;

const commands: Readonly<Record<string, Measure>> = { predict, embed, serve };

export async function benchVideoInference(options: BenchmarkOptions, print: Print): Promise<VideoInferenceResult[]> {
  const { images: videos = 12, passes = 3 } = options;
  const [chosenModels, chosenCommands] = [namedCases(models, options.networks), namedCases(commands, options.methods)];
  const python = await requirePython(videoPython());
  return inFolder(async (cwd) => {
    const env = { ...python.env, THAW_CACHE: path.join(cwd, 'cache') };
    if (!existsSync(env.THAW_CACHE)) await ownCache(env.THAW_CACHE);
    const results: VideoInferenceResult[] = [];
    for (const [model, settings] of chosenModels) {
      await prepareModel(settings, { model, cwd, env });
      for (const kind of videoKinds) {
        const one = { model, files: await videoFiles(cwd, kind, videos), cwd, env };
        // Fills the page cache, Python's bytecode cache and Thaw's cache of weight digests.
        if (kind === videoKinds[0]) await predict({ ...one, files: one.files.slice(0, 1) });
        for (const [command, measure] of chosenCommands) {
          const times = await medianOf(() => measure(one), passes);
          const result = { model: settings.title, video: kind.name, command, videos, ...times };
          print(JSON.stringify(result));
          if (!(result.cosine >= cosineMin)) reportFailure(`the outputs differ: cosine ${result.cosine}`);
          await saveResult('video-inference', result, ['model', 'video', 'command']);
          results.push(result);
        }
      }
    }
    return results;
  }, options.folder);
}

async function medianOf(measure: () => ReturnType<Measure>, passes: number) {
  const seen = [await measure()];
  while (seen.length < passes) seen.push(await measure());
  const median = (side: 'thaw' | 'peer'): Times => ({
    one: spreadOf(seen.map((pass) => pass[side].one)).median,
    all: spreadOf(seen.map((pass) => pass[side].all)).median,
  });
  const cosine = Math.min(...seen.map(({ thaw, peer }) => cosineOf(thaw.output, peer.output)));
  return { thaw: median('thaw'), peer: median('peer'), cosine };
}

function cosineOf(one: readonly number[], other: readonly number[]): number {
  const product = one.reduce((sum, value, i) => sum + value * (other[i] ?? Number.NaN), 0);
  return product / Math.hypot(...one) / Math.hypot(...other);
}

/** Trains a linear head for one step on videos of ten seconds, which set the sampling. Accuracy does not matter. */
async function prepareModel({ hubName, blocks }: Model, { model, cwd, env }: Omit<Case, 'files'>): Promise<void> {
  const peerOptions = path.join(cwd, `${model}.json`);
  if (existsSync(peerOptions)) return;
  if (!existsSync(path.join(cwd, 'clips.csv'))) await writeVideos(cwd, 6);
  const job = {
    task: 'videoClassification',
    model: {
      source: `hf:${hubName}`,
      cut: blocks && `block_${blocks - 1}_add2`,
      features: {},
      head: [{ globalAveragePooling: {} }],
    },
    data: { source: 'clips.csv', split: { official: true } },
    train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] } },
  };
  await writeFile(path.join(cwd, `${model}.yaml`), JSON.stringify(job));
  await runCommand(['run', `${model}.yaml`, '--out', model, '--overwrite', '--trainers', '1'], { cwd, env });
  const trained = resultFiles(path.join(cwd, model)).modelFolder;
  await writeFile(peerOptions, JSON.stringify({ model, blocks, trained, pretrained: await hubFolder(hubName, cwd) }));
}

/** Writes videos with the same frames and different bytes, so that no cache applies. */
async function videoFiles(folder: string, kind: (typeof videoKinds)[number], count: number): Promise<string[]> {
  const files = Array.from({ length: count }, (_, i) => path.join(folder, kind.name, `${i}.mp4`));
  if (files.every((file) => existsSync(file))) return files;
  await mkdir(path.join(folder, kind.name), { recursive: true });
  const [piece, whole] = [path.join(folder, 'piece.mp4'), path.join(folder, 'whole.mp4')];
  const pattern = `testsrc2=s=${kind.size}:r=25:d=10,noise=alls=4:allf=t`;
  const encoder = ['-pix_fmt', 'yuv420p', '-c:v', 'libx264', '-g', `${kind.keyframeInterval}`];
  await ffmpeg(['-f', 'lavfi', '-i', pattern, ...encoder, piece]);
  await ffmpeg(['-stream_loop', `${kind.repeats - 1}`, '-i', piece, '-c', 'copy', whole]);
  const video = await readFile(whole);
  for (const [i, file] of files.entries()) await writeFile(file, uniqueMp4(video, i));
  return files;
}

/** The arguments of `taskset` for the last core that this process may use. */
function oneCore(): string[] {
  const [, core = '0'] = /^Cpus_allowed_list:.*?(\d+)$/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return ['-c', core];
}

const thawOptions = ({ cwd, env }: Case) => ({ cwd, env, through: ['taskset', ...oneCore()] });

function peerArguments({ model }: Case, args: readonly string[]): string[] {
  return [...oneCore(), 'python3', path.join(import.meta.dirname, 'video_inference.py'), `${model}.json`, ...args];
}

/** Runs a command on the first video and on all, each time without cached embeddings. */
async function timeThaw(one: Case, args: readonly string[]): Promise<Times & { readonly stdout: string }> {
  const run = async (files: readonly string[]) => {
    await rm(path.join(one.env.THAW_CACHE, featureFolder), { recursive: true, force: true });
    return runCommand([...args, ...files], thawOptions(one));
  };
  const [first, all] = [await run(one.files.slice(0, 1)), await run(one.files)];
  return { one: first.seconds, all: all.seconds, stdout: all.stdout };
}

/** The baseline treats all videos alike, so its time for one is that of the command without its later videos. */
async function timePeer(one: Case, args: readonly string[]): Promise<Times & { readonly stdout: string }> {
  const { cwd, env, files } = one;
  const start = performance.now();
  const { stdout } = await promisify(execFile)('taskset', peerArguments(one, [...args, ...files]), { cwd, env });
  const all = secondsSince(start);
  return { one: all - lastJsonLine<number>(stdout), all, stdout };
}

const secondsSince = (start: number): number => (performance.now() - start) / 1000;

function probabilitiesIn(lines: string): number[] {
  const [first = ''] = lines.split('\n');
  return Object.values((JSON.parse(first) as { readonly probabilities: Record<string, number> }).probabilities);
}

async function predict(one: Case): ReturnType<Measure> {
  const thaw = await timeThaw(one, ['predict', one.model, '--json']);
  const peer = await timePeer(one, ['predict']);
  return {
    thaw: { ...thaw, output: probabilitiesIn(thaw.stdout) },
    peer: { ...peer, output: probabilitiesIn(peer.stdout) },
  };
}

async function embed(one: Case): ReturnType<Measure> {
  const thaw = await timeThaw(one, ['embed', one.model, '--out', 'thaw.npy']);
  const peer = await timePeer(one, ['embed', 'peer.npy']);
  const firstRow = async (name: string): Promise<number[]> => {
    const file = await readFile(path.join(one.cwd, name));
    // An NPY file of version 1 has the length of its header at byte 8.
    const rows = new Float32Array(Uint8Array.from(file.subarray(10 + file.readUInt16LE(8))).buffer);
    return [...rows.subarray(0, rows.length / one.files.length)];
  };
  return {
    thaw: { ...thaw, output: await firstRow('thaw.npy') },
    peer: { ...peer, output: await firstRow('peer.npy') },
  };
}

async function serve(one: Case): ReturnType<Measure> {
  const args = ['serve', one.model, '--json', '--listen', '127.0.0.1:0', '--body-megabytes', '512'];
  const server = await startThaw(args, thawOptions(one));
  const thaw = await askInTurn(
    until(server, () => server.stdout().trim() || undefined),
    one.files,
  ).finally(() => server.kill('SIGTERM'));
  await server.ended;
  const { cwd, env } = one;
  const child = spawn('taskset', peerArguments(one, ['serve']), { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(child, 'close');
  const announced = Promise.race([once(child.stdout, 'data'), ended]).then(([line]) => String(line));
  const peer = await askInTurn(announced, one.files).finally(() => child.kill('SIGTERM'));
  await ended;
  return { thaw, peer };
}

/** Uploads one video after the other to a server that has just been started, and will announce its URL. */
async function askInTurn(announced: Promise<string>, files: readonly string[]): Promise<Measured> {
  const start = performance.now();
  const { url } = JSON.parse(await announced) as { readonly url: string };
  const ask = async (file: string): Promise<string> => {
    // curl takes less CPU time for an upload than fetch().
    const upload = ['-T', file, '-X', 'POST', '-H', 'Expect:', '-H', 'Content-Type: video/mp4'];
    return (await promisify(execFile)('curl', ['-sSf', '--noproxy', '*', ...upload, `${url}predict`])).stdout;
  };
  const [first = '', ...others] = files;
  const output = probabilitiesIn(await ask(first));
  const one = secondsSince(start);
  for (const file of others) await ask(file);
  return { one, all: secondsSince(start), output };
}
