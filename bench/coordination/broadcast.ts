// Broadcast of weights from one coordinator to trainers that start together, over loopback. Each trainer is a process
// with its own cache. The baseline disables peer-to-peer transfer, so every trainer downloads from the coordinator. All
// processes share this machine's cores and disk, so only the traffic per sender carries over to a cluster, not the
// times.

import { type ChildProcess, fork } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import type { BroadcastAnswer, BroadcastMember, BroadcastOrder } from './broadcast-member.ts';

export interface BroadcastResult {
  readonly trainers: number;
  readonly way: 'chain' | 'coordinator alone';
  readonly megabytes: number;
  /** Time until the last trainer has the weights in memory. */
  readonly seconds: number;
  /** Ratio to the time for a single trainer in the same mode. */
  readonly ratioToSingle: number;
  /** Data sent by the coordinator, in copies of the weights. */
  readonly coordinatorCopies: number;
  /** Data sent by the busiest trainer. */
  readonly trainerCopiesMax: number;
  readonly coordinatorCpuSeconds: number;
}

const ways = ['chain', 'coordinator alone'] as const;

export async function benchBroadcast(
  { members: counts = [1, 4, 8], megabytes: [megabytes = 500] = [] }: BenchmarkOptions,
  print: Print,
): Promise<BroadcastResult[]> {
  const results: BroadcastResult[] = [];
  print(header);
  for (const way of ways) {
    let single = 0;
    for (const trainers of counts) {
      const measured = await measure(trainers, way, megabytes);
      single ||= measured.seconds;
      const result = { trainers, way, megabytes, ...measured, ratioToSingle: measured.seconds / single };
      print(lineOf(result));
      results.push(result);
    }
  }
  return results;
}

async function measure(trainers: number, way: BroadcastResult['way'], megabytes: number) {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-broadcast-'));
  const children: ChildProcess[] = [];
  const start = async (member: BroadcastMember): Promise<[ChildProcess, BroadcastAnswer]> => {
    const file = fileURLToPath(new URL('./broadcast-member.ts', import.meta.url));
    const child = fork(file, [JSON.stringify(member)], { execArgv: ['--import', 'tsx'] });
    children.push(child);
    return [child, await answer(child)];
  };
  try {
    const store = path.join(folder, 'blobs');
    const [coordinator, { address, digest, cpuSeconds }] = await start({
      role: 'coordinator',
      folder: store,
      megabytes,
    });
    const started: ChildProcess[] = [];
    for (let index = 0; index < trainers; index++) {
      const fromPeers = way === 'chain';
      started.push((await start({ role: 'trainer', folder, index, address, digest, fromPeers }))[0]);
    }
    const answers = await Promise.all(started.map((child) => tell(child, 'start')));
    const sent = await Promise.all(started.map((child) => tell(child, 'figures')));
    const figures = await tell(coordinator, 'figures');
    const copies = (bytes: number): number => bytes / (megabytes * 1e6);
    return {
      seconds: Math.max(...answers.map(({ seconds }) => seconds)),
      coordinatorCopies: copies(figures.egressBytes),
      trainerCopiesMax: copies(Math.max(...sent.map(({ egressBytes }) => egressBytes))),
      coordinatorCpuSeconds: figures.cpuSeconds - cpuSeconds,
    };
  } finally {
    for (const child of children) child.kill('SIGKILL');
    await rm(folder, { recursive: true, force: true });
  }
}

function tell(child: ChildProcess, order: BroadcastOrder): Promise<BroadcastAnswer> {
  const answered = answer(child);
  child.send(order);
  return answered;
}

function answer(child: ChildProcess): Promise<BroadcastAnswer> {
  return new Promise((resolve, reject) => {
    const exited = (code: number | null): void => reject(new Error(`a process exited with ${code}`));
    child.once('exit', exited);
    child.once('message', (message: BroadcastAnswer) => {
      child.off('exit', exited);
      resolve(message);
    });
  });
}

const header =
  'mode               trainers  seconds  / single  copies: coordinator    busiest trainer  coordinator CPU s';

function lineOf(result: BroadcastResult): string {
  return [
    result.way.padEnd(18),
    String(result.trainers).padStart(8),
    result.seconds.toFixed(2).padStart(8),
    result.ratioToSingle.toFixed(2).padStart(9),
    result.coordinatorCopies.toFixed(2).padStart(20),
    result.trainerCopiesMax.toFixed(2).padStart(18),
    result.coordinatorCpuSeconds.toFixed(2).padStart(18),
  ].join(' ');
}
