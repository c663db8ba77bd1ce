import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { engineDirectory } from '../../packages/setup/locations.mjs';
import { h100, scriptGpus } from '../../test/support/fixtures/scripted-gpus.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { skipWithoutEngine } from '../../test/support/needed-parts.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { eventsOf, killAll, type Relative, startThaw, until } from '../../test/support/thaw-process.ts';

/** A job that outlasts the questions of a test, also on a busy machine. */
const stages = [{ name: 'head', trainable: ['head/**'], epochs: 10_000 }];
const lasting = { changes: { spec: { train: { schedule: { stages } } } } };

it('only the coordinator process receives the S3 credentials', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, lasting);
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hunter2' };
  const thaw = await startThaw(['run', 'job.yaml', '--json'], { cwd: folder, env });
  try {
    await until(thaw, () => eventsOf(thaw.stdout()).some(({ kind }) => kind === 'trainerJoined'));
    const family = (await thaw.family()).filter(({ role }) => role !== 'other');
    const knows: Partial<Record<Relative['role'], boolean>> = {};
    for (const { pid, role } of family) {
      knows[role] = (await readFile(`/proc/${pid}/environ`, 'latin1')).includes('hunter2');
    }
    assert.deepEqual(knows, { coordinator: true, 'nats-server': false, trainer: false });
  } finally {
    await killAll(thaw);
  }
});

it('a job that the coordinator rejects leaves no trainer process and no output folder', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { changes: { spec: { data: { source: 'file:nowhere' } } } });
  const thaw = await startThaw(['run', 'job.yaml'], { cwd: folder });
  assert.match((await thaw.ended).stderr, /SourceNotFound/);
  assert.deepEqual([await thaw.family(), existsSync(path.join(folder, 'out'))], [[], false]);
});

it('each trainer process sees only its own GPU', { skip: await skipWithoutEngine() }, async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { changes: { spec: { trainers: { replicas: 2, gpus: 1 } } } });
  const thaw = await startThaw(['run', 'job.yaml'], {
    cwd: folder,
    env: {
      PATH: await scriptGpus(folder, [h100, h100]),
      CUDA_VISIBLE_DEVICES: undefined,
      THAW_CACHE: await cacheWithCuda(folder),
    },
  });
  const seen = new Set<string>();
  try {
    await until(thaw, async () => {
      const trainers = (await thaw.family()).filter(({ role }) => role === 'trainer');
      for (const { pid } of trainers) {
        const environment = await readFile(`/proc/${pid}/environ`, 'latin1').catch(() => '');
        if (environment === '') continue; // The process has exited.
        seen.add(/^CUDA_VISIBLE_DEVICES=(.*)$/m.exec(environment.replaceAll('\0', '\n'))?.[1] ?? 'all');
      }
      return seen.size === 2 || undefined;
    });
    assert.deepEqual([...seen].sort(), ['GPU-0', 'GPU-1']);
  } finally {
    await killAll(thaw);
  }
});

/** This machine's TensorFlow with a folder for NVIDIA's libraries beside it: without one, no run with GPUs starts. */
async function cacheWithCuda(folder: string): Promise<string> {
  const cache = await ownCache(path.join(folder, 'cache'));
  const shared = engineDirectory(process.env);
  const engines = path.join(cache, 'engine');
  await rm(engines);
  await mkdir(path.join(engines, path.basename(shared), 'nvidia'), { recursive: true });
  await symlink(path.join(shared, 'tensorflow'), path.join(engines, path.basename(shared), 'tensorflow'));
  return cache;
}

it('the coordinator serves Prometheus metrics on the given port, and trainers on the following ports', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, lasting);
  const port = await freePorts(2);
  const thaw = await startThaw(['run', 'job.yaml'], { cwd: folder, env: { THAW_METRICS_LISTEN: `127.0.0.1:${port}` } });
  const isRequested = (at: number) => fetch(`http://127.0.0.1:${at}/ready`).catch(() => undefined);
  try {
    await until(thaw, async () => (await isRequested(port + 1))?.status === 200 || undefined);
    assert.equal((await isRequested(port))?.status, 200);
    assert.match(
      await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(),
      /^thaw_coordinator_generation\{finetunejob="tiny"\} 1$/m,
    );
    assert.match(
      await (await fetch(`http://127.0.0.1:${port + 1}/metrics`)).text(),
      /^thaw_trainer_generation\{finetunejob="tiny",trainer="trainer-0"\} \d+$/m,
    );
  } finally {
    await killAll(thaw);
  }
});
