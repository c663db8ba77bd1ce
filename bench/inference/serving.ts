// Image classification over HTTP: `thaw serve` versus FastAPI with onnxruntime on Thaw's exported model. Both get the
// same JPEG files from the same client on the same cores, alternating. The baseline is the faster of two setups: one
// multithreaded process, or one process per core.

import { readdirSync, readFileSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { type Python, pythonWith } from '../../test/support/python.ts';
import { runThaw, startThaw, until } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { writeImages } from '../images/synthetic-images.ts';
import { askOften, type LoadResult } from './load.ts';

const sources = { resnet18: 'hf:timm/resnet18.a1_in1k', mobilenetV2: 'hf:timm/mobilenetv2_100.ra_in1k' } as const;
/** Number of concurrent requests. */
const loads = [1, 8, 32] as const;
/** CPU time per second below which a server counts as idle. */
const quietSeconds = 0.05;

interface Server {
  readonly name: string;
  readonly origin: string;
  /** Every process of the server. */
  pids(): readonly number[];
  stop(): Promise<void>;
}

interface Served extends LoadResult {
  /** CPU milliseconds per response, summed over all cores. */
  readonly processor: number;
}

export interface ServingResult {
  readonly network: string;
  readonly atOnce: number;
  readonly thaw: Served;
  readonly peer: Served & { readonly name: string };
  /** Ratios of Thaw to the baseline, for throughput and 99th percentile latency. */
  readonly perSecondRatio: number;
  readonly p99Ratio: number;
}

export async function benchServing(options: BenchmarkOptions, print: Print): Promise<ServingResult[]> {
  const { networks = Object.keys(sources), seconds = 3, passes = 3 } = options;
  const python = await pythonWith([
    ...['fastapi==0.168.3', 'uvicorn[standard]==0.58.0', 'onnxruntime==1.32.0'],
    ...['pillow==13.0.0', 'numpy==2.4.6'],
  ]);
  if (typeof python === 'string') throw new Error(python);
  const results: ServingResult[] = [];
  return inFolder(async (folder) => {
    await writeImages(path.join(folder, 'images'), 64);
    const bodies = await imagesIn(path.join(folder, 'images', 'test'));
    for (const network of networks) {
      const out = await trained(folder, network);
      const servers = await startServers(python, folder, out);
      try {
        // Warmup.
        for (const { origin } of servers) await askOften(origin, { atOnce: 8, seconds: 3, bodies });
        for (const server of servers) await untilQuiet(server);
        for (const atOnce of loads) {
          const result = { network, atOnce, ...(await inTurns(servers, { atOnce, seconds, bodies }, passes)) };
          results.push(result);
          print(lineOf(result));
        }
      } finally {
        for (const server of servers) await server.stop();
      }
    }
    return results;
  });
}

async function imagesIn(folder: string): Promise<readonly Uint8Array[]> {
  const files = await readdir(folder, { recursive: true });
  return Promise.all(files.filter((name) => name.endsWith('.jpg')).map((name) => readFile(path.join(folder, name))));
}

/** Briefly trains a new head and returns the output folder. Accuracy does not matter here. */
async function trained(folder: string, network: string): Promise<string> {
  const source = sources[network as keyof typeof sources];
  if (source === undefined)
    throw new Error(`unknown model ${network}; expected one of: ${Object.keys(sources).join(', ')}`);
  const job = {
    task: 'imageClassification',
    model: source,
    data: 'images',
    train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] } },
    output: { formats: ['safetensors', 'onnx'] },
  };
  await writeFile(path.join(folder, `${network}.yaml`), JSON.stringify(job));
  const { status, said } = await runThaw(['run', `${network}.yaml`, '--out', network], { cwd: folder });
  if (status !== 0) throw new Error(said);
  return path.join(folder, network);
}

async function startServers(python: Python, folder: string, out: string): Promise<readonly Server[]> {
  const cores = os.availableParallelism();
  const peer = (name: string, ways: object): Promise<Server> => startPeer(python, { name, folder, out, ways });
  return Promise.all([
    startThawServe(folder, out),
    peer('one process', { workers: 1, threads: cores, requestsAtOnce: cores }),
    peer('a process a core', { workers: cores, threads: 1, requestsAtOnce: 1 }),
  ]);
}

