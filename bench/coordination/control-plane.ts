// Coordinator overhead as the device count grows: a real coordinator, gRPC and nats-server, with hundreds of simulated
// devices in two processes. Everything shares this machine's cores. The coordinator's CPU time is accurate, but
// latencies include the work of all devices, which a cluster would spread out.

import { type ChildProcess, fork } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { Announcement } from '@thaw/coordinator/run-job.ts';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { type NatsServer, natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { nextMessage } from '../harness/next-message.ts';
import { type Spread, spreadOf } from '../harness/statistics.ts';
import type { ControlPlaneCoordinator } from './control-plane-coordinator.ts';
import type { ControlPlaneDevices, DeviceFigures } from './control-plane-devices.ts';

export interface ControlPlaneResult {
  readonly devices: number;
  readonly steps: number;
  readonly stepMilliseconds: number;
  /** CPU time of the coordinator, per second of training and per step. */
  readonly coordinatorCpuPerSecond: number;
  readonly coordinatorCpuMillisecondsPerStep: number;
  /** Time per step until the last device has all announcements. */
  readonly announceMilliseconds: Spread;
  /** Time from a scale-down by one device until all others finish a step in the next generation. */
  readonly changeMilliseconds: Spread;
}

const deviceProcesses = 2;
const stepMilliseconds = 100;
const shards = 256;
const changes = 3;
/** Number of steps that warm up the JIT compiler and caches. */
const warmSteps = 3;
const pollMilliseconds = 50;
const patienceMilliseconds = 120_000;

export async function benchControlPlane(
  { members: counts = [8, 64, 256], seconds = 15 }: BenchmarkOptions,
  print: Print,
): Promise<ControlPlaneResult[]> {
  const file = natsServerFile();
  if (!file) throw new Error('nats-server is missing: run ./thaw once to install it');
  const results: ControlPlaneResult[] = [];
  print(header);
  for (const devices of counts) {
    const folder = await mkdtemp(path.join(tmpdir(), 'thaw-control-plane-'));
    const nats = await startNatsServer(file, ['-js', '-sd', path.join(folder, 'jetstream')]);
    const children: ChildProcess[] = [];
    try {
      const result = await measure({ devices, seconds, folder, nats }, children);
      print(lineOf(result));
      results.push(result);
    } finally {
      for (const child of children) child.kill('SIGKILL');
      await nats.stop();
      await rm(folder, { recursive: true, force: true });
    }
  }
  return results;
}

interface Setting {
  readonly devices: number;
  readonly seconds: number;
  readonly folder: string;
  readonly nats: NatsServer;
}

async function measure(setting: Setting, children: ChildProcess[]): Promise<ControlPlaneResult> {
  const { devices, seconds, folder, nats } = setting;
  const out = path.join(folder, 'out');
  const cache = path.join(folder, 'cache');
  const options: ControlPlaneCoordinator = { out, cache, natsUrl: nats.url, devices, shards };
  const coordinator = start('./control-plane-coordinator.ts', options, children);
  const { grpcPort } = await nextMessage<Announcement>(coordinator);
  const address = `127.0.0.1:${grpcPort}`;
  const each = devices / deviceProcesses;
  const hosts = Array.from({ length: deviceProcesses }, (_, i): ChildProcess => {
    const some: ControlPlaneDevices = { address, first: i * each, count: each, shards, stepMilliseconds };
    return start('./control-plane-devices.ts', some, children);
  });
  // Training starts before the last devices have joined.
  const joined = stepsOf(await seen(hosts, (figures) => newest(figures, 0).devices >= devices));
  await seen(hosts, (figures) => stepsOf(figures).size > joined.size + warmSteps);
  const before = { cpu: cpuSeconds([coordinator.pid ?? 0]), at: performance.now(), steps: stepsOf(await ask(hosts)) };
  await delay(seconds * 1000);
  const cpu = cpuSeconds([coordinator.pid ?? 0]) - before.cpu;
  const elapsed = (performance.now() - before.at) / 1000;
  const latencies = [...stepsOf(await ask(hosts))].filter(([step]) => !before.steps.has(step)).map(([, took]) => took);
  const changed: number[] = [];
  for (let i = 1; i <= changes; i++) changed.push(await changeTo(address, devices - i, hosts));
  return {
    devices,
    steps: latencies.length,
    stepMilliseconds: (elapsed * 1000) / latencies.length,
    coordinatorCpuPerSecond: cpu / elapsed,
    coordinatorCpuMillisecondsPerStep: (cpu * 1000) / latencies.length,
    announceMilliseconds: spreadOf(latencies),
    changeMilliseconds: spreadOf(changed),
  };
}

/** Returns the milliseconds until that many devices finish a step in a new generation. */
async function changeTo(address: string, replicas: number, hosts: readonly ChildProcess[]): Promise<number> {
  const known = Math.max(...(await ask(hosts)).flatMap(({ generations }) => generations.map(([number]) => number)));
  const jobs = connectJobs(address);
  const started = performance.timeOrigin + performance.now();
  try {
    await new Promise<void>((resolve, reject) => {
      jobs.scale({ replicas }, (error) => (error ? reject(error) : resolve()));
    });
    const figures = await seen(hosts, (all) => newest(all, known).devices >= replicas);
    return newest(figures, known).at - started;
  } finally {
    jobs.close();
  }
}

function newest(figures: readonly DeviceFigures[], known: number): { readonly at: number; readonly devices: number } {
  const later = figures.flatMap(({ generations }) => generations.filter(([number]) => number > known));
  const last = Math.max(...later.map(([number]) => number));
  const ofLast = later.filter(([number]) => number === last);
  const devices = ofLast.reduce((sum, [, , count]) => sum + count, 0);
  return { devices, at: Math.max(...ofLast.map(([, at]) => at)) };
}

/** The longest wait of any device, per step. */
function stepsOf(figures: readonly DeviceFigures[]): Map<number, number> {
  const steps = new Map<number, number>();
  for (const [step, took] of figures.flatMap(({ announceMilliseconds }) => announceMilliseconds)) {
    steps.set(step, Math.max(steps.get(step) ?? 0, took));
  }
  return steps;
}

async function seen(
  hosts: readonly ChildProcess[],
  isEnough: (figures: readonly DeviceFigures[]) => boolean,
): Promise<readonly DeviceFigures[]> {
  const until = performance.now() + patienceMilliseconds;
  for (;;) {
    const figures = await ask(hosts);
    if (isEnough(figures)) return figures;
    if (performance.now() > until) throw new Error(`devices made no progress in ${patienceMilliseconds / 1000} s`);
    await delay(pollMilliseconds);
  }
}

function ask(hosts: readonly ChildProcess[]): Promise<readonly DeviceFigures[]> {
  return Promise.all(
    hosts.map((host) => {
      const answered = nextMessage<DeviceFigures>(host);
      host.send('figures');
      return answered;
    }),
  );
}

function start(file: string, options: object, children: ChildProcess[]): ChildProcess {
  const child = fork(fileURLToPath(new URL(file, import.meta.url)), [JSON.stringify(options)], {
    execArgv: ['--import', 'tsx'],
  });
  children.push(child);
  return child;
}

const header =
  'devices   steps     ms/step       coordinator CPU: load     ms/step   announce ms (10 % to 90 %)  change ms (p90)';

function lineOf(result: ControlPlaneResult): string {
  const { announceMilliseconds: announce, changeMilliseconds: change } = result;
  return [
    String(result.devices).padStart(7),
    String(result.steps).padStart(7),
    result.stepMilliseconds.toFixed(0).padStart(11),
    `${(result.coordinatorCpuPerSecond * 100).toFixed(1)} %`.padStart(27),
    result.coordinatorCpuMillisecondsPerStep.toFixed(2).padStart(11),
    `${announce.median.toFixed(0)} (${announce.low.toFixed(0)} to ${announce.high.toFixed(0)})`.padStart(28),
    `${change.median.toFixed(0)} (${change.high.toFixed(0)})`.padStart(16),
  ].join(' ');
}
