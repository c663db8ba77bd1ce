// A dataset with very many samples: wall time, CPU time and memory for `thaw validate` (cold and warm), and for `thaw
// run` until its trainers start. The images are tiny, so only their number matters.

import { mkdirSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { stringify } from 'yaml';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { bitmapFile } from '../../test/support/fixtures/bitmap-file.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { startThaw, type ThawProcess } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';

export interface LargeSetResult {
  readonly what: string;
  readonly seconds: number;
  /** By process. */
  readonly processes: readonly { readonly role: string; readonly cpuSeconds: number; readonly peakMegabytes: number }[];
}

const classes = 100;
const side = 8;

export async function benchLargeSet({ images = 1_000_000 }: BenchmarkOptions, print: Print): Promise<LargeSetResult[]> {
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
