// A local run scraped by a real Prometheus, with one trainer added and one killed during training. Every panel of the
// job's dashboards must then have data. Writes the rendered dashboards to OUT. Needs `prometheus` on PATH.
// Usage: `node --import tsx test/proof/watch/laptop.ts OUT`

import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { repositoryRoot } from '../../../services/setup/locations.mjs';
import { oneOf } from '../../support/endless-run.ts';
import { runThaw, startThaw, until } from '../../support/thaw-process.ts';
import { metricsEnvironment, server, startPrometheus } from './prometheus.ts';

const out = path.resolve(process.argv[2] ?? 'out/watch');
await mkdir(out, { recursive: true });
const prometheus = await startPrometheus(path.join(out, 'prometheus'));
const from = Date.now() / 1000;
const folder = path.join(out, 'run');
const job = path.join(repositoryRoot, 'examples', 'digits.yaml');
try {
  const thaw = await startThaw(['run', job, '--trainers', '2', '--out', folder, '--fresh', '--overwrite'], {
    cwd: out,
    env: metricsEnvironment,
  });
  await until(thaw, async () => (await prometheus.ask('thaw_coordinator_step > 1')).length > 0);
  await runThaw(['scale', folder, '3'], { cwd: out });
  await delay(10_000);
  process.kill(await oneOf(thaw, 'trainer'), 'SIGKILL');
  await thaw.ended;
  await delay(2000);
  for (const name of ['job', 'internals']) await draw(name);
} finally {
  await prometheus.stop();
}

async function draw(name: string): Promise<void> {
  const board = path.join(repositoryRoot, 'grafana', `${name}.json`);
  const look = path.join(repositoryRoot, 'test', 'proof', 'watch', 'render.ts');
  const args = ['--import', 'tsx', look, board, server, String(from), String(Date.now() / 1000), 'job=digits'];
  const run = promisify(execFile);
  const looked = await run(process.execPath, args, { maxBuffer: 2 ** 26 }).catch((failed: Looked) => failed);
  await writeFile(path.join(out, `${name}.html`), looked.stdout);
  process.stdout.write(`${name}: ${looked.stderr || 'every panel has data\n'}`);
  if (looked.stderr) process.exitCode = 1;
}

interface Looked {
  readonly stdout: string;
  readonly stderr: string;
}
