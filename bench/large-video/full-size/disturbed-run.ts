// Runs a folder's job to its end, and reads its status every two seconds. On the way, it adds a trainer, kills one, and
// kills the coordinator. Everything that it has measured is saved, so a stopped run continues with the next call.

import { existsSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describePhase } from '@thaw/results/describe-phase.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { callJob } from '../../../test/support/call-job.ts';
import { type ResourceUsage, watchResourceUsage } from '../../../test/support/resource-usage.ts';
import type { SimulatedBucket } from '../../../test/support/s3/simulated-bucket.ts';
import { type Relative, startThaw, type ThawOptions, type ThawProcess } from '../../../test/support/thaw-process.ts';
import type { Print } from '../../harness/benchmark.ts';
import type { Reading } from './progress-log.ts';

export interface RunRecord {
  readonly readings: Reading[];
  /** The names of the disturbances that have happened. */
  readonly disturbed: string[];
  peakBytes: ReturnType<ResourceUsage['peakBytes']>;
  downloadedBytes: number;
}

interface Disturbance {
  readonly name: string;
  readonly phase: string;
  /** The share of the phase's samples or steps after which it happens. */
  readonly share: number;
  inject(thaw: ThawProcess, out: string): Promise<unknown>;
}

const disturbances: readonly Disturbance[] = [
  {
    name: 'a second trainer joins',
    phase: 'first pass',
    share: 0.03,
    inject: (_, out) => callJob(out, (jobs, options, done) => jobs.scale({ replicas: 2 }, options, done)),
  },
  { name: 'a trainer is killed', phase: 'lora', share: 0.3, inject: (thaw) => kill(thaw, 'trainer') },
  { name: 'the coordinator is killed', phase: 'lora', share: 0.6, inject: (thaw) => kill(thaw, 'coordinator') },
];

const readingMilliseconds = 2000;

export async function disturbedRun(options: ThawOptions, bucket: SimulatedBucket, print: Print): Promise<RunRecord> {
  const [out, file] = [path.join(options.cwd, 'out'), path.join(options.cwd, 'measured.json')];
  const record: RunRecord = existsSync(file)
    ? JSON.parse(await readFile(file, 'utf8'))
    : { readings: [], disturbed: [], peakBytes: {}, downloadedBytes: 0 };
  if (existsSync(resultFiles(out).report)) return record;
  const args = existsSync(out) ? ['--resume', out] : ['job.yaml', '--out', out];
  const trainers = record.disturbed.length > 0 ? 2 : 1;
  const thaw = await startThaw(['run', ...args, '--trainers', `${trainers}`], options);
  // Ctrl-C reaches the run too, which needs the bucket until it has saved its checkpoint.
  process.once('SIGINT', () => print('stopping; the same command continues this run'));
  const [usage, before] = [watchResourceUsage(thaw), structuredClone(record)];
  let [readAt, logged, isOver] = [performance.now(), 0, false];
  while (!isOver) {
    isOver = await Promise.race([thaw.ended.then(() => true), delay(readingMilliseconds, false)]);
    const { share, ...reading } = await readStatus(out, record.readings.at(-1), thaw);
    record.readings.push({ ...reading, seconds: (performance.now() - readAt) / 1000 });
    readAt = performance.now();
    const due = disturbances.find(({ name }) => !record.disturbed.includes(name));
    if (due?.phase === reading.phase && share >= due.share) {
      await due.inject(thaw, out);
      record.disturbed.push(due.name);
      print(`${reading.text}: ${due.name}`);
    }
    for (const [role, bytes] of Object.entries(usage.peakBytes()))
      record.peakBytes = {
        ...record.peakBytes,
        [role]: Math.max(bytes, before.peakBytes[role as Relative['role']] ?? 0),
      };
    record.downloadedBytes = before.downloadedBytes + bucket.counts.featureBytes;
    await writeFile(file, JSON.stringify(record));
    await appendFile(path.join(options.cwd, 'run.log'), thaw.stderr().slice(logged));
    logged = thaw.stderr().length;
  }
  const { status, said } = await thaw.ended;
  if (status !== 0) throw new Error(`thaw run exited with ${status}:\n${said.slice(-2000)}`);
  return record;
}

const phaseOfOperation: Readonly<Record<string, string>> = {
  Starting: 'startup',
  Searching: 'head search',
  Preprocessing: 'first pass',
  Extracting: 'first pass',
  Testing: 'test',
  Exporting: 'export',
  Succeeded: 'export',
};

/** A wait belongs to the phase that it interrupts. Without a coordinator, the text is the terminal's last line. */
async function readStatus(out: string, last: Reading | undefined, thaw: ThawProcess) {
  const status = await callJob(out, (jobs, options, done) => jobs.get({}, options, done)).catch(() => null);
  const { progress } = status ?? {};
  if (!status || !progress?.outlook) {
    const text = thaw.stderr().trimEnd().split('\n').at(-1) ?? '';
    return { phase: last?.phase ?? 'listing', text, phaseSecondsLeft: 0, secondsLeft: 0, share: 0 };
  }
  const { operation, samplesDone, samplesPlanned } = progress.outlook;
  const isInStage = operation === 'Training' || operation === 'Validating';
  const named = phaseOfOperation[operation] ?? last?.phase ?? 'startup';
  // A stage may extract features too.
  const phase = isInStage || (named === 'first pass' && progress.step > 0) ? progress.stageName : named;
  const activity = describePhase({ ...status, progress: { ...progress, phaseRemainingSeconds: 0 } });
  return {
    phase,
    text: `${activity}, step ${progress.step}`,
    phaseSecondsLeft: operation === 'Training' || phase === named ? progress.phaseRemainingSeconds : 0,
    secondsLeft: progress.remainingSeconds,
    share: phase === 'first pass' ? samplesDone / samplesPlanned : progress.stepInEpoch / progress.stepsInEpoch,
  };
}

async function kill(thaw: ThawProcess, role: Relative['role']): Promise<void> {
  const victim = (await thaw.family()).find((one) => one.role === role);
  if (!victim) throw new Error(`the run has no ${role}`);
  process.kill(victim.pid, 'SIGKILL');
}
