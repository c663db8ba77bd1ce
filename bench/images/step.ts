// One training step from decoded pixels to updated weights, in two single-thread processes: Thaw's engine, collective
// and optimizer versus PyTorch's DistributedDataParallel over Gloo with channels_last. The frozen prefix is reported
// separately, because Thaw computes it once per sample and PyTorch in every epoch. Decoding and networking are not
// measured. The sides alternate over two passes, so that background load affects both.

import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../test/support/free-ports.ts';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import type { Python } from '../../test/support/python.ts';
import { torchPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, chosenCases, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { type Spread, spreadOf } from '../harness/statistics.ts';
import { type NetworkName, weightsFile, writeBenchJob } from './bench-job.ts';
import type { StepMemberOptions, StepTimes } from './step-member.ts';
import { writeImages } from './synthetic-images.ts';

export interface StepResult {
  readonly network: NetworkName;
  readonly size: number;
  readonly blocks: readonly string[];
  readonly peer: string;
  /** Milliseconds on the slower process. */
  readonly thaw: { readonly prefix: Spread; readonly rest: Spread };
  readonly torch: { readonly prefix: Spread; readonly rest: Spread };
  /** Ratio of Thaw's median to the baseline's. */
  readonly prefixRatio: number;
  readonly restRatio: number;
}

interface Case {
  readonly network: NetworkName;
  readonly size: number;
  readonly blocks: readonly string[];
}

const cases: readonly Case[] = [
  { network: 'mobilenetV2', size: 96, blocks: ['Conv_1', 'block_16', 'block_15'] },
  { network: 'mobilenetV2', size: 224, blocks: ['Conv_1', 'block_16', 'block_15'] },
  { network: 'vgg16', size: 224, blocks: ['block5'] },
];

const [processes, microBatch, warmSteps, passes] = [2, 32, 3, 2];

export async function benchStep(options: BenchmarkOptions, print: Print): Promise<StepResult[]> {
  const python = await requirePython(torchPython());
  const { steps = 10 } = options;
  const chosen = chosenCases(cases, options);
  const results: StepResult[] = [];
  print('model          size   prefix ms: PyTorch    Thaw   ratio   rest ms: PyTorch    Thaw   ratio');
  for (const one of chosen) {
    await inFolder(async (folder) => {
      const result = await measure(folder, one, { steps, python });
      print(lineOf(result));
      results.push(result);
    });
  }
  return results;
}

async function measure(
  folder: string,
  one: Case,
  { steps, python }: { readonly steps: number; readonly python: Python },
): Promise<StepResult> {
  const { network, size, blocks } = one;
  const { classes } = await writeImages(folder, processes * microBatch);
  const stages = [{ name: 'blocks', blocks, epochs: 1, learningRate: 1e-4 }];
  await writeBenchJob(folder, { network, size, stages, shards: processes, microBatch });
  const thaw: StepTimes = { prefix: [], rest: [] };
  const torch: StepTimes = { prefix: [], rest: [] };
  let peer = '';
  for (let pass = 0; pass < passes; pass++) {
    const found = await runPeer<StepTimes & { version: string }>(python, 'images/step.py', folder, {
      ...{ network, size, blocks, processes, microBatch, warmSteps, steps, port: await freePorts() },
      ...{ weights: weightsFile(folder), classes: classes.length },
    });
    peer = `PyTorch ${found.version}`;
    add(torch, found);
    add(thaw, await thawSteps(folder, { steps, warmSteps, time: 'wall' }));
  }
  const spreads = ({ prefix, rest }: StepTimes) => ({ prefix: spreadOf(prefix), rest: spreadOf(rest) });
  const [ours, theirs] = [spreads(thaw), spreads(torch)];
  return {
    ...{ network, size, blocks, peer, thaw: ours, torch: theirs },
    prefixRatio: ours.prefix.median / theirs.prefix.median,
    restRatio: ours.rest.median / theirs.rest.median,
  };
}

function add(to: StepTimes, { prefix, rest }: StepTimes): void {
  to.prefix.push(...prefix);
  to.rest.push(...rest);
}

/** Times the first stage of the folder's job on two trainers, taking the slower one for each step. */
export async function thawSteps(
  folder: string,
  how: Pick<StepMemberOptions, 'steps' | 'warmSteps' | 'time'>,
): Promise<StepTimes> {
  const file = natsServerFile();
  if (!file) throw new Error('nats-server is missing: run ./thaw once to install it');
  const server = await startNatsServer(file);
  const children: ChildProcess[] = [];
  try {
    for (let self = 0; self < processes; self++) {
      const options: StepMemberOptions = { natsUrl: server.url, self, members: processes, folder, ...how };
      const member = fileURLToPath(new URL('./step-member.ts', import.meta.url));
      children.push(fork(member, [JSON.stringify(options)], { execArgv: ['--import', 'tsx'] }));
    }
    const [first, ...others] = await Promise.all(children.map(timesOf));
    const slower = (times: readonly number[], pick: (of: StepTimes) => readonly number[]): number[] =>
      times.map((time, step) => Math.max(time, ...others.map((other) => pick(other)[step] as number)));
    const { prefix = [], rest = [] } = first ?? {};
    return { prefix: slower(prefix, (of) => of.prefix), rest: slower(rest, (of) => of.rest) };
  } finally {
    for (const child of children) child.kill('SIGKILL');
    await server.stop();
  }
}

function timesOf(child: ChildProcess): Promise<StepTimes> {
  return new Promise((resolve, reject) => {
    child.once('exit', (code) => reject(new Error(`a member exited with ${code}`)));
    child.once('message', (message) => resolve(message as StepTimes));
  });
}

function lineOf({ network, size, thaw, torch, prefixRatio, restRatio }: StepResult): string {
  const columns = [
    network.padEnd(14),
    String(size).padStart(4),
    torch.prefix.median.toFixed(0).padStart(20),
    thaw.prefix.median.toFixed(0).padStart(7),
    prefixRatio.toFixed(2).padStart(7),
    torch.rest.median.toFixed(0).padStart(18),
    thaw.rest.median.toFixed(0).padStart(7),
    restRatio.toFixed(2).padStart(7),
  ];
  return columns.join(' ');
}
