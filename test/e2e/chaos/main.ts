// `npm run chaos -- [--seed N] [--runs K]` runs a small real job K times, each time with one to five faults generated
// from the run's seed. Every run must produce the weights of an undisturbed run. Prints the faults, the recovery time
// for each kind, and the seed and folder of every failed run. `--only TEXT` selects the fault kinds whose name contains
// TEXT. Requires root, `nft` and `tc`; unsupported faults are listed and skipped. The first SIGINT or SIGTERM stops
// after the current run and prints the results so far. Runs with odd seeds spread their trainers over two nodes. A run
// that draws a denied prefix reads its images from a bucket, and must recover the skipped samples instead of the weights.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import type { SimulatedBucket } from '../../support/s3/simulated-bucket.ts';
import { canMountDisks } from '../../support/small-disk.ts';
import { fromBucket, serveImages, stepsOf, writeChaosJob } from './chaos-job.ts';
import type { Fault } from './fault.ts';
import { possibleFaults } from './faults/all-faults.ts';
import { denialKind, deniedSamples, deniedStepsMax } from './faults/denied-prefix.ts';
import { canBreakNetworks } from './network.ts';
import { type Played, type PlayOptions, play } from './play.ts';
import { drawSchedule, type Schedule, triggerText } from './schedule.ts';
import { tableOf } from './table.ts';

const { values } = parseArgs({
  options: { seed: { type: 'string' }, runs: { type: 'string', default: '1' }, only: { type: 'string', default: '' } },
});
/** About six seconds of training with one trainer on two cores. */
const job = { epochs: 14 };
const print = (line: string): void => void process.stdout.write(`${line}\n`);

let isStopping = false;
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    isStopping = true;
    print(`${signal}: stopping after the current run`);
  });
}

const first = values.seed === undefined ? Date.now() % 2 ** 24 : Number(values.seed);
const runs = Number(values.runs);
if (!Number.isInteger(first) || first < 0 || !Number.isInteger(runs) || runs < 1) {
  print(`found --seed ${values.seed} --runs ${values.runs}; expected a non-negative and a positive integer`);
  process.exitCode = 2;
} else {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-chaos-'));
  await writeChaosJob(folder, job);
  const bucket = await serveImages(folder);
  process.exitCode = await runAll(folder, bucket).finally(bucket.close);
}

async function runAll(folder: string, bucket: SimulatedBucket): Promise<number> {
  const { possible, missing } = await possibleFaults(bucket);
  const faults = possible.filter(({ kind }) => kind.includes(values.only));
  if (faults.length === 0) {
    const kinds = new Set(possible.map(({ kind }) => kind));
    print(`found --only ${values.only}; expected a substring of one of: ${[...kinds].join(', ')}`);
    await rm(folder, { recursive: true });
    return 2;
  }
  if (missing.length > 0) print(`SKIPPED, unsupported for this machine or user: ${missing.join(', ')}`);
  print(`seeds ${first} to ${first + runs - 1}, faults: ${[...new Set(faults.map(({ kind }) => kind))].join(', ')}`);
  const options = { folder, env: bucket.env, ownNetwork: await canBreakNetworks(), ownDisks: await canMountDisks() };
  const wanted = await play({ seed: 0, trainers: 2, planned: [] }, { ...options, name: 'undisturbed' });
  await wanted.remove();
  print(`undisturbed: ${wanted.weightsDigest} in ${wanted.seconds.toFixed(1)} s\n${tableOf([wanted])}`);
  const played: Played[] = [];
  let failed = 0;
  try {
    for (let seed = first; seed < first + runs && !isStopping; seed++) {
      const ended = await runOne(seed, faults, options);
      played.push(ended);
      const problem = await problemOf(ended, wanted.weightsDigest);
      printRun(seed, ended, problem);
      if (problem === null) await ended.remove();
      else failed += 1;
    }
  } finally {
    const passed = `${played.length - failed} of ${played.length} runs`;
    print(`${tableOf(played)}\n${passed} passed`);
  }
  if (failed > 0) print(`the files of the failed runs are in ${folder}`);
  else await rm(folder, { recursive: true, force: true });
  return failed > 0 || played.length < runs || wanted.weightsDigest === null ? 1 : 0;
}

async function runOne(seed: number, faults: readonly Fault[], options: Omit<PlayOptions, 'name'>): Promise<Played> {
  const schedule: Schedule = drawSchedule(seed, faults, stepsOf(job));
  const isDenied = schedule.planned.some(({ fault }) => fault.kind === denialKind);
  // The bucket cannot be reached from another network namespace, without which a network fault would hit the machine.
  const planned = schedule.planned.filter(({ fault }) => !isDenied || fault.isPossible !== canBreakNetworks);
  // The job must outlast the coordinator's pause before it reads the samples again.
  const slow = { from: deniedStepsMax, milliseconds: 150, until: { step: stepsOf(job) - 50, delayMilliseconds: 0 } };
  const inBucket = isDenied && { ownNetwork: false, set: fromBucket, slow };
  const plan = planned.map(({ fault, when }) => `${fault.kind} at ${triggerText(when)}`);
  print(`seed ${seed}: ${schedule.trainers} trainers; ${plan.join('; ')}`);
  return play({ ...schedule, planned }, { ...options, ...inBucket, name: `seed-${seed}`, hasNodes: seed % 2 === 1 });
}

async function problemOf(
  { ended, weightsDigest, happened, out }: Played,
  wanted: string | null,
): Promise<string | null> {
  if (!ended) return 'the run timed out';
  if (ended.status !== 0) return `the run exited with status ${ended.status}: ${ended.said}`;
  if (happened.some(({ kind }) => kind === denialKind)) {
    const { skipped, lost } = await deniedSamples(out);
    print(`  ${skipped} samples were skipped`);
    if (skipped + lost > 0) return lost === 0 ? null : `${lost} denied samples did not return`;
  }
  return weightsDigest === wanted ? null : `the weights differ: ${weightsDigest}`;
}

function printRun(seed: number, { happened, resumed, seconds }: Played, problem: string | null): void {
  for (const { description } of happened) print(`  ${description}`);
  const resumes = resumed > 0 ? `, resumed ${resumed} times` : '';
  print(problem === null ? `  passed in ${seconds.toFixed(1)} s${resumes}` : `  SEED=${seed}: ${problem}`);
}
