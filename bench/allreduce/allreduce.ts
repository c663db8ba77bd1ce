// All-reduce throughput from float gradients to float sums, versus PyTorch's Gloo. It uses a real nats-server and one
// process per trainer, all on this machine, so it does not measure networking. Members use shared memory, as on one
// machine, or the job's broker. Gloo and Thaw alternate over several passes, so that background load
// affects both.

import { type ChildProcess, fork } from 'node:child_process';
import { withLargePages } from '@thaw/cli/processes/large-pages.ts';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import { torchPython } from '../../test/support/torch.ts';
import type { BenchmarkOptions, Print } from '../harness/benchmark.ts';
import { compileProgram } from '../harness/compile-program.ts';
import { nextMessage } from '../harness/next-message.ts';
import { requirePython } from '../harness/peer.ts';
import { type Spread, spreadOf } from '../harness/statistics.ts';
import type { Answer, MemberOptions, Order } from './allreduce-member.ts';
import { runGloo } from './gloo.ts';

/** Gradient transport. int16 goes through the broker with half the bytes. */
const ways = ['memory', 'broker', 'int16'] as const;
type Way = (typeof ways)[number];

export interface AllreduceResult {
  readonly way: Way;
  readonly members: number;
  readonly megabytes: number;
  readonly rounds: number;
  /** Duration of a round on the slowest member. */
  readonly milliseconds: Spread;
  /** Gradient bytes of one member / median time, 10^9 bytes a second. */
  readonly gigabytesPerSecond: number;
  /** CPU time per gigabyte of gradient, for the broker and for one member. */
  readonly brokerCpuSecondsPerGigabyte: number;
  readonly memberCpuSecondsPerGigabyte: number;
  readonly glooMilliseconds: Spread;
  /** Ratio of Thaw's median throughput to Gloo's. */
  readonly ratioToGloo: number;
}

const bytesPerMegabyte = 1e6;
/** Warmup for each size, which touches its memory for the first time. */
const warmUpMegabytes = 400;
/** Initial warmup: real trainers run thousands of steps, and V8 is still compiling during the first ones. */
const warmUpRounds = 1500;

/** Measurements from all passes for one size and member count. */
interface Measured {
  readonly way: Way;
  readonly members: number;
  readonly megabytes: number;
  readonly milliseconds: number[];
  readonly glooMilliseconds: number[];
  brokerCpuSeconds: number;
  memberCpuSeconds: number;
}

export async function benchAllreduce(
  { members: memberCounts = [2, 4], megabytes: sizes = [1, 4, 16, 64], seconds = 1, passes = 3 }: BenchmarkOptions,
  print: Print,
): Promise<AllreduceResult[]> {
  const python = await requirePython(torchPython());
  const file = natsServerFile();
  if (!file) throw new Error('nats-server is missing: run ./thaw once to install it');
  const groups = ways.flatMap((way) => memberCounts.map((members) => ({ way, members })));
  const table = groups.flatMap((group) =>
    sizes.map((megabytes): Measured => {
      const none = { milliseconds: [], glooMilliseconds: [], brokerCpuSeconds: 0, memberCpuSeconds: 0 };
      return { ...group, megabytes, ...none };
    }),
  );
  const program = await compileProgram(new URL('./allreduce-member.ts', import.meta.url));
  const server = await startNatsServer(file);
  const teams = groups.map((group) => startTeam(program, server.url, group));
  try {
    await Promise.all(teams.flatMap((team) => team.map(answer)));
    for (let pass = 1; pass <= passes; pass++) {
      const gloo = await runGloo(python, { members: memberCounts, megabytes: sizes, seconds });
      for (const { members, megabytes, milliseconds } of gloo) {
        for (const row of table) {
          if (row.members === members && row.megabytes === megabytes) row.glooMilliseconds.push(...milliseconds);
        }
      }
      for (const [i, { way, members }] of groups.entries()) {
        const rows = table.filter((row) => row.way === way && row.members === members);
        await measure(rows, seconds, { pid: server.pid, team: teams[i] ?? [], pass });
      }
      print(`pass ${pass} of ${passes}`);
    }
    for (const child of teams.flat()) {
      child.kill('SIGCONT');
      child.send({ kind: 'end' });
    }
    await Promise.all(teams.flat().map((child) => new Promise((resolve) => child.once('exit', resolve))));
  } finally {
    for (const child of teams.flat()) child.kill('SIGKILL');
    await server.stop();
  }
  const results = table.map(resultOf);
  for (const line of [header, ...results.map(lineOf)]) print(line);
  return results;
}

interface Group {
  readonly way: Way;
  readonly members: number;
}

