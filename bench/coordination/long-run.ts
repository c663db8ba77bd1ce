// An endless run of the digits example with two trainers, for measuring step progress under injected faults. Epochs are
// long and the validation set is small, so that neither distorts the cost of a fault.

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { parse, stringify } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { type StepLog, stepLog } from '../../test/support/step-log.ts';
import { eventsOf, killAll, startThaw, type ThawProcess, until } from '../../test/support/thaw-process.ts';

export interface LongRun {
  readonly thaw: ThawProcess;
  readonly log: StepLog;
  readonly stepsPerEpoch: number;
}

const trainers = 2;
const epochs = 10_000;
const split = { train: 0.96, validation: 0.02, test: 0.02 };

interface Job {
  readonly spec: {
    readonly data: object;
    readonly train: { microBatch: number; readonly schedule: { stages: object[] } };
  };
}

/** Starts measuring at the first step, and kills any remaining processes at the end. */
export async function withLongRun<Result>(measure: (run: LongRun) => Promise<Result>): Promise<Result> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-long-run-'));
  await writeFile(path.join(folder, 'job.yaml'), await longJob());
  const env = { THAW_LOG_LEVEL: 'debug' };
  const args = ['run', 'job.yaml', '--trainers', String(trainers), '--out', 'out', '--fresh', '--json'];
  const thaw = await startThaw(args, { cwd: folder, env });
  try {
    const log = stepLog(resultFiles(path.join(folder, 'out')).logs);
    await firstStep(thaw, log);
    return await measure({ thaw, log, stepsPerEpoch: stepsPerEpoch(thaw) });
  } finally {
    await killAll(thaw);
    await rm(folder, { recursive: true, force: true });
  }
}

/** Returns the example job with only its last stage. */
async function longJob(): Promise<string> {
  const text = await readFile(path.join(repositoryRoot, 'examples', 'digits.yaml'), 'utf8');
  const job = parse(text) as Job;
  const { data, train } = job.spec;
  Object.assign(data, { split });
  train.microBatch = 8;
  train.schedule.stages = [{ ...train.schedule.stages.at(-1), epochs, advanceOn: undefined, onEnter: undefined }];
  return stringify(job);
}

function stepsPerEpoch(thaw: ThawProcess): number {
  const started = eventsOf(thaw.stdout()).find(({ kind }) => kind === 'stageStarted') as
    | { stepsMax: number }
    | undefined;
  if (!started) throw new Error('the run is training but emitted no stageStarted event');
  return started.stepsMax / epochs;
}

async function firstStep(thaw: ThawProcess, log: StepLog): Promise<void> {
  await until(thaw, async () => {
    await delay(100);
    await log.read();
    return log.newest > 0;
  });
}
