// A two-trainer run that would last for hours, for tests that stop it or remove one of its resources.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { resultFiles } from '@thaw/results/result-files.ts';
import { writeTinyJob } from './fixtures/tiny-job.ts';
import { eventsOf, type Relative, startThaw, type ThawProcess, until } from './thaw-process.ts';

export interface EndlessRun {
  readonly thaw: ThawProcess;
  readonly out: string;
}

const endless = { name: 'endless', trainable: ['head/**'], epochs: 100_000 };

export async function writeEndlessJob(folder: string): Promise<void> {
  await writeTinyJob(folder, { changes: { spec: { train: { schedule: { stages: [endless] } } } } });
}

/** Starts the job in `folder`, and returns once it has trained an epoch. */
export async function aRunUnderWay(folder: string, name: string, env: NodeJS.ProcessEnv = {}): Promise<EndlessRun> {
  const out = path.join(folder, name);
  const thaw = await startThaw(['run', 'job.yaml', '--trainers', '2', '--out', out, '--json'], { cwd: folder, env });
  await until(thaw, () => eventsOf(thaw.stdout()).find(({ kind }) => kind === 'epochEvaluated'));
  return { thaw, out };
}

export async function oneOf(thaw: ThawProcess, role: Relative['role']): Promise<number> {
  const found = (await thaw.family()).find((relative) => relative.role === role);
  assert.ok(found, `no ${role} is running`);
  return found.pid;
}

export async function assertNothingLeft(thaw: ThawProcess): Promise<void> {
  assert.deepEqual(await thaw.family(), []);
  assert.deepEqual(await thaw.temporaryFiles(), []);
}

export async function markOf(out: string): Promise<{ readonly pid: number | null; readonly state: string }> {
  return JSON.parse(await readFile(resultFiles(out).jobMark, 'utf8')) as { pid: number | null; state: string };
}