/** Starts processes that persist across passes, like trainers. */
function startTeam(program: string, natsUrl: string, { way, members }: Group): ChildProcess[] {
  return Array.from({ length: members }, (_, rank) => {
    const options: MemberOptions = {
      natsUrl,
      uid: `${way}-${members}`,
      rank,
      members,
      isMemoryShared: way === 'memory',
      bits: way === 'int16' ? 16 : 32,
    };
    return fork(program, [JSON.stringify(options)], { env: withLargePages(process.env) });
  });
}

interface Measuring {
  /** The broker's process ID. */
  readonly pid: number;
  readonly team: readonly ChildProcess[];
  readonly pass: number;
}

/** Runs one pass over all sizes for one member count, and adds the measurements to the rows. */
async function measure(rows: readonly Measured[], seconds: number, { pid, team, pass }: Measuring): Promise<void> {
  for (const child of team) child.kill('SIGCONT');
  for (const [i, row] of rows.entries()) {
    const elements = (row.megabytes * bytesPerMegabyte) / 4;
    await tell(team, { kind: 'open', generation: pass * rows.length + i, elements });
    const isFirst = pass === 1 && i === 0;
    const warmUps = Math.max(isFirst ? warmUpRounds : 0, Math.ceil(warmUpMegabytes / row.megabytes));
    const warmUp = slowest(await tell(team, { kind: 'rounds', firstStep: 1, rounds: warmUps }));
    const rounds = Math.max(3, Math.ceil((seconds * 1000) / spreadOf(warmUp).median));
    const firstStep = warmUps + 1;
    const before = { broker: cpuSeconds([pid]), members: cpuSeconds(team.map(pidOf)) };
    row.milliseconds.push(...slowest(await tell(team, { kind: 'rounds', firstStep, rounds })));
    row.brokerCpuSeconds += cpuSeconds([pid]) - before.broker;
    row.memberCpuSeconds += (cpuSeconds(team.map(pidOf)) - before.members) / team.length;
    const digests = new Set((await tell(team, { kind: 'digest' })).map(({ digest }) => digest));
    if (digests.size !== 1) throw new Error(`members hold different sums: ${[...digests]}`);
  }
  // Members use no CPU until the next pass, not even for timers.
  for (const child of team) child.kill('SIGSTOP');
}

function pidOf({ pid }: ChildProcess): number {
  return pid ?? 0;
}

export const answer = nextMessage<Answer>;

export async function tell(children: readonly ChildProcess[], order: Order): Promise<Answer[]> {
  const answers = Promise.all(children.map(answer));
  for (const child of children) child.send(order);
  return answers;
}

/** Milliseconds of each round on its slowest member. */
export function slowest(answers: readonly Answer[]): number[] {
  const [first] = answers;
  return (first?.milliseconds ?? []).map((_, round) =>
    Math.max(...answers.map(({ milliseconds }) => milliseconds[round] ?? 0)),
  );
}

function resultOf(measured: Measured): AllreduceResult {
  const { way, members, megabytes, brokerCpuSeconds, memberCpuSeconds } = measured;
  const rounds = measured.milliseconds.length;
  const milliseconds = spreadOf(measured.milliseconds);
  const glooMilliseconds = spreadOf(measured.glooMilliseconds);
  const gigabytes = (rounds * megabytes * bytesPerMegabyte) / 1e9;
  return {
    way,
    members,
    megabytes,
    rounds,
    milliseconds,
    gigabytesPerSecond: megabytes / milliseconds.median,
    brokerCpuSecondsPerGigabyte: brokerCpuSeconds / gigabytes,
    memberCpuSecondsPerGigabyte: memberCpuSeconds / gigabytes,
    glooMilliseconds,
    ratioToGloo: glooMilliseconds.median / milliseconds.median,
  };
}

const header =
  'mode   trainers     MB   rounds       ms   (10 % to 90 %)    GB/s   CPU s/GB: broker  member   gloo ms   / gloo';

function lineOf(result: AllreduceResult): string {
  const { median, low, high } = result.milliseconds;
  const columns = [
    result.way,
    String(result.members).padStart(8),
    String(result.megabytes).padStart(6),
    String(result.rounds).padStart(8),
    median.toFixed(1).padStart(8),
    `(${low.toFixed(1)} to ${high.toFixed(1)})`.padStart(17),
    result.gigabytesPerSecond.toFixed(3).padStart(7),
    result.brokerCpuSecondsPerGigabyte.toFixed(2).padStart(18),
    result.memberCpuSecondsPerGigabyte.toFixed(2).padStart(7),
    result.glooMilliseconds.median.toFixed(1).padStart(9),
    result.ratioToGloo.toFixed(2).padStart(8),
  ];
  return columns.join(' ');
}
