// Injects each alert's fault into a small local run and checks that the alert fires, and that none fires on a healthy
// run. Time is sped up 15 times: a minute in the rules is four seconds here. Needs `prometheus` on PATH.
// Usage: `node --import tsx test/proof/watch/alerts.ts [CASE…]`

import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { repositoryRoot } from '../../../services/setup/locations.mjs';
import { oneOf } from '../../support/endless-run.ts';
import type { ImagesOptions } from '../../support/fixtures/tiny-images.ts';
import { type Fields, writeTinyJob } from '../../support/fixtures/tiny-job.ts';
import { eventsOf, killAll, startThaw, type ThawProcess, until } from '../../support/thaw-process.ts';
import { metricsEnvironment, startPrometheus } from './prometheus.ts';

const secondsOfMinute = 4;
const caseSeconds = 120;
const wellSeconds = 60;
const endless = { name: 'endless', trainable: ['head/**'], epochs: 100_000 };

interface Case {
  readonly alerts: readonly string[];
  readonly trainers?: number;
  readonly images?: ImagesOptions;
  readonly train?: Fields;
  readonly spec?: Fields;
  readonly prepare?: (folder: string) => Promise<void>;
  /** Injects the fault until the signal aborts. */
  readonly fault?: (thaw: ThawProcess, signal: AbortSignal) => Promise<void>;
}

const cases: Readonly<Record<string, Case>> = {
  healthy: { alerts: [] },
  'straggler-of-six': {
    trainers: 6,
    alerts: ['ThawGoodputLow', 'ThawTrainerSlow'],
    spec: { trainers: { max: 6 } },
    async fault(thaw, signal) {
      const pid = await oneOf(thaw, 'trainer');
      while (!signal.aborted) await held(pid, 950, 50);
    },
  },
  'slow-trainer': {
    alerts: ['ThawTrainerSlow'],
    async fault(thaw, signal) {
      const pid = await oneOf(thaw, 'trainer');
      while (!signal.aborted) await held(pid, 80, 20);
    },
  },
  'crashing-trainers': {
    alerts: ['ThawTrainersFlap'],
    async fault(thaw, signal) {
      while (!signal.aborted) {
        const [one] = (await thaw.family()).filter(({ role }) => role === 'trainer');
        if (one) process.kill(one.pid, 'SIGKILL');
        await delay(4000);
      }
    },
  },
  'no-trainers': {
    alerts: ['ThawTooFewTrainers', 'ThawNoProgress'],
    async fault(thaw) {
      process.kill(thaw.pid, 'SIGSTOP');
      for (const { pid, role } of await thaw.family()) if (role === 'trainer') process.kill(pid, 'SIGKILL');
    },
  },
  'non-finite-loss': {
    alerts: ['ThawNotANumber'],
    // An epoch must last several seconds, because the job fails once all steps of an epoch are skipped.
    images: { perClass: 2000 },
    train: { onNonFinite: 'skipStep', optimizer: { adam: undefined, sgd: { learningRate: 1e30 } } },
  },
  'stale-checkpoint': {
    alerts: ['ThawSnapshotOld'],
    spec: { snapshot: { everySeconds: 0.1 } },
    async fault(thaw, signal) {
      const trainers = (await thaw.family()).filter(({ role }) => role === 'trainer');
      while (!signal.aborted) await Promise.all(trainers.map(({ pid }) => held(pid, 3000, 100)));
    },
  },
  'corrupt-images': {
    alerts: ['ThawBadSamples'],
    spec: { data: { maxBadSamples: 0.9 } },
    async prepare(folder) {
      const names = (await readdir(folder, { recursive: true })).filter((name) => /\.(png|jpe?g)$/.test(name));
      for (const name of names.filter((_, i) => i % 5 === 0)) await writeFile(path.join(folder, name), 'no picture');
    },
  },
};

/** Alternately pauses and resumes the process for a few milliseconds. */
async function held(pid: number, frozen: number, free: number): Promise<void> {
  process.kill(pid, 'SIGSTOP');
  await delay(frozen);
  process.kill(pid, 'SIGCONT');
  await delay(free);
}

/** Collects the names of firing alerts until all expected ones have fired or the time is up. */
async function fired(
  folder: string,
  rules: string,
  { trainers = 2, alerts, images = {}, train, spec, prepare, fault }: Case,
): Promise<Set<string>> {
  const names = new Set<string>();
  await writeTinyJob(folder, {
    images,
    changes: { spec: { ...spec, train: { schedule: { stages: [endless] }, ...train } } },
  });
  await prepare?.(folder);
  const prometheus = await startPrometheus(path.join(folder, 'prometheus'), rules);
  const ending = new AbortController();
  const args = ['run', 'job.yaml', '--trainers', String(trainers), '--out', path.join(folder, 'out'), '--json'];
  const thaw = await startThaw(args, { cwd: folder, env: metricsEnvironment });
  try {
    await until(thaw, () =>
      eventsOf(thaw.stdout()).find(({ kind }) => kind === 'epochTrained' || kind === 'stageStarted'),
    );
    const doing = fault?.(thaw, ending.signal);
    doing?.catch((error: Error) => process.stderr.write(`${error.message}\n`));
    const end = performance.now() + (alerts.length > 0 ? caseSeconds : wellSeconds) * 1000;
    while (performance.now() < end && !(alerts.length > 0 && alerts.every((name) => names.has(name)))) {
      const found = await prometheus.ask('ALERTS{alertstate="firing"}');
      for (const { metric } of found) names.add(metric.alertname ?? '');
      await delay(500);
    }
  } finally {
    ending.abort();
    await killAll(thaw);
    await prometheus.stop();
  }
  return names;
}

const text = await readFile(path.join(repositoryRoot, 'grafana', 'alerts.yaml'), 'utf8');
const rules = text.replace(/\b(\d+)m\b/g, (_whole, minutes: string) => `${Number(minutes) * secondsOfMinute}s`);
const wanted = process.argv.slice(2);
for (const [name, one] of Object.entries(cases)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-alerts-'));
  const found = [...(await fired(folder, rules, one))].sort();
  await rm(folder, { recursive: true, force: true });
  const isRight = found.join() === [...one.alerts].sort().join();
  process.stdout.write(`${isRight ? '' : 'FAILED '}${name}: ${found.join(', ') || 'no alert'}\n`);
  if (!isRight) process.exitCode = 1;
}
