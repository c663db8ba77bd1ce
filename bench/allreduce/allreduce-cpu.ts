// CPU time of the all-reduce between simulated hosts, per gigabyte that a trainer sends, with and without mutual TLS.
// The baseline is the floor of NATS (floor.ts), which alternates with Thaw so that background load affects both.
// Thaw's time covers all threads of the trainers, from float gradients to integer sums, and their nats-servers. It
// excludes the optimizer, copies from a GPU, and the driver of a physical network interface.

import { type ChildProcess, fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { writeCertificates } from '@thaw/cli/certificates/write-certificates.ts';
import { withLargePages } from '@thaw/cli/processes/large-pages.ts';
import { cpuSeconds } from '../../test/support/cpu-seconds.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { compileProgram } from '../harness/compile-program.ts';
import { spreadOf } from '../harness/statistics.ts';
import { answer, tell } from './allreduce.ts';
import { startServer } from './allreduce-links.ts';
import type { MemberOptions } from './allreduce-member.ts';
import { type FloorCost, measureFloor } from './floor.ts';
import { type Host, withHosts } from './hosts.ts';

/** CPU seconds per gigabyte. Every trainer is both a sender and a receiver. */
interface ThawCost {
  readonly trainer: number;
  readonly server: number;
}

/** Each value is the median of the passes. */
export interface CpuResult {
  readonly hosts: number;
  readonly isSecured: boolean;
  /** Size of the gradient. */
  readonly megabytes: number;
  readonly thaw: ThawCost;
  readonly floor: FloorCost;
  /** Thaw's total relative to the floor's total in the same pass. */
  readonly ratio: number;
  /** The highest peak resident memory among the trainers' servers. */
  readonly serverPeakMebibytes: number;
}

interface Case extends Pick<CpuResult, 'megabytes'> {
  readonly programs: { readonly member: string; readonly floor: string };
  readonly certificateFolder: string | null;
  readonly passes: number;
}

/** Gigabytes that each trainer sends in one pass, at least. */
const passGigabytes = 1;

export async function benchAllreduceCpu(options: BenchmarkOptions, print: Print): Promise<CpuResult[]> {
  const { members = [2, 8], megabytes: [totalMegabytes = 256] = [], passes = 3 } = options;
  const programs = {
    member: await compileProgram(new URL('./allreduce-member.ts', import.meta.url)),
    floor: await compileProgram(new URL('./floor-client.ts', import.meta.url)),
  };
  return inFolder(async (folder) => {
    await writeCertificates(folder, { job: null, days: 1, renew: false, now: new Date() });
    const results: CpuResult[] = [];
    for (const count of members) {
      for (const certificateFolder of [null, folder]) {
        const one: Case = { programs, certificateFolder, passes, megabytes: totalMegabytes / count };
        const result = await withHosts(count + 1, 0, (hosts) => measure(one, hosts));
        results.push(result);
        print(lineOf(result));
      }
    }
    return results;
  });
}

/** The job's broker has the first host to itself. */
async function measure(one: Case, all: readonly Host[]): Promise<CpuResult> {
  const { programs, certificateFolder, megabytes } = one;
  const [brokerHost, ...hosts] = all as [Host, ...Host[]];
  startServer(brokerHost);
  const team = startTeam(one, brokerHost, hosts);
  await Promise.all(team.map(answer));
  await tell(team, { kind: 'open', generation: 1, elements: Math.round((megabytes * 1e6) / 4) });
  const roundGigabytes = (2 * (hosts.length - 1) * megabytes) / 1000;
  const rounds = Math.ceil((hosts.length * passGigabytes) / roundGigabytes);
  const gigabytes = rounds * roundGigabytes;
  // The warmup pass opens the links, touches the buffers, and lets V8 compile the code.
  await tell(team, { kind: 'rounds', firstStep: 1, rounds });

  const trainers = team.map(({ pid }) => pid as number);
  const servers = hosts.flatMap((host) => host.pids()).filter((pid) => !trainers.includes(pid));
  const counters = () => ({
    trainer: cpuSeconds(trainers),
    server: cpuSeconds(servers),
    brokerBytes: Math.max(...brokerHost.bytes()),
  });
  const passes: { readonly thaw: ThawCost; readonly floor: FloorCost }[] = [];
  for (let pass = 1; pass <= one.passes; pass++) {
    const floor = await measureFloor(programs.floor, certificateFolder);
    const before = counters();
    await tell(team, { kind: 'rounds', firstStep: 1 + pass * rounds, rounds });
    const after = counters();
    if (after.brokerBytes - before.brokerBytes > 1e6) throw new Error("gradients went through the job's broker");
    const cost = (name: keyof ThawCost): number => (after[name] - before[name]) / gigabytes;
    passes.push({ thaw: { trainer: cost('trainer'), server: cost('server') }, floor });
  }
  const digests = new Set((await tell(team, { kind: 'digest' })).map(({ digest }) => digest));
  if (digests.size !== 1) throw new Error(`members hold different sums: ${[...digests]}`);

  const median = (of: (pass: (typeof passes)[number]) => number): number => spreadOf(passes.map(of)).median;
  return {
    hosts: hosts.length,
    isSecured: certificateFolder !== null,
    megabytes,
    thaw: { trainer: median(({ thaw }) => thaw.trainer), server: median(({ thaw }) => thaw.server) },
    floor: {
      sender: median(({ floor }) => floor.sender),
      server: median(({ floor }) => floor.server),
      receiver: median(({ floor }) => floor.receiver),
    },
    ratio: median(({ thaw, floor }) => (thaw.trainer + thaw.server) / (floor.sender + floor.server + floor.receiver)),
    serverPeakMebibytes: Math.max(...servers.map(peakMebibytes)),
  };
}

function startTeam({ programs, certificateFolder }: Case, brokerHost: Host, hosts: readonly Host[]): ChildProcess[] {
  return hosts.map(({ through: [execPath, ...through] }, rank) => {
    const options: MemberOptions = {
      natsUrl: `nats://${brokerHost.address}:4222`,
      uid: 'cpu',
      rank,
      members: hosts.length,
      isMemoryShared: false,
      bits: 32,
      nodes: hosts.map(({ namespace }) => namespace),
      certificateFolder,
      keepsIntegers: true,
    };
    const execArgv = [...through, process.execPath];
    return fork(programs.member, [JSON.stringify(options)], { execPath, execArgv, env: withLargePages(process.env) });
  });
}

function peakMebibytes(pid: number): number {
  return Number(/VmHWM:\s*(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
}

function lineOf({ hosts, isSecured, thaw, floor, ratio, serverPeakMebibytes }: CpuResult): string {
  const listed = (cost: ThawCost | FloorCost): string =>
    Object.entries(cost)
      .map(([name, seconds]) => `${name} ${seconds.toFixed(2)}`)
      .join(', ');
  const name = `${hosts} hosts, ${isSecured ? 'TLS' : 'no TLS'}`;
  const memory = `server memory ${Math.round(serverPeakMebibytes)} MiB`;
  return `${name}: CPU s/GB: ${listed(thaw)}; floor: ${listed(floor)}; ratio ${ratio.toFixed(2)}; ${memory}`;
}
