// Measures how much of a remote dataset each trainer downloads: the samples that it hosts, plus those for the
// determinism check. A local web server serves the digits.

import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { readdir, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleData } from '@thaw/datasets/examples/example-data.ts';
import { stringify } from 'yaml';
import { startThaw } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { percentage } from '../harness/statistics.ts';

const perClass = 100;
/** The coordinator's port; trainers use the next ones. */
const metricsPort = 39_100;

export async function benchDownloads({ members = [1, 2, 4] }: BenchmarkOptions, print: Print): Promise<object[]> {
  const digits = await exampleData('mnist-digits', 'DATA', { cacheDirectory: cacheDirectory(process.env) });
  const files = (await Promise.all(Array.from({ length: 10 }, (_, label) => filesOf(digits, String(label))))).flat();
  const bytes = (await Promise.all(files.map(async (file) => (await stat(path.join(digits, file))).size))).reduce(
    sum,
    0,
  );
  const list = `path,label\n${files.map((file) => `${file},${file[0]}\n`).join('')}`;
  const reads = new Map<string, number>();
  const web = createServer(({ url = '' }, response) => {
    const file = url.slice(1);
    if (file === 'list.csv') return response.end(list);
    reads.set(file, (reads.get(file) ?? 0) + 1);
    return createReadStream(path.join(digits, file)).pipe(response);
  }).listen(0, '127.0.0.1');
  await once(web, 'listening');
  const { port } = web.address() as AddressInfo;
  try {
    print(`${files.length} samples of ${bytes} bytes`);
    const results: object[] = [];
    for (const trainers of members) {
      reads.clear();
      const shares = (await inFolder((folder) => fetchedBytes(folder, trainers, port))).map((one) => one / bytes);
      const repeated = [...reads.values()].filter((times) => times > 1).length;
      print(
        `${trainers} trainers: ${shares.map(percentage).join('%, ')}% of the bytes; ${repeated} samples read again`,
      );
      results.push({ trainers, shares, repeated });
    }
    return results;
  } finally {
    web.close();
  }
}

function sum(a: number, b: number): number {
  return a + b;
}

async function filesOf(digits: string, label: string): Promise<string[]> {
  return (await readdir(path.join(digits, label))).slice(0, perClass).map((name) => `${label}/${name}`);
}

/** Runs the job, and returns the bytes that each trainer downloaded. */
async function fetchedBytes(folder: string, members: number, port: number): Promise<number[]> {
  await writeFile(path.join(folder, 'job.yaml'), jobFor(members, port));
  const env = { ...process.env, THAW_METRICS_LISTEN: `127.0.0.1:${metricsPort}` };
  const thaw = await startThaw(['run', 'job.yaml', '--out', 'out', '--overwrite', '--fresh'], { cwd: folder, env });
  const fetched: number[] = Array.from({ length: members }, () => 0);
  let hasEnded = false;
  const ended = thaw.ended.finally(() => {
    hasEnded = true;
  });
  for (; !hasEnded; await delay(200)) {
    for (const trainer of fetched.keys()) fetched[trainer] = Math.max(fetched[trainer] ?? 0, await bytesOf(trainer));
  }
  const { status, said } = await ended;
  if (status !== 0) throw new Error(`thaw run exited with ${status}: ${said}`);
  return fetched;
}

/** Returns 0 if the trainer is not listening. */
async function bytesOf(trainer: number): Promise<number> {
  const address = `http://127.0.0.1:${metricsPort + 1 + trainer}/metrics`;
  const text = await fetch(address).then(
    (response) => response.text(),
    () => '',
  );
  return Number(/^thaw_trainer_sample_fetched_bytes_total\S* (\S+)$/m.exec(text)?.[1] ?? 0);
}

/** Disable the shared disk cache, so that each trainer behaves as if on its own machine. */
function jobFor(members: number, port: number): string {
  return stringify({
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name: 'hosted' },
    spec: {
      task: 'imageClassification',
      model: { source: 'example:nsfwjs-mobilenet-v2', input: { size: 96 } },
      data: { source: `http://127.0.0.1:${port}/list.csv`, shards: 8 },
      train: { seed: 7, microBatch: 16, schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 2 }] } },
      trainers: { replicas: members, min: 1, max: Math.max(4, members), cache: { disk: '0' } },
    },
  });
}