async function startThawServe(folder: string, out: string): Promise<Server> {
  const thaw = await startThaw(['serve', out, '--json', '--listen', '127.0.0.1:0'], { cwd: folder });
  const { url } = JSON.parse(await until(thaw, () => thaw.stdout().trim() || undefined)) as { readonly url: string };
  return {
    name: 'thaw',
    origin: url.replace(/\/$/, ''),
    pids: () => treeOf(thaw.pid),
    async stop() {
      thaw.kill('SIGTERM');
      await thaw.ended;
    },
  };
}

interface Peer {
  readonly name: string;
  readonly folder: string;
  readonly out: string;
  readonly ways: object;
}

async function startPeer(python: Python, { name, folder, out, ways }: Peer): Promise<Server> {
  const files = resultFiles(out);
  const port = await freePorts();
  const read = async (file: string): Promise<unknown> => JSON.parse(await readFile(file, 'utf8'));
  const options = {
    port,
    model: path.join(files.modelFolder, 'model.onnx'),
    labels: await read(files.labels),
    preprocessing: await read(files.preprocessing),
    ...ways,
  };
  const file = path.join(folder, `${path.basename(out)}-${port}.json`);
  await writeFile(file, JSON.stringify(options));
  const child = python.start(path.join(import.meta.dirname, 'serving.py'), [file]);
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const origin = `http://127.0.0.1:${port}`;
  while (!(await fetch(`${origin}/docs`).catch(() => null))?.ok) {
    if (child.exitCode !== null) throw new Error(`the baseline server exited with ${child.exitCode}`);
    await delay(200);
  }
  return {
    name,
    origin,
    pids: () => treeOf(child.pid as number),
    async stop() {
      child.kill('SIGTERM');
      await ended;
    },
  };
}

/**
 * Waits for background work: `thaw serve` loads the model in its other processes while it serves the first requests.
 */
async function untilQuiet({ pids }: Server): Promise<void> {
  for (let [before, now] = [-1, 0]; now - before > quietSeconds; ) {
    before = cpuSeconds(pids());
    await delay(1000);
    now = cpuSeconds(pids());
  }
}

/** Returns the IDs of a process and its descendants. */
function treeOf(pid: number): number[] {
  const threads = readdirSync(`/proc/${pid}/task`);
  const children = threads.flatMap((thread) =>
    readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').split(' ').filter(Boolean),
  );
  return [pid, ...children.flatMap((child) => treeOf(Number(child)))];
}

/** Load-tests each server in turn, and takes the median of the passes. */
async function inTurns(
  servers: readonly Server[],
  load: Parameters<typeof askOften>[1],
  passes: number,
): Promise<Omit<ServingResult, 'network' | 'atOnce'>> {
  const seen = servers.map((): Served[] => []);
  for (let pass = 0; pass < passes; pass++) {
    for (const [i, { origin, pids }] of servers.entries()) {
      const before = cpuSeconds(pids());
      const found = await askOften(origin, load);
      const processor = (1000 * (cpuSeconds(pids()) - before)) / found.answers;
      seen[i]?.push({ ...found, processor });
    }
  }
  const [thaw, ...peers] = seen.map((all) => middleOf(all));
  const named = peers.map((peer, i) => ({ ...peer, name: servers[i + 1]?.name ?? '' }) as Served & { name: string });
  const peer = named.reduce((best, one) => (one.perSecond > best.perSecond ? one : best));
  const own = thaw as Served;
  return { thaw: own, peer, perSecondRatio: own.perSecond / peer.perSecond, p99Ratio: own.p99 / peer.p99 };
}

function middleOf(all: readonly Served[]): Served {
  const sorted = [...all].sort((a, b) => a.perSecond - b.perSecond);
  return sorted[Math.floor(sorted.length / 2)] as Served;
}

function lineOf({ network, atOnce, thaw, peer, perSecondRatio, p99Ratio }: ServingResult): string {
  const figures = ({ perSecond, p99, processor }: Served): string =>
    `${perSecond.toFixed(1)} requests/s, p99 ${p99.toFixed(0)} ms, ${processor.toFixed(0)} ms CPU per request`;
  const ratios = `throughput ratio ${perSecondRatio.toFixed(2)}, p99 ratio ${p99Ratio.toFixed(2)}`;
  return `${network}, ${atOnce} concurrent: ${figures(thaw)}; onnxruntime (${peer.name}) ${figures(peer)}: ${ratios}`;
}
