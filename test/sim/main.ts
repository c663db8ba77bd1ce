// Deterministic simulation testing. `npm run sim -- --seed N [--runs K] [--bug NAME] [--verbose]` runs K seeds starting
// at N, and prints the rate and the fault counts. The first failing run is printed with its faults and last events, and
// the exit status is 1. A seed reproduces exactly at the same commit only, so add any source bug that it finds to
// bugs.json. The network, clocks, disk and a 20-parameter model are simulated; decisions and arithmetic use production
// code.

import { execFileSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { type Run, simulate } from './simulate.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    runs: { type: 'string', default: '1' },
    verbose: { type: 'boolean' },
    bug: { type: 'string' },
  },
});
const print = (line: string): void => void process.stdout.write(`${line}\n`);

const first = values.seed === undefined ? Date.now() % 2 ** 32 : Number(values.seed);
const runs = Number(values.runs);
if (!Number.isInteger(first) || first < 0 || !Number.isInteger(runs) || runs < 1) {
  print(`found --seed ${values.seed} --runs ${values.runs}; expected integers, with seed >= 0 and runs >= 1`);
  process.exitCode = 2;
} else {
  process.exitCode = await runAll();
}

async function runAll(): Promise<number> {
  print(`seeds ${first} to ${first + runs - 1} at ${commit()}`);
  const started = performance.now();
  const faults = new Map<string, number>();
  const refusals = new Map<string, number>();
  for (let seed = first; seed < first + runs; seed++) {
    const run = await simulate(seed, values.verbose ? { print } : {});
    addCounts(faults, run.journal.faults);
    addCounts(refusals, run.journal.refusals);
    if (run.failure !== null) {
      printFailure(run);
      return 1;
    }
  }
  const seconds = (performance.now() - started) / 1000;
  print(`${runs} runs in ${seconds.toFixed(1)} s, ${Math.round((60 * runs) / seconds)} seeds per minute`);
  print(`faults: ${listed(faults)}`);
  print(`frames dropped: ${listed(refusals)}`);
  return 0;
}

function addCounts(to: Map<string, number>, counts: ReadonlyMap<string, number>): void {
  for (const [kind, count] of counts) to.set(kind, (to.get(kind) ?? 0) + count);
}

function listed(counts: ReadonlyMap<string, number>): string {
  return Array.from(counts, ([kind, count]) => `${kind} ${count}`).join(', ') || 'none';
}

function printFailure({ seed, failure, journal }: Run): void {
  print(`faults:\n${journal.faultLines.join('\n')}`);
  print(`last events:\n${journal.newest.join('\n')}`);
  print(`SEED=${seed} at ${commit()}: ${failure}`);
}

function commit(): string {
  return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim();
}
