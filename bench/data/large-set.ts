// A dataset with very many samples: wall time, CPU time and memory for `thaw validate` (cold and warm), and for `thaw
// run` until its trainers start. The images are tiny, so only their number matters. The case `videos` runs the default
// video job from a simulated bucket on a simulated GPU, until its extraction pass has begun.

import { mkdirSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { stringify } from 'yaml';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { bitmapFile } from '../../test/support/fixtures/bitmap-file.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { startThaw, type ThawProcess } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { saveResult } from '../harness/result-file.ts';
import { HostedJob } from '../large-video/hosts.ts';
import { emptyWorkspace, tinyVideos, withBucket } from '../large-video/scenarios.ts';
import { simulatedGpu } from '../large-video/unfrozen.ts';

export interface LargeSetResult {
  readonly what: string;
  /** The number of videos, in the case `videos`. */
  readonly videos?: number;
  readonly seconds: number;
  /** By process. */
  readonly processes: readonly { readonly role: string; readonly cpuSeconds: number; readonly peakMegabytes: number }[];
}

const classes = 100;
const side = 8;
/** More videos than the determinism check reads, so that the extraction pass has begun. */
const downloadsMin = 16;

export async function benchLargeSet(options: BenchmarkOptions, print: Print): Promise<LargeSetResult[]> {
  for (const [, measure] of namedCases({ images: measureImages, videos: measureVideos }, options.cases)) {
    for (const result of await measure(options.images ?? 1_000_000, print))
      await saveResult('large-set', result, ['what']);
  }
  return [];
}

/** The coordinator lists the bucket, and serves one trainer. A second one then takes over with the stored manifest. */
function measureVideos(clips: number, print: Print): Promise<LargeSetResult[]> {
  // The head search and the compilation are the trainer's work, and would take a CPU many minutes.
  const model = { source: 'hf:facebook/vjepa2-vitl-fpc64-256', cut: 'patch_grid', pooling: 'mean' };
  const job = {
    task: 'videoClassification',
    model,
    data: 's3://data/clips',
    // The copies of a million videos would not fit on the local disk.
    trainers: { gpus: 1, replicas: 1, compile: false, cache: { shared: 's3://data/features' } },
  };
  const dataset = { clips, classes: 400, clipBytes: 2e5, latencyMilliseconds: 0 };
  return inFolder(async (folder) => {
    const [workspace, videos] = [await emptyWorkspace(folder), await tinyVideos(folder, 7)];
    return withBucket({ ...dataset, folder, model, videos }, ({ env, presigned }) =>
      HostedJob.run({ folder, workspace, job, bucketEnv: env, gpu: simulatedGpu(1) }, async (hosted) => {
        const measure = async (what: string, began: number): Promise<LargeSetResult> => {
          const before = presigned.size;
          await hosted.until(() => presigned.size >= before + downloadsMin);
          const processes = (await Promise.all(hosted.host('coordinator').pids.map(usedBy))).flatMap((used) =>
            used ? [{ role: 'coordinator', ...used }] : [],
          );
          const result = { what, videos: clips, seconds: hosted.seconds - began, processes };
          print(JSON.stringify(result));
          return result;
        };
        const first = await measure('first coordinator', 0);
        await hosted.restartCoordinator();
        return [first, await measure('after a takeover', first.seconds)];
      }),
    );
  });
}

function measureImages(images: number, print: Print): Promise<LargeSetResult[]> {
  return inFolder(async (folder) => {
    print(`writing ${images} images to ${folder}`);
    writeImages(path.join(folder, 'set'), images);
    await writeFile(path.join(folder, 'job.yaml'), jobOver('file:set'));
    const env = { THAW_CACHE: await ownCache(path.join(folder, 'cache')) };
    const measure = async (what: string, args: readonly string[], until?: string): Promise<LargeSetResult> => {
      const result = { what, ...(await watched(await startThaw(args, { cwd: folder, env }), until)) };
      const each = result.processes.map(
        (one) => `${one.role} ${one.cpuSeconds.toFixed(0)} s CPU, ${one.peakMegabytes.toFixed(0)} MB`,
      );
      print(`${what}: ${result.seconds.toFixed(1)} s (${each.join('; ')})`);
      return result;
    };
    return [
      await measure('thaw validate, for the first time', ['validate', 'job.yaml']),
      await measure('thaw validate, again', ['validate', 'job.yaml']),
      await measure('thaw plan', ['plan', 'job.yaml']),
      await measure('thaw run, until its trainers begin', ['run', 'job.yaml', '--json'], '"stageStarted"'),
    ];
  });
}

/** Writes distinct bitmaps. */
function writeImages(root: string, images: number): void {
  const row = new Array<number>(3 * side).fill(0);
  const image = bitmapFile({ bits: 24, width: side, rows: new Array<number[]>(side).fill(row) });
  const pixels = image.length - side * row.length;
  for (let label = 0; label < classes; label++) mkdirSync(path.join(root, `class ${label}`), { recursive: true });
  for (let i = 0; i < images; i++) {
    image.fill((i % classes) * 2, pixels);
    image.writeUInt32LE(i, pixels);
    writeFileSync(path.join(root, `class ${i % classes}`, `${i}.bmp`), image);
  }
}

function jobOver(source: string): string {
  return stringify({
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name: 'large-set' },
    spec: {
      task: 'imageClassification',
      model: { source: 'example:nsfwjs-mobilenet-v2', input: { size: 96 } },
      data: { source },
      train: { seed: 7, microBatch: 16, schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] } },
      trainers: { replicas: 1, min: 1, max: 1 },
    },
  });
}

/** The command is interrupted once its output contains `until`; otherwise it runs to completion. */
async function watched(thaw: ThawProcess, until?: string): Promise<Omit<LargeSetResult, 'what'>> {
  const began = performance.now();
  const seen = new Map<number, LargeSetResult['processes'][number]>();
  let hasEnded = false;
  const ended = thaw.ended.finally(() => {
    hasEnded = true;
  });
  while (!hasEnded && (until === undefined || !thaw.stdout().includes(until))) {
    for (const { pid, role } of [{ pid: thaw.pid, role: 'command' }, ...(await thaw.family())]) {
      const used = await usedBy(pid).catch(() => null);
      if (used) seen.set(pid, { role, ...used });
    }
    await delay(100);
  }
  const seconds = (performance.now() - began) / 1000;
  if (until !== undefined) thaw.kill('SIGINT');
  const { status, said } = await ended;
  if (until === undefined && status !== 0) throw new Error(`thaw exited with ${status}: ${said}`);
  const isWorth = ({ role }: { role: string }): boolean => role !== 'other' && role !== 'nats-server';
  return { seconds, processes: [...seen.values()].filter(isWorth) };
}

async function usedBy(pid: number) {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  const kilobytes = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? Number.NaN);
  // The process has exited and has not been reaped yet.
  if (Number.isNaN(kilobytes)) return null;
  return { cpuSeconds: cpuSeconds([pid]), peakMegabytes: (kilobytes * 1024) / 1e6 };
}
