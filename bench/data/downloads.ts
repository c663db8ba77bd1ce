// Measures how much of a remote dataset each trainer downloads: the samples that it hosts, plus those for the
// determinism check. A local web server serves the digits.
// Usage: `node --import tsx bench/data/downloads.ts`

import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleData } from '@thaw/datasets/examples/example-data.ts';
import { stringify } from 'yaml';
import { startThaw } from '../../test/support/thaw-process.ts';

const perClass = 100;
const memberCounts = [1, 2, 4];
/** The coordinator's port; trainers use the next ones. */
const metricsPort = 39_100;

const digits = await exampleData('mnist-digits', 'DATA', { cacheDirectory: cacheDirectory(process.env) });
const files = (await Promise.all(Array.from({ length: 10 }, (_, label) => filesOf(String(label))))).flat();
const bytes = (await Promise.all(files.map(async (file) => (await stat(path.join(digits, file))).size))).reduce(sum, 0);
const list = `path,label\n${files.map((file) => `${file},${file[0]}\n`).join('')}`;
const reads = new Map<string, number>();
const web = createServer(({ url = '' }, response) => {
  const file = url.slice(1);
  if (file === 'list.csv') return response.end(list);
  reads.set(file, (reads.get(file) ?? 0) + 1);
  return createReadStream(path.join(digits, file)).pipe(response);
}).listen(0, '127.0.0.1');
await once(web, 'listening');
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-hosted-'));
try {
  process.stdout.write(`${files.length} samples of ${bytes} bytes\n`);
  for (const members of memberCounts) process.stdout.write(`${await readBy(members)}\n`);
} finally {
  web.close();
  await rm(folder, { recursive: true, force: true });
}

function sum(a: number, b: number): number {
  return a + b;
}

async function filesOf(label: string): Promise<string[]> {
  return (await readdir(path.join(digits, label))).slice(0, perClass).map((name) => `${label}/${name}`);
}

async function readBy(members: number): Promise<string> {
  reads.clear();
  await writeFile(path.join(folder, 'job.yaml'), jobFor(members));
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
  const shares = fetched.map((one) => `${((100 * one) / bytes).toFixed(0)} %`).join(', ');
  const more = [...reads.values()].filter((times) => times > 1).length;
  return `${members} trainers: ${shares} of the bytes each; ${more} samples were read more than once`;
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
function jobFor(members: number): string {
  const { port } = web.address() as AddressInfo;
  return stringify({
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name: 'hosted' },
    spec: {
      task: 'imageClassification',
      model: { source: 'example:nsfwjs-mobilenet-v2', input: { size: 96 } },
      data: { source: `http://127.0.0.1:${port}/list.csv`, shards: 8 },
      train: { seed: 7, microBatch: 16, schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 2 }] } },
      trainers: { replicas: members, min: 1, max: 4, cache: { disk: '0' } },
    },
  });
}
