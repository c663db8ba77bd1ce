// Checks how the real TensorBoard and MLflow show a run that is stopped and resumed, with MLflow unreachable for part
// of it. PYTHON must have both installed. Writes screenshots to OUT.
// Usage: `node --import tsx test/proof/watch/trackers.ts PYTHON OUT`

import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { chromiumFile, withPage } from '../../support/chromium.ts';
import { writeTinyJob } from '../../support/fixtures/tiny-job.ts';
import { eventsOf, startThaw, type ThawProcess, until } from '../../support/thaw-process.ts';

const [python, given = 'out/trackers'] = process.argv.slice(2);
assert.ok(python, 'expected a Python with tensorboard and mlflow');
const folder = path.resolve(given);
const epochs = 15;
const ports = { mlflow: 5057, way: 5058, tensorboard: 6007 };
const shownTo = `http://127.0.0.1:${ports.way}`;
const env = { MLFLOW_TRACKING_URI: shownTo, MLFLOW_EXPERIMENT_NAME: 'proof' };

await rm(folder, { recursive: true, force: true });
await mkdir(folder, { recursive: true });
const servers = [
  start('mlflow', 'server', '--backend-store-uri', `sqlite:///${folder}/mlflow.db`, '--port', String(ports.mlflow)),
  start('tensorboard.main', '--logdir', folder, '--port', String(ports.tensorboard)),
];
const way = openWay();
try {
  for (const port of [ports.mlflow, ports.tensorboard]) await answering(`http://127.0.0.1:${port}/`);
  const stages = ['head', 'last-block'].map((name, i) => ({
    ...{ name, epochs },
    trainable: ['head/**', ...(i === 0 ? [] : ['last(1)'])],
  }));
  const changes = { spec: { train: { microBatch: 2, schedule: { stages } } } };
  await writeTinyJob(folder, { images: { perClass: 60 }, changes });
  const first = await startThaw(['run', 'job.yaml', '--out', 'tiny', '--json', '--fresh'], { cwd: folder, env });
  await epoch(first, 3);
  way.cut();
  await epoch(first, 9);
  first.kill('SIGINT');
  const stopped = await first.ended;
  assert.equal(
    stopped.said.match(/MLflow at/g)?.length,
    2,
    'expected warnings for the outage and the unlogged outcome',
  );
  way.mend();
  const second = await startThaw(['run', '--resume', 'tiny', '--json'], { cwd: folder, env });
  const { status, said } = await second.ended;
  assert.equal(status, 0, said);
  assert.doesNotMatch(said, /MLflow/);
  check();
  await drawPages();
} finally {
  way.close();
  for (const { pid } of servers) if (pid !== undefined) process.kill(-pid, 'SIGTERM');
}

function start(module: string, ...args: readonly string[]): ChildProcess {
  const stdio = ['ignore', 'ignore', 'ignore'] as const;
  return spawn(python as string, ['-m', module, ...args, '--host', '127.0.0.1'], { stdio: [...stdio], detached: true });
}

/** A proxy to MLflow that can be disconnected. */
function openWay() {
  const sockets = new Set<Socket>();
  let isCut = false;
  const server = createServer((near) => {
    if (isCut) return near.destroy();
    const far = connect(ports.mlflow, '127.0.0.1');
    for (const socket of [near, far]) sockets.add(socket.on('error', () => near.destroy()));
    return near.pipe(far).pipe(near);
  }).listen(ports.way, '127.0.0.1');
  const end = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    cut() {
      isCut = true;
      end();
    },
    mend() {
      isCut = false;
    },
    close() {
      end();
      server.close();
    },
  };
}

async function answering(url: string): Promise<void> {
  while (!(await fetch(url).catch(() => null))?.ok) await delay(500);
}

async function epoch(thaw: ThawProcess, number: number): Promise<void> {
  await until(thaw, () => eventsOf(thaw.stdout()).find((one) => one.kind === 'epochEvaluated' && one.epoch === number));
}

interface Curves {
  readonly [name: string]: { readonly steps: readonly number[]; readonly last: number };
}
interface Shown {
  readonly tensorboard: Readonly<Record<'train' | 'validation' | 'test', Curves>>;
  readonly mlflow: readonly {
    readonly status: string;
    readonly curves: Curves;
    readonly params: Readonly<Record<string, string>>;
  }[];
}

function check(): void {
  const script = path.join(import.meta.dirname, 'trackers.py');
  const board = path.join(folder, 'tiny', 'tensorboard');
  const { tensorboard, mlflow } = JSON.parse(
    execFileSync(python as string, [script, board, `http://127.0.0.1:${ports.mlflow}`], { encoding: 'utf8' }),
  ) as Shown;
  const all = Array.from({ length: 2 * epochs }, (_, i) => i);
  const [run] = mlflow;
  assert.equal(mlflow.length, 1, 'a resumed job must reuse its MLflow run');
  assert.equal(run?.status, 'FINISHED');
  assert.equal(run.params['train.seed'], '7');
  for (const name of ['loss', 'val_loss', 'val_accuracy']) assert.deepEqual(run.curves[name]?.steps, all, name);
  for (const set of ['train', 'validation'] as const) assert.deepEqual(tensorboard[set].epoch_loss?.steps, all, set);
  assert.ok(Math.abs((tensorboard.test.epoch_loss?.last ?? -1) - (run.curves.test_loss?.last ?? -2)) < 1e-6);
  console.log(`TensorBoard and MLflow show each of ${all.length} epochs once, and the test metrics`);
}

async function drawPages(): Promise<void> {
  const browser = chromiumFile();
  if (browser === null) return;
  const pages = {
    tensorboard: `http://127.0.0.1:${ports.tensorboard}/#timeseries`,
    mlflow: `http://127.0.0.1:${ports.mlflow}/#/experiments/1/runs`,
  };
  for (const [name, url] of Object.entries(pages)) {
    await withPage(browser, url, async (page) => {
      await page.show({ width: 1300, height: 900 });
      await delay(10_000);
      await writeFile(path.join(folder, `${name}.png`), await page.picture());
    });
  }
}
